/** Fills new or empty volumes, all or nothing. */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterClient } from '@holdfast/client';
import {
  isBeingFilled,
  type TreeSink,
  type VolumeSinkOptions,
  VolumeStage,
} from '@holdfast/file-tree';
import {
  type FileSystem,
  HoldfastError,
  type NodeReference,
  POLICY_KEYS,
  policyField,
  type VolumePolicy,
  type VolumeRecord,
  valueText,
} from '@holdfast/protocol';
import { attributeWarning } from './attribute-warning.ts';
import { type OnThisHost, writeStage } from './block/image-files.ts';
import { nameUnlessRemoved, presentName } from './present-name.ts';
import { withFillAdvice } from './quota-advice.ts';
import { exemptFromQuota } from './restore/beyond-quota.ts';
import { hasContent, presentOf, stageIn } from './snapshot-hold.ts';
import { whyStopped } from './why-stopped.ts';

/** Milliseconds, longer than the lease of a session: by then one who died holds nothing any more. */
export const DEAD_WAIT_MS = 15_000;
const STAGE_PAUSE_MS = 500;

/** A volume that is to be filled. */
export interface FillRequest extends OnThisHost {
  readonly name: string;
  /** What the user asks of the volume; one that exists must fit it. */
  readonly policy: Partial<VolumePolicy>;
  /** Further wishes for a volume that is made. */
  readonly policyIfNew?: Partial<VolumePolicy>;
  /** What is written is what the cluster stores: for a block volume its image, and not the files in that. */
  readonly isAsStored?: boolean;
}

/** What filling a volume tells. */
export interface FillReport {
  readonly onWarning: (path: string, text: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Fills a new or empty volume, all or nothing. A volume that was made for it is removed again when
 * it fails. CONFLICT when the volume is not empty.
 */
export async function fillVolume<T>(
  client: ClusterClient,
  request: FillRequest,
  report: FillReport,
  write: (sink: TreeSink) => Promise<T>,
): Promise<T> {
  const { volume, isMade } = await makeToFill(client, request);
  let isLeft = false;
  let { signal } = report;
  try {
    const fileSystem = client.fileSystem();
    const root = presentOf(volume);
    signal = client.untilSessionEnds(root.volume, signal);
    const locked = { ...report, signal };
    const id = randomBytes(6).toString('hex');
    const stage = await whenFree(report, () =>
      VolumeStage.begin(fileSystem, root, { id, sessions: client, ...sinkOptions(locked) }),
    );
    try {
      return await fillStage(client, stage, { ...locked, ...request }, write);
    } catch (error) {
      isLeft = await stage.discard().then(
        () => false,
        () => true,
      );
      throw error;
    }
  } catch (error) {
    const name = await presentName(client, volume);
    if (isMade) await removeMade(client, volume);
    if (isLeft && report.signal.aborted)
      throw new HoldfastError(
        'EINTR',
        `stopped; what was written to '${name}' could not be removed, and is hidden there: the next import removes it`,
      );
    throw withFillAdvice(whyStopped(forType(error, volume), signal), name);
  }
}

/** The image of a block volume counts as content, also when no file is in it. */
function forType(error: unknown, { name, policy }: VolumeRecord): unknown {
  const isNotEmpty = error instanceof HoldfastError && error.detail['notEmpty'] === true;
  if (!isNotEmpty || policy.type !== 'block') return error;
  const message = `block volume '${name}' has been in use, so it does not count as empty; name a new volume, or restore into this one with --overwrite`;
  return new HoldfastError('CONFLICT', message, { cause: error });
}

/** Makes the volume, or sees that the one that is there fits. */
export async function makeToFill(
  client: ClusterClient,
  { name, policy, policyIfNew = {} }: FillRequest,
): Promise<{ readonly volume: VolumeRecord; readonly isMade: boolean }> {
  const found = await client.volumes.get(name);
  if (found === undefined)
    return {
      volume: await client.volumes.create(name, { ...policyIfNew, ...policy }),
      isMade: true,
    };
  const volume = Object.keys(policy).length > 0 ? await client.volumes.create(name, policy) : found;
  return { volume, isMade: false };
}

/** Refused when somebody has put something into it meanwhile: then it is not ours any more. */
async function removeMade(client: ClusterClient, made: VolumeRecord): Promise<void> {
  await client.volumes.remove(made, { force: false, forGood: true }).catch(() => {});
}

function sinkOptions({ onWarning, signal }: FillReport): VolumeSinkOptions {
  return { signal, onAttributeProblem: attributeWarning(onWarning) };
}

/** Waits for one who holds the volume's stage and may be dead, until his session would have ended. */
export async function whenFree<T>(
  { signal }: Pick<FillReport, 'signal'>,
  step: () => Promise<T>,
  isHeld = isBeingFilled,
): Promise<T> {
  const deadlineMs = performance.now() + DEAD_WAIT_MS;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!isHeld(error) || performance.now() > deadlineMs) throw error;
    }
    await sleep(STAGE_PAUSE_MS, undefined, { signal });
  }
}

async function fillStage<T>(
  client: ClusterClient,
  stage: VolumeStage,
  { signal, onWarning, mounts, isAsStored }: FillReport & FillRequest,
  write: (sink: TreeSink) => Promise<T>,
): Promise<T> {
  const onAttributeProblem = attributeWarning(onWarning);
  const result = isAsStored
    ? await client.inBulk(stage.node.volume, () => write(stage.sink))
    : await writeStage(client, stage, { mounts, onAttributeProblem }, write);
  signal.throwIfAborted();
  await stage.publish();
  return result;
}

/** A volume that is filled by work that can go on where it was stopped. */
export interface ResumableFill extends FillRequest {
  /** Says what it is filled with, letters and digits: the same for all who may go on with it. */
  readonly stageId: string;
  /** The volume is new, or was made by an earlier attempt of the same. */
  readonly isForNew: boolean;
  /** The short id of the backup that an earlier attempt put into the stage of this name; undefined when it is not known. */
  readonly backupIn?: (stage: string) => Promise<string | undefined>;
}

/**
 * Fills a new or empty volume, all or nothing, whatever its quota, going on with what an earlier attempt of the same left.
 * What was done so far stays, hidden in the volume, when it is stopped or something is away; other
 * failures remove it, and a volume that was made for it. `undefined`: the earlier attempt had all
 * that there is, and now it is in its place. CONFLICT when the volume is not empty.
 */
export async function fillOrGoOn<T>(
  client: ClusterClient,
  request: ResumableFill,
  report: FillReport,
  write: (sink: TreeSink) => Promise<T>,
): Promise<T | undefined> {
  const { name, stageId: id, isForNew } = request;
  const begun = await findBegun(client, request);
  const { volume, isMade } =
    begun === undefined ? await makeToFill(client, request) : { volume: begun, isMade: isForNew };
  let stage: VolumeStage | undefined;
  let { signal } = report;
  try {
    const fileSystem = client.fileSystem();
    const root = presentOf(volume);
    signal = client.untilSessionEnds(root.volume, signal);
    const locked = { ...report, signal };
    await using _exemption = await exemptFromQuota(fileSystem, root);
    stage = await whenFree(report, () =>
      VolumeStage.resume(fileSystem, root, { id, sessions: client, ...sinkOptions(locked) }),
    );
    return stage === undefined
      ? undefined
      : await fillStage(client, stage, { ...locked, ...request }, write);
  } catch (error) {
    const reason = whyStopped(forType(error, volume), signal);
    const now = await nameUnlessRemoved(client, volume);
    if (stage !== undefined && isPassing(reason, begun !== undefined))
      throw withWayOn(reason, name, now);
    await stage?.discard().catch(() => {}); // what cannot be removed now, the next one removes
    if (isMade) await removeMade(client, volume);
    throw withFillAdvice(reason, now ?? name);
  }
}

/**
 * The volume, if an earlier attempt has left something. CONFLICT when it was asked for other options, or when the
 * volume is to be new and there is one without it.
 */
async function findBegun(
  client: ClusterClient,
  request: ResumableFill,
): Promise<VolumeRecord | undefined> {
  const { name, stageId, policy, isForNew } = request;
  const volume = await client.volumes.get(name);
  if (volume === undefined) return undefined;
  const fileSystem = client.fileSystem();
  const root = presentOf(volume);
  const isBegun = await VolumeStage.isThere(fileSystem, root, stageId);
  if (!isBegun && isForNew)
    throw new HoldfastError('CONFLICT', await whyNotNew(fileSystem, root, request));
  const other = POLICY_KEYS.find(
    (key) =>
      policy[key] !== undefined &&
      valueText(key, policy[key]) !== valueText(key, volume.policy[key]),
  );
  if (isBegun && other !== undefined)
    throw new HoldfastError(
      'CONFLICT',
      `volume '${name}' is being filled by an attempt that was asked for another ${policyField(other).option}: give the same options to go on with it, or give it up with 'holdfast volume rm --force ${name}'`,
    );
  return isBegun ? volume : undefined;
}

/** What to do about a volume that is there, and was not begun by the same request. */
async function whyNotNew(
  fileSystem: FileSystem,
  root: NodeReference,
  { name, backupIn }: ResumableFill,
): Promise<string> {
  const stage = await stageIn(fileSystem, root);
  if (stage === undefined || (await hasContent(fileSystem, root)))
    return `volume '${name}' exists; 'holdfast backup restore' fills one that is there`;
  const id = await backupIn?.(stage);
  const source =
    id === undefined
      ? 'something else'
      : `backup ${id}: to go on with that one, give REPOSITORY:VOLUME@${id}`;
  return `volume '${name}' is partly filled from ${source}; to start over, run 'holdfast volume rm --force ${name}' first`;
}

/** Stopped by the user, or fenced. */
const STOPPED: ReadonlySet<string> = new Set(['EINTR', 'SESSION_EXPIRED']);

/** Whether the same may succeed when it is tried again, and something is worth keeping for that. */
function isPassing(error: unknown, wasBegun: boolean): error is HoldfastError {
  if (!(error instanceof HoldfastError)) return false;
  // A repository's lock is met before anything is written: only an earlier attempt has something to lose.
  return error.kind === 'outage' || STOPPED.has(error.code) || (wasBegun && error.code === 'EBUSY');
}

/** `asked` is the name in the command, which may be another volume's by now. `name` is undefined for a removed volume. */
function withWayOn(error: HoldfastError, asked: string, name: string | undefined): HoldfastError {
  const command =
    name === asked ? 'the same command' : `the same command with '${name}' for '${asked}'`;
  const wayOn =
    name === undefined
      ? `volume '${asked}' was removed meanwhile`
      : `what there is of '${name}' so far is kept hidden in it: ${command} goes on with it, 'holdfast volume rm --force ${name}' gives it up`;
  return new HoldfastError(error.code, `${error.message}; ${wayOn}`, {
    cause: error,
    detail: error.detail,
  });
}
