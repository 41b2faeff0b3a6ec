/** Destroys volumes. */
import {
  BACKUP_SNAPSHOTS,
  countText,
  HoldfastError,
  type Operation,
  type OperationAnswer,
  OUTAGE_SNAPSHOTS,
  ROOT_INODE,
} from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { checkDelegatedDirectories } from '../delegation/delegated-directories.ts';
import { goneVolumeKey, snapshotKey, snapshotNameKey, treesKey } from '../format/keys.ts';
import { type ShardVolumeRecord, SNAPSHOT, SNAPSHOT_NAME } from '../format/records.ts';
import { DEAD_VOLUME, TREES } from '../format/shard-records.ts';
import { checkRemoval } from '../gc/trash.ts';
import { inodeOf } from '../namespace/inodes.ts';
import { countersOf } from '../sessions/counters.ts';
import { pinsOf } from '../snapshots/pins.ts';
import { allTrees, treesOf } from '../snapshots/trees.ts';
import { FINISH_UPGRADE } from './clones.ts';
import { bury, dropTree, releaseBase, unpinUnused } from './release.ts';
import { closeTree, numberOfTree } from './rollback.ts';
import { isDestroyed } from './tombstones.ts';
import { checkDelegation } from './volumes.ts';

/**
 * Makes a volume unreachable at once; its records are deleted later in small steps. A retry
 * succeeds without effect. Throws DELEGATED while other sessions have delegations.
 */
export function destroyVolume(
  context: Context,
  { force, revision }: Extract<Operation, { op: 'destroy-volume' }>,
): OperationAnswer {
  const { transaction, volume, home } = context;
  if (isDestroyed(transaction, volume)) return {};
  const trees = allTrees(transaction, home).map((tree) => ({ ...context, volume: tree }));
  const own = new Set(trees.map((tree) => tree.volume));
  const isOwn = ({ baseVolume }: ShardVolumeRecord): boolean => own.has(baseVolume);
  const records = trees.map((tree) => volumeOf(tree));
  const clones = records.reduce((sum, { cloneCount }) => sum + cloneCount, 0);
  const hasClones = clones > records.filter(isOwn).length;
  const snapshots = snapshotsOfUsers(trees);
  const check = (): void => {
    if (hasClones && countersOf(transaction).level < 4)
      throw new HoldfastError('EBUSY', `the volume has clones; ${FINISH_UPGRADE}`);
    // A holder relies on the volume's existence until it has returned its delegation.
    checkDelegation(context);
    checkDelegatedDirectories(context);
    if (!force) refuseContent(context, snapshots);
  };
  if (revision === undefined) check();
  else checkRemoval(context, revision, check);
  if (hasClones) {
    leaveToClones(context, trees);
    return { snapshots };
  }
  for (const tree of trees) {
    const record = volumeOf(tree);
    bury(tree);
    if (!isOwn(record)) releaseBase(tree, record);
  }
  if (trees.length > 1 || volume !== home) transaction.remove(TREES, treesKey(home));
  return { snapshots };
}

/**
 * Does what a rollback to nothing would, and removes all snapshots. Each tree then stays only until the clones that are based on it
 * have been flattened.
 */
function leaveToClones(context: Context, trees: readonly Context[]): void {
  const { transaction, volume, home } = context;
  const present = numberOfTree(context);
  transaction.write(DEAD_VOLUME, goneVolumeKey(present), { empty: true });
  const last = volumeOf(context).generation - 1;
  const former = [...(treesOf(transaction, home)?.former ?? []), { tree: volume, last }];
  const noRollback = { fenced: 0, acknowledged: [], rolledBackIn: 0 };
  transaction.write(TREES, treesKey(home), { present, former, ...noRollback });
  closeTree(context);
  if (volumeOf(context).newestPin === 0) dropTree(context);
  for (const tree of trees)
    for (const generation of pinsOf(transaction, tree.volume)) {
      const key = snapshotKey(tree.volume, generation);
      const snapshot = transaction.read(SNAPSHOT, key);
      if (snapshot === undefined || snapshot.removed) continue;
      transaction.remove(SNAPSHOT_NAME, snapshotNameKey(volume, snapshot.name));
      transaction.write(SNAPSHOT, key, { ...snapshot, removed: true });
      unpinUnused(tree, generation);
    }
}

/** Throws ENOTEMPTY while the volume has anything to lose. */
export function refuseContent(context: Context, snapshots: number): void {
  if (snapshots > 0)
    throw new HoldfastError(
      'ENOTEMPTY',
      `the volume has ${countText(snapshots, 'snapshot')}, which would go along; force it (--force), or remove snapshots first`,
    );
  if (inodeOf(context, ROOT_INODE).record.children > 0)
    throw new HoldfastError(
      'ENOTEMPTY',
      'the volume is not empty; add --force to move it to the trash with its files (a volume with trash=none is deleted for good)',
    );
}

/** Counts the snapshots in a volume's trees, except those that backups and outages leave. */
export function snapshotsOfUsers(trees: readonly Context[]): number {
  return trees.flatMap(({ transaction, volume }) =>
    pinsOf(transaction, volume).filter((generation) => {
      const record = transaction.read(SNAPSHOT, snapshotKey(volume, generation));
      if (record?.removed !== false) return false;
      return ![BACKUP_SNAPSHOTS, OUTAGE_SNAPSHOTS].some((own) => record.name.startsWith(own));
    }),
  ).length;
}
