/** Brings a standby's copy of a volume to a round: the next one from the primary, or the last whole one for a promotion. */
import type { MirrorNote } from '@holdfast/api/calls/mirrors';
import type { ClusterClient } from '@holdfast/client';
import {
  HoldfastError,
  MIRROR_SNAPSHOTS,
  projectsOf,
  ROLLBACK_SNAPSHOTS,
  type Snapshot,
  type VolumeRecord,
} from '@holdfast/protocol';
import { parseResumeToken } from '@holdfast/send-stream';
import { isChangedSince, withReceiveHold } from '../receive/hold.ts';
import { receivedSoFar } from '../receive/progress.ts';
import { receiveVolume } from '../receive/receive-volume.ts';
import { identityOf, sendVolume } from '../send-volume.ts';
import { hasContent, isIncomplete, presentOf } from '../snapshot-hold.ts';
import { policyElsewhere, policyIn } from '../volume-record.ts';
import { spooled } from './spool.ts';

/** What the work on a copy needs. */
export interface CopyWork {
  readonly local: ClusterClient;
  /** The round's name in each volume. */
  readonly snapshot: string;
  /** Throws unless the mirror is as when the work began. It is asked under the volume's lock, before anything changes. */
  readonly confirm: () => Promise<void>;
}

/** What fetching needs beside that. */
export interface FetchWork extends CopyWork {
  readonly primary: ClusterClient;
  /** 0: no limit. */
  readonly bytesPerSecond: number;
  readonly spoolDirectory: string;
  readonly note: (note: MirrorNote) => Promise<void>;
  /** Ends the reading. A change that is being applied from the disk goes on. */
  readonly signal: AbortSignal;
}

const QUIET = { onExpected: () => {}, onDone: () => {}, onWarning: () => {} };

/** Makes the copy if there is none. Throws outages, EINVAL if the two have nothing in common, and what a receive throws. */
export async function fetchCopy(work: FetchWork, name: string): Promise<void> {
  const { local, primary, snapshot, bytesPerSecond, signal } = work;
  const copy = await local.volumes.get(name, signal);
  const own = copy === undefined ? [] : await local.snapshots.list(copy, signal);
  if (own.some((one) => one.name === snapshot)) return;
  const source = await primary.volumes.get(name, signal);
  if (source === undefined)
    throw new HoldfastError('NOT_FOUND', `the primary has no volume '${name}' any more`);
  const start = await startOf(work, { source, copy, own });
  await noteOptions(work, source, copy);
  // The archive waits for a promotion: this cluster may have no bucket.
  const { archiveAfterMs: _, ...policy } = policyElsewhere({ ...source.policy });
  const receive = async (bytes: AsyncIterable<Uint8Array>): Promise<void> => {
    const request = {
      volume: name,
      input: start.from === undefined ? bytes : spooled(bytes, work.spoolDirectory),
      policy,
      takesPolicy: false,
      isResumable: true,
      isRound: true,
      force: true,
      confirm: work.confirm,
    };
    await receiveVolume(local, request, { ...QUIET, signal: new AbortController().signal });
  };
  const request = {
    ...start,
    name: `${name}@${snapshot}`,
    output: receive,
    isCompressed: false,
    ...(bytesPerSecond > 0 && { uploadLimit: bytesPerSecond }),
  };
  await withoutLeftovers(work, copy, () => sendVolume(primary, request, { ...QUIET, signal }));
  // Only now is there a volume to give the projects to.
  if (copy === undefined) await noteOptions(work, source, undefined);
}

/** Tells this cluster the options of the primary's volume, which it gives the copy. */
async function noteOptions(
  { local, note }: FetchWork,
  source: VolumeRecord,
  copy: VolumeRecord | undefined,
): Promise<void> {
  const { name: volume, scheduleOrigins } = source;
  if (local.cluster.level >= 4) {
    const none = scheduleOrigins?.snapshot?.isOptedOut && { snapshotSchedule: '' };
    return note({
      kind: 'options',
      projects: projectsOf(source),
      volume,
      policy: { ...none, ...policyIn({ ...source.policy }) },
    });
  }
  const { quotaBytes, quotaInodes } = source.policy;
  if (copy && (copy.policy.quotaBytes !== quotaBytes || copy.policy.quotaInodes !== quotaInodes))
    await note({ kind: 'resized', volume, quotaBytes, quotaInodes });
}

/**
 * Below feature level 4 a volume can be rolled back only eight deep. Throws EINVAL if the copy could not go back to the snapshot,
 * so that it stops at a round that can be promoted, and never in the middle of one that cannot be undone.
 */
async function checkCanGoBack(work: FetchWork, copy: VolumeRecord, to: Snapshot): Promise<void> {
  const { local, signal } = work;
  if (local.cluster.level >= 4 || (await local.snapshots.depthAt(copy, to.generation, signal)) < 8)
    return;
  throw new HoldfastError(
    'EINVAL',
    `the copy of '${copy.name}' was rolled back eight times, and takes no more changes until you run 'holdfast cluster upgrade --finish' here`,
  );
}

/** The newest snapshot that both have, or else how far an earlier whole copy has come. */
async function startOf(
  work: FetchWork,
  sides: { source: VolumeRecord; copy: VolumeRecord | undefined; own: readonly Snapshot[] },
): Promise<{ readonly from?: string; readonly resume?: string }> {
  const { local, primary, snapshot, note, signal } = work;
  const { source, copy, own } = sides;
  const theirs = await primary.snapshots.list(source, signal);
  const target = theirs.find(({ name }) => name === snapshot);
  if (target === undefined)
    throw new HoldfastError('NOT_FOUND', `'${source.name}@${snapshot}' is gone on the primary`);
  const idThere = (one: Snapshot): string => identityOf(primary, source, one).id;
  const here = new Map(copy && own.map((one) => [identityOf(local, copy, one).id, one]));
  const base = theirs.findLast(
    (one) => one.generation < target.generation && here.has(idThere(one)),
  );
  const common = base && here.get(idThere(base));
  if (copy !== undefined && common !== undefined) await checkCanGoBack(work, copy, common);
  if (base !== undefined) return { from: base.name };
  if (copy !== undefined && own.some(({ name }) => name.startsWith(MIRROR_SNAPSHOTS)))
    throw nothingInCommon(copy.name);
  if (copy !== undefined && !(await isIncomplete(local.fileSystem(), presentOf(copy))))
    if (await hasContent(local.fileSystem(), presentOf(copy))) throw nothingInCommon(copy.name);
  await note({ kind: 'lacking', volume: source.name });
  const resume = copy && (await receivedSoFar(local, copy));
  return resume && parseResumeToken(resume).id === idThere(target) ? { resume } : {};
}

function nothingInCommon(name: string): HoldfastError {
  return new HoldfastError(
    'EINVAL',
    `volume '${name}' has no snapshot in common with the primary's, which may have been recreated`,
  );
}

/** Puts a copy back to the round, if a later one has begun to change it. Throws CONFLICT while that one is still at work. */
export async function settleCopy(work: CopyWork, name: string): Promise<void> {
  const { local, snapshot, confirm } = work;
  const copy = await local.volumes.get(name);
  if (copy === undefined) throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
  await withoutLeftovers(work, copy, () =>
    withReceiveHold(local, copy, QUIET.onWarning, async (hold) => {
      await confirm();
      await hold.recover();
      const all = await local.snapshots.list(copy);
      const base = all.find((one) => one.name === snapshot);
      if (base === undefined)
        throw new HoldfastError('NOT_FOUND', `volume '${name}' has no snapshot '${snapshot}'`);
      if (await isChangedSince(local, copy, { from: base.generation, to: undefined }))
        await hold.goBack(snapshot, true);
      for (const one of all)
        if (one.name.startsWith(MIRROR_SNAPSHOTS) && one.generation > base.generation)
          await local.snapshots.remove(copy, one.name);
    }),
  );
}

/**
 * Removes the snapshots in which the task's rollbacks keep what they replace. Only receives write to a copy, and a resync has kept
 * this cluster's own version under another name, so they hold nobody's work.
 */
async function withoutLeftovers(
  { local }: CopyWork,
  copy: VolumeRecord | undefined,
  task: () => Promise<unknown>,
): Promise<void> {
  const newest = copy && (await local.snapshots.list(copy)).at(-1);
  try {
    await task();
  } finally {
    const now = copy && (await local.volumes.getAgain(copy));
    if (now?.isStandby === true)
      for (const { name, generation } of await local.snapshots.list(now))
        if (name.startsWith(ROLLBACK_SNAPSHOTS) && generation > (newest?.generation ?? 0))
          await local.snapshots.remove(now, name);
  }
}
