/**
 * Chunks that one shard lends to another. A clone in another shard first holds its whole snapshot. Once it has copied the records,
 * it trades that hold for one on each chunk, and returns the chunks one by one. The lender alone ever deletes them.
 */
import {
  type ChunkId,
  HoldfastError,
  type Operation,
  type OperationAnswer,
  type VolumeNumber,
} from '@holdfast/protocol';
import { letGo, shownChunk } from '../content/chunks.ts';
import { addHolder } from '../content/shared-chunks.ts';
import type { Context } from '../context.ts';
import {
  borrowedKey,
  chunkIn,
  KIND,
  keyAfter,
  kindRange,
  lentChunkKey,
  remoteBaseKey,
  snapshotKey,
} from '../format/keys.ts';
import { SNAPSHOT } from '../format/records.ts';
import { LENT_CHUNK, REMOTE_BASE } from '../format/shard-records.ts';
import { releaseHold } from '../operations/release.ts';
import { countersOf } from '../sessions/counters.ts';
import { treeAt } from '../snapshots/trees.ts';
import type { StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { waitsForLoan } from './base-loans.ts';
import type { BaseOrigin } from './remote-bases.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** See 'lend-chunks'. */
export function lendChunks(context: Context, operation: Of<'lend-chunks'>): OperationAnswer {
  const { transaction, home } = context;
  const { generation, by, chunks, isLast } = operation;
  const base = treeAt(transaction, home, generation);
  if (!transaction.read(SNAPSHOT, snapshotKey(base, generation))?.clones.includes(by)) return {};
  if (waitsForLoan(transaction, base))
    throw new HoldfastError('EBUSY', 'the snapshot is still being copied from another shard');
  for (const chunk of chunks) {
    const key = lentChunkKey(chunk, by);
    const known = shownChunk(transaction, { volume: base, chunk });
    // The copy of the snapshot may name garbage that has been freed since.
    if (known?.freed !== 0 || transaction.read(LENT_CHUNK, key) !== undefined) continue;
    const { length, loan } = known;
    addHolder(transaction, { chunk, loan }, 'loans');
    transaction.write(LENT_CHUNK, key, { length, loan });
  }
  if (isLast) releaseHold(context, { base, baseGeneration: generation, by });
  return {};
}

/** See 'note-loan'. */
export function noteLoan(
  { transaction }: Context,
  { remoteBase }: Of<'note-loan'>,
): OperationAnswer {
  const key = remoteBaseKey(remoteBase);
  const origin = transaction.read(REMOTE_BASE, key);
  if (origin?.isWhole) transaction.write(REMOTE_BASE, key, { ...origin, isLent: true });
  return {};
}

/** See 'return-chunks'. */
export function returnChunks(
  { transaction, nowNs }: Context,
  { by, chunks }: Of<'return-chunks'>,
): OperationAnswer {
  for (const chunk of chunks) {
    const lent = transaction.read(LENT_CHUNK, lentChunkKey(chunk, by));
    if (lent === undefined) continue;
    transaction.remove(LENT_CHUNK, lentChunkKey(chunk, by));
    letGo(transaction, { ...lent, chunk, volume: by, timeNs: nowNs }, 'loans');
  }
  return {};
}

/** What to ask of the other shard next. */
export interface LoanRequest {
  readonly origin: BaseOrigin;
  readonly operation: Of<'lend-chunks'>;
}

/**
 * Asks for up to `count` chunks of a remote base after one (undefined: from the first). Undefined unless the remote base is ready
 * for a loan, and has none yet. 'note-loan' must follow the last request.
 */
export async function nextLoanRequest(
  state: StateSource,
  remoteBase: VolumeNumber,
  after: ChunkId | undefined,
  count: number,
): Promise<LoanRequest | undefined> {
  const originNow = () => new Transaction(state).read(REMOTE_BASE, remoteBaseKey(remoteBase));
  const origin = originNow();
  if (!origin?.isWhole || origin.isLent || countersOf(new Transaction(state)).level < 4)
    return undefined;
  const { from, to } = kindRange(remoteBase, KIND.borrowed);
  const first = after === undefined ? from : keyAfter(borrowedKey(remoteBase, after));
  const chunks: ChunkId[] = [];
  for await (const [key] of state.scan(first, to, count)) chunks.push(chunkIn(key));
  if (originNow() === undefined) return undefined;
  const { generation, holder: by } = origin;
  return {
    origin,
    operation: { op: 'lend-chunks', generation, by, chunks, isLast: chunks.length < count },
  };
}
