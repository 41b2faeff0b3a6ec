/** Removes pins and trees that nothing needs any more. */
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import {
  closedTreeKey,
  deadVolumeKey,
  pinsKey,
  remoteBaseKey,
  snapshotKey,
  treesKey,
  unpinnedKey,
  volumeKey,
} from '../format/keys.ts';
import { PINS, type ShardVolumeRecord, SNAPSHOT, UNPINNED, VOLUME } from '../format/records.ts';
import { CLOSED_TREE, DEAD_VOLUME, REMOTE_BASE, TREES } from '../format/shard-records.ts';
import { pinsOf } from '../snapshots/pins.ts';

/** Unpins the generation of a snapshot that was removed and that no clone holds. */
export function unpinUnused(context: Context, generation: number): void {
  const { transaction, volume, nowNs } = context;
  const key = snapshotKey(volume, generation);
  const record = transaction.read(SNAPSHOT, key);
  if (record === undefined || !record.removed || record.clones.length > 0) return;
  transaction.remove(SNAPSHOT, key);
  const pins = pinsOf(transaction, volume).filter((pin) => pin !== generation);
  if (pins.length === 0) transaction.remove(PINS, pinsKey(volume));
  else transaction.write(PINS, pinsKey(volume), { generations: pins });
  changeVolume(context, { newestPin: pins.at(-1) ?? 0 });
  const { isClosed } = volumeOf(context);
  if (isClosed && pins.length === 0) {
    dropTree(context);
    return;
  }
  const mark = { timeNs: nowNs, after: new Uint8Array() };
  transaction.write(UNPINNED, unpinnedKey(volume, generation), mark);
  if (isClosed) markClosed(context);
}

/** Releases the base snapshot of a clone or tree that is being deleted. */
export function releaseBase(context: Context, clone: ShardVolumeRecord): void {
  const { baseVolume, baseGeneration } = clone;
  if (baseVolume !== 0)
    releaseHold(context, { base: baseVolume, baseGeneration, by: context.volume });
}

/** A clone releases a snapshot that it holds. */
export function releaseHold(
  context: Context,
  {
    base: baseVolume,
    baseGeneration,
    by: volume,
  }: {
    readonly base: VolumeNumber;
    readonly baseGeneration: number;
    readonly by: VolumeNumber;
  },
): void {
  const { transaction } = context;
  const key = snapshotKey(baseVolume, baseGeneration);
  const base = transaction.read(SNAPSHOT, key);
  if (base === undefined) throw new HoldfastError('INTERNAL', 'a clone without its snapshot');
  const clones = base.clones.filter((other) => other !== volume);
  transaction.write(SNAPSHOT, key, { ...base, clones });
  const parent = { ...context, volume: baseVolume };
  changeVolume(parent, { cloneCount: volumeOf(parent).cloneCount - 1 });
  unpinUnused(parent, baseGeneration);
}

/** Marks a closed tree, so that the leader scans it for records that no snapshot shows. */
export function markClosed({ transaction, volume, nowNs }: Context): void {
  transaction.write(CLOSED_TREE, closedTreeKey(volume), { timeNs: nowNs, after: new Uint8Array() });
}

/** Deletes a closed tree without snapshots like a destroyed volume. The volume itself stays. */
function dropTree(context: Context): void {
  const { transaction, volume } = context;
  const record = volumeOf(context);
  if (record.isRemoteBase) {
    transaction.remove(REMOTE_BASE, remoteBaseKey(volume));
    bury(context);
    return;
  }
  const home = record.home === 0 ? volume : record.home;
  const trees = transaction.read(TREES, treesKey(home));
  if (trees === undefined) throw new HoldfastError('INTERNAL', 'a closed tree without its volume');
  const former = trees.former.filter(({ tree }) => tree !== volume);
  transaction.write(TREES, treesKey(home), { ...trees, former });
  bury(context);
  releaseBase(context, record);
}

/**
 * Replaces a tree's record with a tombstone. Its other records are deleted later, in small steps.
 */
export function bury({ transaction, volume }: Context): void {
  transaction.remove(VOLUME, volumeKey(volume));
  transaction.write(DEAD_VOLUME, deadVolumeKey(volume), { empty: false });
}
