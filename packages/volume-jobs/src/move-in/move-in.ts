/** Moves a directory into a new or empty volume, in passes. The copy is hidden in a stage until a last pass has found both sides equal. */
import type { ClusterClient } from '@holdfast/client';
import { isWithin, type TreeDifference, VolumeStage } from '@holdfast/file-tree';
import {
  codeOf,
  countText,
  HoldfastError,
  IMAGE_NAME,
  MIRROR_SNAPSHOTS,
  MOVE_STAGE_ID,
  nameText,
  type VolumeRecord,
} from '@holdfast/protocol';
import { requireMount } from '../block/image-files.ts';
import { hostRoot } from '../container-files.ts';
import { type FillRequest, makeToFill, whenFree } from '../fill-volume.ts';
import { presentOf } from '../snapshot-hold.ts';
import { whyStopped } from '../why-stopped.ts';
import { continueMove, leftOutBy } from './continuation.ts';
import { MoveNotes, type MoveRecord } from './notes.ts';
import { MovePass, type MoveReport, type PassResult } from './pass.ts';
import { type MoveSource, openSource } from './source.ts';
import { openStagedCopy } from './staged-copy.ts';
import { stopSeconds } from './stop-estimate.ts';

/** Differences in the message of a last pass that fails. Its detail has more. */
const SHOWN_MAX = 10;

/** One pass of a move. */
export interface MoveRequest extends Pick<FillRequest, 'name' | 'policy' | 'mounts'> {
  /** A path of the host. */
  readonly directory: string;
  /** Makes the volume usable, if both sides are equal. */
  readonly isLast: boolean;
  /** Compares every byte, and not only those of files that have changed. */
  readonly comparesAll?: boolean;
  /** Patterns as a restore takes them, beside those of earlier passes. '' forgets those. */
  readonly exclude?: readonly string[];
  /** Throws if somebody is known to use the directory, which is given without symbolic links. Asked before and after the last pass. */
  readonly refuseUsers?: (directory: string) => Promise<void>;
}

/** What a pass has done. Paths are text for people. */
export interface MovedIn {
  readonly volume: string;
  readonly from: string;
  readonly isFinished: boolean;
  /** The patterns of what is left out. */
  readonly excluded: readonly string[];
  /** What the source has below its root. */
  readonly entries: number;
  readonly bytes: number;
  /** Entries that this pass has written or compared, and the bytes that it had to write. */
  readonly copiedEntries: number;
  readonly writtenBytes: number;
  /** Names that the source no longer has, each with all below it. */
  readonly removed: number;
  /** Entries that differ after the pass. */
  readonly differing: number;
  /** The first few that no later pass will copy unless something is done. */
  readonly failures: readonly TreeDifference[];
  /** Of all passes. */
  readonly notKept: MoveRecord['notKept'];
  /** How long the last pass would take now. Absent when it is done. */
  readonly stopSeconds?: number;
}

/**
 * Runs a pass, and makes the volume if it is missing. However it ends, the next pass goes on from there. Throws CONFLICT when the
 * volume has other content or is in use, and when a last pass finds differences, which are then in the detail `differences`.
 */
export async function moveIn(
  client: ClusterClient,
  request: MoveRequest,
  report: MoveReport,
): Promise<MovedIn> {
  const { exclude = [] } = request;
  // A wrong pattern makes no volume.
  await leftOutBy(exclude);
  using source = await openSource(request.directory, hostRoot());
  const { path } = source.identity;
  refuseOverlap(path, request);
  if (request.isLast) await request.refuseUsers?.(path);
  if (request.policy.type === 'block') requireMount(request, request);
  const found = await client.volumes.get(request.name);
  const isBegun =
    found !== undefined &&
    (await VolumeStage.isThere(client.fileSystem(), presentOf(found), MOVE_STAGE_ID));
  if (!isBegun) await refuseEmpty(source);
  const { volume, isMade } = await makeToFill(client, request);
  if (isMade) report.onMade?.();
  // Once it has begun, no container starts. One that tries has the volume attached for a while.
  if (!isBegun) await refuseUsed(client, volume);
  const locked = client.untilSessionEnds(volume.number);
  const signal = AbortSignal.any([locked, report.signal]);
  try {
    const stage = await openStage(client, { volume, source, signal });
    const notes = new MoveNotes(client.fileSystem(), stage.node, locked);
    const host = client.cluster.identity.name;
    const { record, isLeftOut } = await continueMove(notes, { volume, source, host, exclude });
    const { isLast, comparesAll = false, mounts } = request;
    let openMs = 0;
    const result = await client.inBulk(volume.number, async () => {
      await using copy = await openStagedCopy(client, { volume, stage }, { mounts, signal });
      // The process has started for this.
      openMs = performance.now();
      const how = { isLast, comparesAll, isLeftOut, report: { ...report, signal } };
      return await new MovePass({ source, copy, notes, record, ...how }).run();
    });
    const about = { volume: volume.name, from: path, excluded: record.exclude };
    const moved = { ...about, isFinished: isLast, ...summaryOf(result) };
    if (!isLast) return { ...moved, stopSeconds: stopSeconds({ ...result, openMs }) };
    refuseDifferences(result, moved);
    await request.refuseUsers?.(path);
    signal.throwIfAborted();
    await client.inBulk(volume.number, () => stage.publish());
    return moved;
  } catch (error) {
    throw withAdvice(whyStopped(error, signal), volume, isBegun);
  }
}

/** A source with the volume in it would grow with each pass. */
function refuseOverlap(path: string, { name, mounts }: MoveRequest): void {
  const mountPath = mounts?.mountPath();
  const own = `${mountPath}/${name}`;
  if (mountPath === undefined || !(isWithin(own, path) || isWithin(path, own))) return;
  throw new HoldfastError(
    'BAD_REQUEST',
    `${path} overlaps ${own}, where the volume itself is: name a directory beside it`,
  );
}

/** A mount point looks like that while nothing is mounted on it. */
async function refuseEmpty({ tree, identity }: MoveSource): Promise<void> {
  const { entries, failures } = await tree.listing('');
  if (entries.length + failures.length > 0) return;
  throw new HoldfastError(
    'CONFLICT',
    `${identity.path} is empty: if it is a mount, mount it; 'holdfast volume create' makes an empty volume`,
  );
}

async function refuseUsed(client: ClusterClient, volume: VolumeRecord): Promise<void> {
  const { name, attachedTo, restore } = volume;
  if (attachedTo.length > 0)
    throw new HoldfastError(
      'CONFLICT',
      `volume '${name}' is in use on ${attachedTo.join(', ')}: a directory is moved into a new volume, or an empty one that nothing uses`,
    );
  if (restore !== undefined && restore.state !== 'done')
    throw new HoldfastError(
      'CONFLICT',
      `volume '${name}' is to be filled from a backup or another volume: name a new one`,
    );
  if ((await client.snapshots.list(volume)).some((one) => one.name.startsWith(MIRROR_SNAPSHOTS)))
    throw new HoldfastError(
      'CONFLICT',
      `volume '${name}' is mirrored, and all volumes of its mirror would wait for the move: name a new one, and add that to the mirror afterwards`,
    );
}

async function openStage(
  client: ClusterClient,
  { volume, source, signal }: { volume: VolumeRecord; source: MoveSource; signal: AbortSignal },
): Promise<VolumeStage> {
  const [fileSystem, root] = [client.fileSystem(), presentOf(volume)];
  const options = { id: MOVE_STAGE_ID, sessions: client };
  const names = async (): Promise<ReadonlySet<string>> => {
    if (volume.policy.type === 'block') return new Set([IMAGE_NAME]);
    return new Set((await source.tree.listing('')).entries.map(({ name }) => name));
  };
  const stage = await whenFree({ signal }, async () => {
    // The source may have been used since a last pass was killed at its very end.
    await VolumeStage.reopen(fileSystem, root, options, names);
    return VolumeStage.resume(fileSystem, root, options);
  });
  if (stage !== undefined) return stage;
  throw new HoldfastError(
    'CONFLICT',
    `another process has finished the move into '${volume.name}'`,
  );
}

function shown({ path, what }: TreeDifference): TreeDifference {
  return { path: nameText(path) || '.', what };
}

function summaryOf({ size, counts, copied, left, failures, notKept }: PassResult) {
  return {
    entries: size.files,
    bytes: size.bytes,
    copiedEntries: copied.entries,
    writtenBytes: counts.bytesWritten,
    removed: counts.removed,
    differing: left.differenceCount,
    failures: failures.map(shown),
    notKept: notKept.map((one) => ({ ...one, paths: one.paths.map((path) => nameText(path)) })),
  };
}

function refuseDifferences({ left, failures }: PassResult, { volume, from }: MovedIn): void {
  const count = left.differenceCount;
  if (count === 0) return;
  const others = left.differences.filter(({ path }) => failures.every((one) => one.path !== path));
  const differences = [...failures, ...others].map(shown);
  const lines = differences
    .slice(0, SHOWN_MAX)
    .map(({ path, what }) => `  ${JSON.stringify(path)} ${what}`);
  if (count > SHOWN_MAX) lines.push(`  and ${count - SHOWN_MAX} more`);
  const advice =
    failures.length > 0
      ? 'Put that right, or leave it out with --exclude'
      : 'Something still writes there: stop it, on all hosts';
  throw new HoldfastError(
    'CONFLICT',
    [
      `volume '${volume}' cannot be used yet, since it differs from ${from} in ${countText(count, 'place')}:`,
      ...lines,
      `${advice}, and run the command again`,
    ].join('\n'),
    { detail: { differing: count, differences } },
  );
}

function withAdvice(error: unknown, { name, policy }: VolumeRecord, isBegun: boolean): unknown {
  if (!(error instanceof HoldfastError)) return error;
  const isFull = codeOf(error) === (policy.type === 'block' ? 'ENOSPC' : 'EDQUOT');
  const options = { cause: error, detail: error.detail };
  if (isFull) {
    const message = `volume '${name}' is full: raise its limit ('holdfast volume set ${name} size=…'), and run the command again without --size; what was copied stays`;
    return new HoldfastError(error.code, message, options);
  }
  if (error.kind === 'outage' || error.code === 'SESSION_EXPIRED')
    return new HoldfastError(
      error.code,
      `${error.message}; the same command goes on from here`,
      options,
    );
  const { notEmpty, first } = error.detail;
  if (notEmpty !== true) return error;
  const message = isBegun
    ? `somebody has put ${JSON.stringify(first)} into volume '${name}' during the move: take that out, and run the command again`
    : `volume '${name}' is not empty, and no move into it is under way; if one was finished, there is nothing left to do`;
  return new HoldfastError('CONFLICT', message, options);
}
