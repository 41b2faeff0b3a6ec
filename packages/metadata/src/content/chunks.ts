/**
 * Liveness of chunks. A chunk's live bytes are the sum over all pieces that refer to it. At zero it
 * goes on the list of freed chunks and never becomes live again, because the leader may already be
 * deleting it.
 *
 * Only the shard counts. The holder of a write delegation frees nothing, and would have to fetch
 * the record of each chunk that it overwrites.
 */
import { type ChunkId, HoldfastError, madeAtOf, type VolumeNumber } from '@holdfast/protocol';
import { borrowedKey, chunkKey, freedChunkKey, volumeKey } from '../format/keys.ts';
import { BORROWED, CHUNK, type ChunkRecord, FREED_CHUNK, VOLUME } from '../format/records.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';
import { allTrees } from '../snapshots/trees.ts';
import type { Transaction } from '../state/transaction.ts';
import { type Piece, tallyOf } from './pieces.ts';

/** A chunk of one volume. */
export interface ChunkOfVolume {
  readonly volume: VolumeNumber;
  readonly chunk: ChunkId;
}

/**
 * Registers a chunk before pieces refer to it. Throws CHUNK_FREED if it was freed, belongs to
 * another tree, or is unknown and below the GC watermark; EINVAL if it is known with another
 * length. A holder checks only the watermark.
 */
export function registerChunk(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
  length: number,
): void {
  // A host names only chunks that it has just made. It may name one again, longer, while it fills it.
  if (transaction.isOfHolder) {
    addChunk(transaction, { volume, chunk }, length);
    return;
  }
  const known = transaction.read(CHUNK, chunkKey(volume, chunk));
  if (known === undefined) {
    // The clone's snapshot may not refer to that chunk, and then nothing would keep it for the
    // clone.
    const elsewhere =
      borrowedChunk(transaction, { volume, chunk }) ?? leftChunk(transaction, { volume, chunk });
    if (elsewhere !== undefined) {
      throw new HoldfastError('CHUNK_FREED', 'the chunk belongs to the volume of the snapshot', {
        detail: { chunk },
      });
    }
    addChunk(transaction, { volume, chunk }, length);
    return;
  }
  if (known.freed !== 0) throw new HoldfastError('CHUNK_FREED', undefined, { detail: { chunk } });
  if (known.length !== length) {
    const detail = { chunk, length: known.length };
    throw new HoldfastError('EINVAL', 'the chunk is known with another length', { detail });
  }
}

function addChunk(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
  length: number,
): void {
  checkGcWatermark(transaction, chunk);
  transaction.write(CHUNK, chunkKey(volume, chunk), { length, liveBytes: 0, freed: 0 });
}

/**
 * Refuses a chunk below the GC watermark: peers may already be deleting it
 * (packages/repair/README.md).
 */
function checkGcWatermark(transaction: Transaction, chunk: ChunkId): void {
  const { gcWatermark } = countersOf(transaction);
  if (madeAtOf(chunk) >= gcWatermark) return;
  throw new HoldfastError('CHUNK_FREED', 'the chunk was made too long ago to be named only now', {
    detail: { chunk, gcWatermark },
  });
}

/** Looks a chunk up in a clone's bases, nearest first. */
function borrowedChunk(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
): ChunkRecord | undefined {
  for (let at = volume; ;) {
    const base = transaction.read(VOLUME, volumeKey(at))?.baseVolume ?? 0;
    if (base === 0) return undefined;
    at = base as VolumeNumber;
    const known =
      transaction.read(CHUNK, chunkKey(at, chunk)) ?? inRemoteBase(transaction, at, chunk);
    if (known !== undefined) return known;
  }
}

/**
 * Looks a chunk up in a remote base. Another shard owns it, and keeps it while the remote base
 * exists.
 */
function inRemoteBase(
  transaction: Transaction,
  volume: VolumeNumber,
  chunk: ChunkId,
): ChunkRecord | undefined {
  if (transaction.read(VOLUME, volumeKey(volume))?.isRemoteBase !== true) return undefined;
  const borrowed = transaction.read(BORROWED, borrowedKey(volume, chunk));
  return borrowed && { length: borrowed.length, liveBytes: 0, freed: 0 };
}

/** A chunk that the volume had before it was rolled back. */
function leftChunk(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
): ChunkRecord | undefined {
  const home = transaction.read(VOLUME, volumeKey(volume))?.home ?? 0;
  if (home === 0) return undefined;
  for (const tree of allTrees(transaction, home as VolumeNumber)) {
    const known = transaction.read(CHUNK, chunkKey(tree, chunk));
    if (known !== undefined) return known;
  }
  return undefined;
}

/** A chunk that pieces of a volume may refer to: its own, or one that it inherited as a clone. */
export function shownChunk(transaction: Transaction, of: ChunkOfVolume): ChunkRecord | undefined {
  return transaction.read(CHUNK, chunkKey(of.volume, of.chunk)) ?? borrowedChunk(transaction, of);
}

/** Counts live bytes; the chunk must be registered. */
export function countChunk(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
  delta: number,
): void {
  if (delta === 0 || transaction.isOfHolder) return;
  const key = chunkKey(volume, chunk);
  const known = transaction.read(CHUNK, key);
  // Inherited chunks are not counted, because the pin on the clone's snapshot keeps them.
  if (known === undefined && borrowedChunk(transaction, { volume, chunk }) !== undefined) return;
  const liveBytes = (known?.liveBytes ?? 0) + delta;
  if (known === undefined || known.freed !== 0 || liveBytes < 0) {
    throw new HoldfastError('INTERNAL', 'live bytes of a chunk do not add up', {
      detail: { volume, chunk, delta, known: known?.liveBytes, freed: known?.freed },
    });
  }
  transaction.write(CHUNK, key, { ...known, liveBytes });
}

/** Adds the pieces' bytes to the live bytes of their chunks. */
export function retainChunks(
  transaction: Transaction,
  volume: VolumeNumber,
  pieces: readonly Piece[],
): void {
  for (const [chunk, bytes] of tallyOf(pieces).chunks) {
    countChunk(transaction, { volume, chunk }, bytes);
  }
}

/** Drops the chunk references of a deleted record's pieces, and frees chunks that become unused. */
export function releasePieces(
  {
    transaction,
    volume,
    nowNs,
  }: { readonly transaction: Transaction; readonly volume: VolumeNumber; readonly nowNs: bigint },
  pieces: readonly Piece[],
): void {
  for (const [chunk, bytes] of tallyOf(pieces).chunks) {
    countChunk(transaction, { volume, chunk }, -bytes);
    freeUnused(transaction, { volume, chunk }, nowNs);
  }
}

/**
 * Puts a chunk on the list of freed chunks if nothing refers to it and it is not there yet. Within
 * a batch, that is decided after the last step.
 */
export function freeUnused(transaction: Transaction, of: ChunkOfVolume, nowNs: bigint): void {
  if (!transaction.isOfHolder) transaction.judge(() => freeIfUnused(transaction, of, nowNs));
}

function freeIfUnused(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
  nowNs: bigint,
): void {
  const key = chunkKey(volume, chunk);
  const known = transaction.read(CHUNK, key);
  if (known === undefined || known.liveBytes > 0 || known.freed !== 0) return;
  const place = listFreed(transaction, { volume, chunk }, known.length, nowNs);
  transaction.write(CHUNK, key, { ...known, freed: place });
}

/** Adds to the list of freed chunks; gives the place in it. */
export function listFreed(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
  length: number,
  nowNs: bigint,
): number {
  const place = countersOf(transaction).nextFreed;
  changeCounters(transaction, { nextFreed: place + 1 });
  transaction.write(FREED_CHUNK, freedChunkKey(place), { chunk, volume, length, timeNs: nowNs });
  return place;
}
