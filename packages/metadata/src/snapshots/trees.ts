/**
 * Trees: the sets of records between which a rollback switches. A volume begins as one tree, under
 * its own number. A rollback closes it and replaces it with a clone of the requested snapshot.
 * Snapshot names are stored with the current tree; the rest of a snapshot stays in the tree that it
 * was taken of.
 */
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { treesKey, volumeKey } from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { TREES, type TreesRecord } from '../format/shard-records.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';

/** The trees of a volume that was rolled back; undefined for all others. */
export function treesOf(transaction: Transaction, home: VolumeNumber): TreesRecord | undefined {
  if (home === 0) return undefined; // volume 0 stands for the whole shard
  // Most volumes were never rolled back. Their own record, which is read anyway, shows that.
  const first = transaction.read(VOLUME, volumeKey(home));
  if (first !== undefined && !first.isClosed) return undefined;
  return transaction.read(TREES, treesKey(home));
}

/** The tree that a volume shows. */
export function presentTree(transaction: Transaction, home: VolumeNumber): VolumeNumber {
  return treesOf(transaction, home)?.present ?? home;
}

/** {@link presentTree} of a state. */
export function treeShownBy(state: StateReader, home: VolumeNumber): VolumeNumber {
  return presentTree(new Transaction(state), home);
}

/** The name of a volume, which it keeps in the trash; undefined if the shard has no such volume. */
export function nameOfVolume(state: StateReader, home: VolumeNumber): string | undefined {
  if (home === 0) return undefined;
  const transaction = new Transaction(state);
  return transaction.read(VOLUME, volumeKey(presentTree(transaction, home)))?.name;
}

/** The volume that a tree belongs to. */
export function homeOf(state: StateReader, tree: VolumeNumber): VolumeNumber {
  const record = new Transaction(state).read(VOLUME, volumeKey(tree));
  return record === undefined || record.home === 0 ? tree : record.home;
}

/** The tree that had, or has, a generation of a volume. */
export function treeAt(
  transaction: Transaction,
  home: VolumeNumber,
  generation: number,
): VolumeNumber {
  const trees = treesOf(transaction, home);
  if (trees === undefined) return home;
  return trees.former.find(({ last }) => generation <= last)?.tree ?? trees.present;
}

/** All trees of a volume, the oldest first. */
export function allTrees(transaction: Transaction, home: VolumeNumber): readonly VolumeNumber[] {
  const trees = treesOf(transaction, home);
  return trees === undefined ? [home] : [...trees.former.map(({ tree }) => tree), trees.present];
}

/** The number that identifies a client in rollback acknowledgements. */
export function clientOf({ origin, ordinal }: Pick<Context, 'origin' | 'ordinal'>): number {
  return origin === 0 ? ordinal : origin;
}

/**
 * The rollback check. Throws ROLLED_BACK for whatever a client that predates the last rollback sent
 * before acknowledging it, because its open files are stale. A query only needs the acknowledgement
 * to exist, whenever it was sent.
 */
export function checkGcWatermark(
  context: Pick<Context, 'transaction' | 'home' | 'origin' | 'ordinal' | 'sequence'>,
): void {
  const { transaction, home, origin, ordinal, sequence } = context;
  const trees = treesOf(transaction, home);
  if (trees === undefined || origin >= trees.fenced) return;
  const known = trees.acknowledged.find(({ client }) => client === clientOf(context));
  if (known !== undefined && known.ordinal < ordinal) return;
  if (known?.ordinal === ordinal && sequence >= known.sequence) return;
  throw new HoldfastError('ROLLED_BACK', undefined, { detail: { volume: home } });
}
