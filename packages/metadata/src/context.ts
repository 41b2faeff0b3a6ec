/** What an operation works with: the state, the session, the volume, the time. */
import { HoldfastError, type SessionId, type VolumeNumber } from '@holdfast/protocol';
import { volumeKey } from './format/keys.ts';
import { type ShardVolumeRecord, VOLUME } from './format/records.ts';
import type { Transaction } from './state/transaction.ts';

/** What an operation works on, and for whom. */
export interface Context {
  readonly transaction: Transaction;
  /**
   * Under whose number the records lie: the volume's own, or that of the tree which a rollback has put
   * in its place (trees.ts).
   */
  readonly volume: VolumeNumber;
  /** The volume's own number. */
  readonly home: VolumeNumber;
  /** The command's own time. */
  readonly nowNs: bigint;
  readonly session: SessionId;
  /** The command's number in its session. */
  readonly sequence: number;
  /** Ordinal of the first session of its client; 0: of one so old that it is not known any more. */
  readonly origin: number;
  /** The session's short name in the shard; 0 for the leader itself. */
  readonly ordinal: number;
  /** The session holds the volume exclusively and has told programs that this is done: no bound is in its way. */
  readonly isDone?: boolean;
  /** The session does what it has done, or does, by itself in what it holds: new inodes get the numbers that it was given. */
  readonly isHolder?: boolean;
  /** Looks at a snapshot: the generation that it pins. */
  readonly at?: number;
}

/** Enough of it to look at the volume's record. */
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
