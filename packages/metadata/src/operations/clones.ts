/**
 * Clones: volumes that begin as a snapshot of another one. A clone keeps what it changes under its
 * own number and reads the rest through its snapshot, which it holds until it is flattened.
 */
import {
  HoldfastError,
  type Operation,
  type OperationAnswer,
  type VolumeNumber,
} from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { volumeKey } from '../format/keys.ts';
import { NEW_VOLUME, type SnapshotRecord, VOLUME } from '../format/records.ts';
import { countersOf } from '../sessions/counters.ts';
import { basesOf } from '../snapshots/bases.ts';
import { snapshotRecordOf } from '../snapshots/snapshots.ts';
import { presentTree, treeAt } from '../snapshots/trees.ts';
import { addClone } from './release.ts';
import { generationOf } from './snapshots.ts';
import { refuseDestroyed } from './tombstones.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** What a shard allows below feature level 4, where nothing is flattened. */
export const UNFLATTENED_MAX = { depth: 8, clones: 256, trees: 256 } as const;

/** The way out of those limits. */
export const FINISH_UPGRADE = "that limit ends with 'holdfast cluster upgrade --finish'";

/** With so many bases, a clone or rollback waits for flattening to catch up. Each base adds to the cost of a read. */
const BASES_MAX = 32;

/**
 * Creates a volume from a snapshot, at a cost independent of its size. An existing volume is left
 * as it is.
 */
export function cloneVolume(context: Context, operation: Of<'clone-volume'>): OperationAnswer {
  const { transaction, volume } = context;
  const { name, from, snapshot, quotaBytes, quotaInodes } = operation;
  refuseDestroyed(context);
  if (transaction.read(VOLUME, volumeKey(volume)) !== undefined) return { created: false };
  const shown = { ...context, volume: presentTree(transaction, from) };
  const generation = generationOf(shown, { ...operation, name: snapshot });
  const base = treeAt(transaction, from, generation);
  const held = holdSnapshot(shown, { base, generation, by: volume });
  const { usedBytes, usedInodes, nextInode, depth } = held;
  transaction.write(VOLUME, volumeKey(volume), {
    ...NEW_VOLUME,
    name,
    nextInode,
    usedBytes,
    usedInodes,
    quotaBytes,
    quotaInodes,
    baseVolume: base,
    baseGeneration: generation,
    depth: depth + 1,
  });
  return { created: true };
}

/**
 * Registers a clone or tree with its snapshot. Returns the snapshot and the clone depth of the
 * snapshot's tree. Throws ESTALE, OVERLOADED, and below feature level 4 EINVAL or ENOSPC.
 */
export function holdSnapshot(
  context: Context,
  {
    base,
    generation,
    by,
  }: { readonly base: VolumeNumber; readonly generation: number; readonly by: VolumeNumber },
): SnapshotRecord & { readonly depth: number } {
  const { transaction } = context;
  const isFlattening = countersOf(transaction).level >= 4;
  const depth = isFlattening ? 0 : volumeOf({ transaction, volume: base }).depth;
  if (depth >= UNFLATTENED_MAX.depth) {
    const limit = `clones of clones, and rollbacks upon rollbacks, go ${UNFLATTENED_MAX.depth} deep`;
    throw new HoldfastError('EINVAL', `${limit}; ${FINISH_UPGRADE}`);
  }
  const record = snapshotRecordOf(transaction, base, generation);
  if (!isFlattening && record.clones.length >= UNFLATTENED_MAX.clones) {
    const limit = `a snapshot has at most ${UNFLATTENED_MAX.clones} clones`;
    throw new HoldfastError('ENOSPC', `${limit}; ${FINISH_UPGRADE}`);
  }
  if (basesOf(transaction, base).length >= BASES_MAX) {
    const message =
      'the last clones and rollbacks are still being flattened; try again in a moment';
    throw new HoldfastError('OVERLOADED', message);
  }
  addClone(context, { base, baseGeneration: generation, by });
  return { ...record, depth };
}
