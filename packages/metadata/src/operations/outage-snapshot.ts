/** Keeps a volume's last state with two copies while one host writes alone: docs/decisions/0055-outage-snapshots.md. */
import {
  type Command,
  LIMITS,
  type Operation,
  type OperationAnswer,
  OUTAGE_SNAPSHOTS,
} from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { snapshotNameKey, volumeKey } from '../format/keys.ts';
import { SNAPSHOT_NAME, VOLUME } from '../format/records.ts';
import { pinsOf } from '../snapshots/pins.ts';
import { presentTree } from '../snapshots/trees.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { CHANGES } from './seal.ts';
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

/** A time in which one host writes alone. */
export interface KnownOutage {
  /** See ClusterMap.singleSince. */
  readonly epoch: number;
  /** When it began, in nanoseconds since the epoch. An error here changes how new the snapshot is, but never whether it is whole. */
  readonly beganNs: bigint;
}

/**
 * Whether 'snapshot-before-outage' has to come before a command. It must if that may name a single copy. It also comes before
 * changes that were made in the outage: a program truncates a file before it writes it again. Older changes go first, because
 * they may have been synced with two copies.
 */
export function needsOutageSnapshot(
  state: StateReader,
  command: Pick<Command, 'volume' | 'operation' | 'timeNs'>,
  { epoch, beganNs }: KnownOutage,
): boolean {
  const steps = command.operation.op === 'batch' ? command.operation.steps : [command];
  const first = steps.find(({ operation }) => CHANGES.has(operation.op));
  if (first === undefined) return false;
  if (first.timeNs < beganNs && !steps.some(({ operation }) => namesChunks(operation)))
    return false;
  const transaction = new Transaction(state);
  const record = transaction.read(VOLUME, volumeKey(presentTree(transaction, command.volume)));
  return record?.lastOutage !== epoch;
}

function namesChunks(operation: Operation): boolean {
  return (
    operation.op === 'write-extents' &&
    operation.extents.some(({ source }) => source.kind === 'chunk')
  );
}
