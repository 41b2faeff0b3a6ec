/**
 * Chunks that several trees count, because one of them was flattened, or that are lent to other shards. The last to let go of such
 * a chunk frees it. A chunk without a record here has one holder.
 */
import type { ChunkId, ChunkLoan } from '@holdfast/protocol';
import { sharedChunkKey } from '../format/keys.ts';
import { SHARED_CHUNK, type SharedChunkRecord } from '../format/shard-records.ts';
import type { Transaction } from '../state/transaction.ts';

/**
 * A chunk as this shard has it. Each loan of it is counted apart, so that a chunk which comes back to its own shard through
 * clones of clones does not keep itself.
 */
export interface HeldChunk {
  readonly chunk: ChunkId;
  readonly loan?: ChunkLoan | undefined;
}

type Holder = keyof SharedChunkRecord;

const NOT_SHARED: SharedChunkRecord = { trees: 1, loans: 0 };

const keyOf = ({ chunk, loan }: HeldChunk): Uint8Array => sharedChunkKey(chunk, loan?.by);

/** Who holds a chunk that something holds. */
export function holdersOf(transaction: Transaction, held: HeldChunk): SharedChunkRecord {
  return transaction.read(SHARED_CHUNK, keyOf(held)) ?? NOT_SHARED;
}

/** Whether a tree that holds the chunk may not be the only one to show it, in this shard or another. */
export function isShared(transaction: Transaction, held: HeldChunk): boolean {
  const { trees, loans } = holdersOf(transaction, held);
  return trees + loans > 1 || held.loan !== undefined;
}

/** Whether a chunk of this shard was shared at some time, and something still holds it. */
export function wasShared(transaction: Transaction, chunk: ChunkId): boolean {
  return transaction.read(SHARED_CHUNK, keyOf({ chunk })) !== undefined;
}

/** Adds a holder to a chunk that has one already. */
export function addHolder(transaction: Transaction, held: HeldChunk, kind: Holder): void {
  const holders = holdersOf(transaction, held);
  transaction.write(SHARED_CHUNK, keyOf(held), { ...holders, [kind]: holders[kind] + 1 });
}

/** Takes a holder away. Returns whether it was the last, so that the caller must free the chunk. */
export function dropHolder(transaction: Transaction, held: HeldChunk, kind: Holder): boolean {
  const holders = transaction.read(SHARED_CHUNK, keyOf(held));
  if (holders === undefined) return true;
  const isLast = holders.trees + holders.loans === 1;
  if (isLast) transaction.remove(SHARED_CHUNK, keyOf(held));
  else transaction.write(SHARED_CHUNK, keyOf(held), { ...holders, [kind]: holders[kind] - 1 });
  return isLast;
}
