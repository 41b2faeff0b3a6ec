/** The context of an operation: the transaction, the session, the volume and the time. */
import { HoldfastError, type SessionId, type VolumeNumber } from '@holdfast/protocol';
import { volumeKey } from './format/keys.ts';
import { type ShardVolumeRecord, VOLUME } from './format/records.ts';
import type { Transaction } from './state/transaction.ts';

/** What an operation works on, and for whom. */
export interface Context {
  readonly transaction: Transaction;
  /**
   * The number under which the records are stored: the volume's own or, after a rollback, that of
   * the tree which replaced it (trees.ts).
   */
  readonly volume: VolumeNumber;
  /** The volume's own number. */
  readonly home: VolumeNumber;
  /** The timestamp that the command carries. */
  readonly nowNs: bigint;
  readonly session: SessionId;
  /** The command's sequence number in its session. */
  readonly sequence: number;
  /** Ordinal of the client's first session; 0 if that session has been forgotten. */
  readonly origin: number;
  /** The session's number in this shard; 0 for the leader itself. */
  readonly ordinal: number;
  /**
   * The change is being written back. Programs already saw it succeed, so neither the quota nor the
   * limits on pieces and cuts may refuse it.
   */
  readonly isDone?: boolean;
  /**
   * The session acts under its write delegation, locally or in a batch. New inodes take their
   * numbers from the range that it was granted.
   */
  readonly isHolder?: boolean;
  /** Set when reading a snapshot: the generation that the snapshot pins. */
  readonly at?: number;
}

/** The part of a context that is needed to read the volume's record. */
export type InVolume = Pick<Context, 'transaction' | 'volume'>;

/** The volume's record. ENOENT when there is no such volume. */
export function volumeOf({ transaction, volume }: InVolume): ShardVolumeRecord {
  const record = transaction.read(VOLUME, volumeKey(volume));
  if (record === undefined) {
    throw new HoldfastError('ENOENT', 'no such volume', { detail: { volume } });
  }
  return record;
}

/** Changes fields of the volume's record. */
export function changeVolume(context: InVolume, change: Partial<ShardVolumeRecord>): void {
  const record = Object.assign(VOLUME.normal(volumeOf(context)), change);
  context.transaction.write(VOLUME, volumeKey(context.volume), record);
}
