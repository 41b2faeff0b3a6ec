/**
 * Rolls a volume back to a snapshot. One command clones the snapshot and puts the clone in place of
 * the volume's current tree, without copying or touching any content record. Inodes keep their
 * numbers, and no number is reused, so a later inode is never mistaken for one that the rollback
 * removed.
 */
import {
  HOLDS_FROM,
  HoldfastError,
  LIMITS,
  type Operation,
  type OperationAnswer,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { perInodeKey, snapshotKey, snapshotNameKey, treesKey, volumeKey } from '../format/keys.ts';
import { SNAPSHOT, SNAPSHOT_NAME, VOLUME } from '../format/records.ts';
import { LOCKS, TREES } from '../format/shard-records.ts';
import { useIn } from '../format/use-record.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';
import { acknowledgeDisplacement } from '../sessions/single-host.ts';
import { pinsOf } from '../snapshots/pins.ts';
import { snapshotOf } from '../snapshots/snapshots.ts';
import { allTrees, clientOf, treeAt, treesOf } from '../snapshots/trees.ts';
import { FINISH_UPGRADE, holdSnapshot, UNFLATTENED_MAX } from './clones.ts';
import { refuseLateRollback } from './late-snapshots.ts';
import { markClosed } from './release.ts';
import { createSnapshot, generationOf } from './snapshots.ts';
import { checkDelegation } from './volumes.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** The highest tree number that fits in a key. */
const TREE_MAX = 2 ** 24 - 1;

const NO_DELEGATIONS = { holders: [], isExclusive: false, delegatedDirectories: [] } as const;

/** Shows a snapshot again; see the operation. */
export function rollbackVolume(
  context: Context,
  operation: Of<'rollback-volume'>,
): OperationAnswer {
  const { transaction, volume, home, nowNs } = context;
  const { keep } = operation;
  const kept = transaction.read(SNAPSHOT_NAME, snapshotNameKey(volume, keep));
  if (kept !== undefined) {
    const tree = treeAt(transaction, home, kept.generation);
    const snapshot = snapshotOf(transaction, tree, kept.generation);
    if (snapshot.timeNs === nowNs && tree !== volume) return { created: false, snapshot };
  }
  refuseLateRollback(context, operation.since);
  checkDelegation(context);
  const generation = generationOf(context, { ...operation, name: operation.snapshot });
  const former = treesOf(transaction, home)?.former ?? [];
  refuseManyTrees(context, former.length);
  const { snapshot } = createSnapshot(context, { op: 'create-snapshot', name: keep });
  const tree = numberOfTree(context);
  const base = treeAt(transaction, home, generation);
  const { usedBytes, usedInodes, depth } = holdSnapshot(context, { base, generation, by: tree });
  const present = volumeOf(context);
  transaction.write(VOLUME, volumeKey(tree), {
    name: present.name,
    // Both counters continue, so that a generation belongs to one tree and an inode number to one
    // inode.
    generation: present.generation,
    nextInode: present.nextInode,
    newestPin: 0,
    usedBytes,
    usedInodes,
    orphanBytes: 0,
    orphanInodes: 0,
    quotaBytes: present.quotaBytes,
    quotaInodes: present.quotaInodes,
    quotaRevision: present.quotaRevision,
    accessRevision: present.accessRevision,
    ...NO_DELEGATIONS,
    noCache: [],
    finishedCuts: 0,
    baseVolume: base,
    baseGeneration: generation,
    depth: depth + 1,
    flattenedTo: '',
    flattening: 0,
    cloneCount: 0,
    home,
    isClosed: false,
    isRemoteBase: false,
    isTrashed: false,
    trashRevision: present.trashRevision,
    isStandby: present.isStandby,
    lastOutage: present.lastOutage,
    ...useIn(present),
  });
  moveNames(context, tree);
  moveHolds(context, tree);
  closeTree(context);
  const last = present.generation - 1;
  transaction.write(TREES, treesKey(home), {
    present: tree,
    former: [...former, { tree: volume, last }],
    fenced: countersOf(transaction).nextOrdinal,
    acknowledged: [],
    // older logs must give the same record as before
    rolledBackIn: operation.since === undefined ? 0 : last,
  });
  return { created: true, ...(snapshot !== undefined && { snapshot }) };
}

/** Each former tree stays for a snapshot of its own. */
function refuseManyTrees({ transaction }: Context, count: number): void {
  if (count >= UNFLATTENED_MAX.trees && countersOf(transaction).level < 4) {
    const limit = `a volume has at most ${UNFLATTENED_MAX.trees} rollbacks with snapshots from before them`;
    throw new HoldfastError('ENOSPC', `${limit}; ${FINISH_UPGRADE}`);
  }
  if (count >= LIMITS.snapshotsMax)
    throw new HoldfastError('ENOSPC', `a volume has at most ${LIMITS.snapshotsMax} snapshots`);
}

/** Ends the use of a tree. From now on only its snapshots show it. */
export function closeTree(context: Context): void {
  changeVolume(context, { isClosed: true, ...NO_DELEGATIONS });
  markClosed(context);
}

/** Allocates a number for a tree that is not a volume. Throws ENOSPC when none is left. */
export function numberOfTree({ transaction }: Context): VolumeNumber {
  const { nextTree } = countersOf(transaction);
  if (nextTree > TREE_MAX) {
    throw new HoldfastError('ENOSPC', 'the shard has had as many rollbacks as it can number');
  }
  changeCounters(transaction, { nextTree: nextTree + 1 });
  return nextTree as VolumeNumber;
}

/** Moves the names of all the volume's snapshots, which are stored with the current tree. */
function moveNames({ transaction, volume, home }: Context, to: VolumeNumber): void {
  for (const tree of allTrees(transaction, home)) {
    for (const generation of pinsOf(transaction, tree)) {
      const record = transaction.read(SNAPSHOT, snapshotKey(tree, generation));
      if (record === undefined || record.removed) continue;
      transaction.remove(SNAPSHOT_NAME, snapshotNameKey(volume, record.name));
      transaction.write(SNAPSHOT_NAME, snapshotNameKey(to, record.name), { generation });
    }
  }
}

/** Carries over the locks that stand for snapshots being read. Locks on bytes of files end. */
function moveHolds({ transaction, volume }: Context, to: VolumeNumber): void {
  const held = transaction.read(LOCKS, perInodeKey('locks', volume, ROOT_INODE));
  const posix = held?.posix.filter(({ start }) => start >= HOLDS_FROM) ?? [];
  if (posix.length === 0) return;
  transaction.write(LOCKS, perInodeKey('locks', to, ROOT_INODE), { posix, flock: [], open: [] });
}

/**
 * Notes that the client knows of the last rollback, and of its displacement, from this command on.
 */
export function acknowledgeRollback(context: Context): OperationAnswer {
  const { transaction, home, origin, ordinal, sequence } = context;
  acknowledgeDisplacement(context);
  const trees = treesOf(transaction, home);
  if (trees === undefined || origin >= trees.fenced) return {};
  const client = clientOf(context);
  if (trees.acknowledged.some((known) => known.client === client)) return {};
  const acknowledged = [...trees.acknowledged, { client, ordinal, sequence }];
  transaction.write(TREES, treesKey(home), { ...trees, acknowledged });
  return {};
}
