/** What a transaction asks about the loan of a remote base's chunks: see loans.ts. */
import type { ChunkLoan, VolumeNumber } from '@holdfast/protocol';
import { remoteBaseKey, volumeKey } from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { REMOTE_BASE } from '../format/shard-records.ts';
import type { Transaction } from '../state/transaction.ts';

/** The loan under which the chunks of a remote base are, or will be, kept. Undefined for any other tree. */
export function loanOf(transaction: Transaction, tree: VolumeNumber): ChunkLoan | undefined {
  const origin = transaction.read(REMOTE_BASE, remoteBaseKey(tree));
  return origin && { shard: origin.shard, by: origin.holder };
}

/** Whether a tree is based, at some depth, on a remote base whose snapshot the other shard still has to keep. */
export function waitsForLoan(transaction: Transaction, tree: VolumeNumber): boolean {
  for (let at = tree; ;) {
    const record = transaction.read(VOLUME, volumeKey(at));
    if (record?.isRemoteBase)
      return transaction.read(REMOTE_BASE, remoteBaseKey(at))?.isLent !== true;
    if (record === undefined || record.baseVolume === 0) return false;
    at = record.baseVolume;
  }
}
