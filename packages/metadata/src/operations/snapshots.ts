/** Operations that make and remove snapshots. */
import {
  HoldfastError,
  LIMITS,
  type Operation,
  type OperationAnswer,
  RESTORES_AT,
  ROOT_INODE,
  type Snapshot,
} from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { pinsKey, snapshotKey, snapshotNameKey } from '../format/keys.ts';
import { PINS, SNAPSHOT, SNAPSHOT_NAME } from '../format/records.ts';
import { pinsOf } from '../snapshots/pins.ts';
import { snapshotOf, snapshotRecordOf } from '../snapshots/snapshots.ts';
import { treeAt } from '../snapshots/trees.ts';
import { refuseLateSnapshot } from './late-snapshots.ts';
import { conflictingLock } from './locks.ts';
import { unpinUnused } from './release.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

const SNAPSHOT_NAME_FORM = /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/;

function checkSnapshotName(name: string): void {
  if (name.length > LIMITS.volumeNameBytesMax) throw new HoldfastError('ENAMETOOLONG');
  if (SNAPSHOT_NAME_FORM.test(name)) return;
  throw new HoldfastError(
    'EINVAL',
    "a snapshot's name begins with a letter or digit and goes on with letters, digits, '_', '.' and '-'",
  );
}

/** A restore leaves no mark in the files, so nobody could tell later what the snapshot shows. */
function refuseRestoring(context: Context): void {
  const range = { start: RESTORES_AT, end: RESTORES_AT + 1 };
  const lock = { family: 'posix', type: 'write', ...range, owner: '0', pid: 0 } as const;
  if (conflictingLock(context, ROOT_INODE, lock).conflict === undefined) return;
  throw new HoldfastError(
    'CONFLICT',
    'something is being restored into the volume; try again when that has ended',
    { detail: { incomplete: true } },
  );
}

/** Pins the present generation and begins a new one: no record of the volume's content is touched. */
export function createSnapshot(
  context: Context,
  { name, origin = '', since, unlessRestoring = false }: Of<'create-snapshot'>,
): OperationAnswer {
  const { transaction, volume } = context;
  checkSnapshotName(name);
  if (transaction.read(SNAPSHOT_NAME, snapshotNameKey(volume, name)) !== undefined) {
    throw new HoldfastError('EEXIST', 'the volume has a snapshot of this name');
  }
  refuseLateSnapshot(context, since);
  if (unlessRestoring) refuseRestoring(context);
  if (pinsOf(transaction, volume).length >= LIMITS.snapshotsMax) {
    throw new HoldfastError('ENOSPC', `a volume has at most ${LIMITS.snapshotsMax} snapshots`);
  }
  // Diffs recognize a new inode by its number, so numbers granted before the snapshot must not be
  // used after it.
  const delegatedDirectories = volumeOf(context).delegatedDirectories.map((delegated) => ({
    ...delegated,
    next: delegated.end,
  }));
  changeVolume(context, { delegatedDirectories });
  return { snapshot: pinGeneration(context, name, origin) };
}

/** Writes the records of a snapshot whose name is free. */
export function pinGeneration(context: Context, name: string, origin: string): Snapshot {
  const { transaction, volume, nowNs } = context;
  const pins = pinsOf(transaction, volume);
  const record = volumeOf(context);
  const { generation } = record;
  transaction.write(SNAPSHOT, snapshotKey(volume, generation), {
    name,
    timeNs: nowNs,
    usedBytes: record.usedBytes - record.orphanBytes,
    usedInodes: record.usedInodes - record.orphanInodes,
    nextInode: record.nextInode,
    clones: [],
    removed: false,
    origin,
  });
  transaction.write(SNAPSHOT_NAME, snapshotNameKey(volume, name), { generation });
  transaction.write(PINS, pinsKey(volume), { generations: [...pins, generation] });
  changeVolume(context, { generation: generation + 1, newestPin: generation });
  return snapshotOf(transaction, volume, generation);
}

/**
 * Removes a snapshot. Its generation is unpinned, and the versions that only it saw are deleted
 * later in small steps. If clones hold it, that waits until the last of them is destroyed.
 */
export function removeSnapshot(
  context: Context,
  operation: Of<'remove-snapshot'>,
): OperationAnswer {
  const { transaction, volume, home } = context;
  const { name } = operation;
  const generation = generationOf(context, operation);
  const tree = treeAt(transaction, home, generation);
  const snapshot = snapshotOf(transaction, tree, generation);
  const record = snapshotRecordOf(transaction, tree, generation);
  if (operation.unlessKept === true && record.isKept === true)
    throw new HoldfastError('CONFLICT', 'the snapshot is kept');
  transaction.remove(SNAPSHOT_NAME, snapshotNameKey(volume, name));
  const key = snapshotKey(tree, generation);
  transaction.write(SNAPSHOT, key, { ...record, removed: true });
  unpinUnused({ ...context, volume: tree }, generation);
  return { snapshot };
}

/** See 'keep-snapshot'. */
export function keepSnapshot(context: Context, operation: Of<'keep-snapshot'>): OperationAnswer {
  const { transaction, home } = context;
  const generation = generationOf(context, operation);
  const tree = treeAt(transaction, home, generation);
  const record = snapshotRecordOf(transaction, tree, generation);
  transaction.write(SNAPSHOT, snapshotKey(tree, generation), { ...record, isKept: true });
  return { snapshot: snapshotOf(transaction, tree, generation) };
}

/**
 * The generation of the named snapshot. Throws ENOENT if there is none, or if it differs from
 * `meant.generation`.
 */
export function generationOf(
  { transaction, volume }: Context,
  meant: { readonly name: string; readonly generation?: number },
): number {
  const named = transaction.read(SNAPSHOT_NAME, snapshotNameKey(volume, meant.name));
  if (named !== undefined && named.generation === (meant.generation ?? named.generation))
    return named.generation;
  throw new HoldfastError('ENOENT', 'the volume has no such snapshot');
}
