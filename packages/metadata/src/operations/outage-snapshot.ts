/** Keeps a volume's last state with two copies while one host writes alone: docs/decisions/0055-outage-snapshots.md. */
import {
  LIMITS,
  type Operation,
  type OperationAnswer,
  OUTAGE_SNAPSHOTS,
  type VolumeNumber,
} from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { snapshotNameKey, volumeKey } from '../format/keys.ts';
import { SNAPSHOT_NAME, VOLUME } from '../format/records.ts';
import { pinsOf } from '../snapshots/pins.ts';
import { presentTree } from '../snapshots/trees.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { pinGeneration } from './snapshots.ts';

/** See 'snapshot-before-outage'. */
export function snapshotBeforeOutage(
  context: Context,
  { outage }: Extract<Operation, { op: 'snapshot-before-outage' }>,
): OperationAnswer {
  const { transaction, volume } = context;
  const { lastOutage, usedBytes, isStandby } = volumeOf(context);
  if (lastOutage === outage) return {};
  // Also noted where no snapshot is taken: a later one would show single copies.
  changeVolume(context, { lastOutage: outage });
  const name = `${OUTAGE_SNAPSHOTS}${outage}`;
  const isTaken = transaction.read(SNAPSHOT_NAME, snapshotNameKey(volume, name)) !== undefined;
  const isFull = pinsOf(transaction, volume).length >= LIMITS.snapshotsMax;
  // A standby's copy changes only in the middle of a receive, and its primary has all of it.
  if (usedBytes === 0 || isStandby || isTaken || isFull) return {};
  return { snapshot: pinGeneration(context, name, '') };
}

/** Whether 'snapshot-before-outage' has to come before an operation on the volume `home`, because that is the first to name chunks. */
export function needsOutageSnapshot(
  state: StateReader,
  { volume: home, operation }: { readonly volume: VolumeNumber; readonly operation: Operation },
  outage: number,
): boolean {
  if (!namesChunks(operation)) return false;
  const transaction = new Transaction(state);
  const record = transaction.read(VOLUME, volumeKey(presentTree(transaction, home)));
  return record?.lastOutage !== outage;
}

function namesChunks(operation: Operation): boolean {
  if (operation.op === 'batch') return operation.steps.some((step) => namesChunks(step.operation));
  return (
    operation.op === 'write-extents' &&
    operation.extents.some(({ source }) => source.kind === 'chunk')
  );
}
