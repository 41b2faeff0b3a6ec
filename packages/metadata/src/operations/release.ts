/** Keeps track of which clones hold a snapshot, and removes pins and trees that nothing needs any more. */
import { type ChunkLoan, HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import {
  closedTreeKey,
  deadVolumeKey,
  goneVolumeKey,
  pinsKey,
  remoteBaseKey,
  snapshotKey,
  treesKey,
  unpinnedKey,
  volumeKey,
} from '../format/keys.ts';
import { PINS, type ShardVolumeRecord, SNAPSHOT, UNPINNED, VOLUME } from '../format/records.ts';
import { CLOSED_TREE, DEAD_VOLUME, REMOTE_BASE, TREES } from '../format/shard-records.ts';
import { countersOf } from '../sessions/counters.ts';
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

/** A clone or tree, and the snapshot that it holds. */
interface Hold {
  readonly base: VolumeNumber;
  readonly baseGeneration: number;
  readonly by: VolumeNumber;
}

/** Changes the list of those that hold a snapshot. */
function changeClones(
  { transaction }: Context,
  { base, baseGeneration }: Hold,
  change: (clones: readonly VolumeNumber[]) => readonly VolumeNumber[],
): void {
  const key = snapshotKey(base, baseGeneration);
  const snapshot = transaction.read(SNAPSHOT, key);
  if (snapshot === undefined) throw new HoldfastError('INTERNAL', 'a clone without its snapshot');
  const clones = change(snapshot.clones);
  transaction.write(SNAPSHOT, key, { ...snapshot, clones });
  const parent = { transaction, volume: base };
  const cloneCount = volumeOf(parent).cloneCount + clones.length - snapshot.clones.length;
  changeVolume(parent, { cloneCount });
}

/** Has a clone or tree hold a snapshot, which may have lost its name. */
export function addClone(context: Context, hold: Hold): void {
  changeClones(context, hold, (clones) => [...clones, hold.by]);
}

/** Releases the base that a clone or tree had, according to `clone`, its record until now. */
export function releaseBase(context: Context, clone: ShardVolumeRecord): void {
  const { baseVolume, baseGeneration, flattenedTo } = clone;
  if (baseVolume === 0) return;
  const base = { ...context, volume: baseVolume };
  if (flattenedTo !== '') changeVolume(base, { flattening: volumeOf(base).flattening - 1 });
  releaseHold(context, { base: baseVolume, baseGeneration, by: context.volume });
}

/** A clone releases a snapshot that it holds. */
export function releaseHold(context: Context, hold: Hold): void {
  changeClones(context, hold, (clones) => clones.filter((other) => other !== hold.by));
  unpinUnused({ ...context, volume: hold.base }, hold.baseGeneration);
}

/** Marks a closed tree, so that the leader scans it for records that no snapshot shows. */
export function markClosed({ transaction, volume, nowNs }: Context): void {
  transaction.write(CLOSED_TREE, closedTreeKey(volume), { timeNs: nowNs, after: new Uint8Array() });
}

/** Deletes a closed tree without snapshots like a destroyed volume. The volume itself stays, unless it was destroyed before. */
export function dropTree(context: Context): void {
  const { transaction, volume } = context;
  const record = volumeOf(context);
  if (record.isRemoteBase) {
    const origin = transaction.read(REMOTE_BASE, remoteBaseKey(volume));
    transaction.remove(REMOTE_BASE, remoteBaseKey(volume));
    // The other shard may have lent some chunks as soon as all records were here.
    const mayBeLent = origin?.isWhole === true && countersOf(transaction).level >= 4;
    bury(context, mayBeLent ? { shard: origin.shard, by: origin.holder } : undefined);
    return;
  }
  const home = record.home === 0 ? volume : record.home;
  const trees = transaction.read(TREES, treesKey(home));
  if (trees === undefined) throw new HoldfastError('INTERNAL', 'a closed tree without its volume');
  const former = trees.former.filter(({ tree }) => tree !== volume);
  if (former.length > 0 || transaction.read(VOLUME, volumeKey(trees.present)) !== undefined) {
    transaction.write(TREES, treesKey(home), { ...trees, former });
  } else {
    transaction.remove(TREES, treesKey(home));
    transaction.remove(DEAD_VOLUME, goneVolumeKey(trees.present));
  }
  bury(context);
  releaseBase(context, record);
}

/**
 * Replaces a tree's record with a tombstone. Its other records are deleted later, in small steps.
 */
export function bury({ transaction, volume }: Context, loan?: ChunkLoan): void {
  transaction.remove(VOLUME, volumeKey(volume));
  transaction.write(DEAD_VOLUME, deadVolumeKey(volume), { empty: false, loan });
}
