/**
 * Liveness of chunks. A chunk's live bytes are the sum over all pieces that refer to it. At zero it
 * goes on the list of freed chunks and never becomes live again, because the leader may already be
 * deleting it.
 *
 * A clone does not count the chunks of its bases, which their snapshots keep, until flattening takes
 * them over. Then they are shared: see shared-chunks.ts.
 *
 * Only the shard counts. The holder of a write delegation frees nothing, and would have to fetch
 * the record of each chunk that it overwrites.
 */
import { type ChunkId, HoldfastError, madeAtOf, type VolumeNumber } from '@holdfast/protocol';
import { loanOf } from '../clones/base-loans.ts';
import { keyText } from '../format/key-text.ts';
import {
  bareKey,
  borrowedKey,
  chunkKey,
  freedChunkKey,
  volumeIn,
  volumeKey,
} from '../format/keys.ts';
import {
  BORROWED,
  CHUNK,
  type ChunkRecord,
  FREED_CHUNK,
  type FreedChunkRecord,
  VOLUME,
} from '../format/records.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';
import { basesOf } from '../snapshots/bases.ts';
import { allTrees } from '../snapshots/trees.ts';
import type { Transaction } from '../state/transaction.ts';
import { type Piece, tallyOf } from './pieces.ts';
import { addHolder, dropHolder, wasShared } from './shared-chunks.ts';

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
  // The clone's snapshot may not refer to that chunk, and then nothing would keep it for the clone.
  if (
    known === undefined ? isOfOtherTree(transaction, { volume, chunk }) : known.from !== undefined
  ) {
    throw new HoldfastError('CHUNK_FREED', 'the chunk belongs to the volume of the snapshot', {
      detail: { chunk },
    });
  }
  if (known === undefined) {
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

function isOfOtherTree(transaction: Transaction, of: ChunkOfVolume): boolean {
  const known = inheritedChunk(transaction, of) ?? leftChunk(transaction, of);
  return known !== undefined || wasShared(transaction, of.chunk);
}

/** Looks a chunk up in a clone's bases, nearest first. */
function inheritedChunk(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
): ChunkRecord | undefined {
  for (const base of basesOf(transaction, volume)) {
    const known = chunkOfBase(transaction, { volume: base, chunk });
    if (known !== undefined) return known;
  }
  return undefined;
}

/** A base's own record of a chunk. Those of a remote base belong to another shard, which keeps them for it. */
function chunkOfBase(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
): ChunkRecord | undefined {
  if (transaction.read(VOLUME, volumeKey(volume))?.isRemoteBase !== true)
    return transaction.read(CHUNK, chunkKey(volume, chunk));
  const borrowed = transaction.read(BORROWED, borrowedKey(volume, chunk));
  return borrowed && { ...borrowed, liveBytes: 0, freed: 0, loan: loanOf(transaction, volume) };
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
  return transaction.read(CHUNK, chunkKey(of.volume, of.chunk)) ?? inheritedChunk(transaction, of);
}

/**
 * Those of a region's chunks whose bytes its tree counts. While the tree is flattened, it counts the base's chunks only in the
 * regions that were copied so far.
 */
export function countedOf(
  transaction: Transaction,
  region: Uint8Array,
  chunks: ReadonlyMap<ChunkId, number>,
): Iterable<readonly [ChunkId, number]> {
  if (transaction.isOfHolder) return [];
  const volume = volumeIn(region);
  const tree = transaction.read(VOLUME, volumeKey(volume));
  if (tree === undefined || tree.baseVolume === 0) return chunks;
  const isCopied = keyText(bareKey(region)) < tree.flattenedTo;
  return [...chunks].filter(([chunk]) => {
    const known = transaction.read(CHUNK, chunkKey(volume, chunk));
    return known !== undefined && (isCopied || known.from !== tree.baseVolume);
  });
}

/** Counts live bytes of a chunk that {@link countedOf} gave. */
export function countChunk(
  transaction: Transaction,
  { volume, chunk }: ChunkOfVolume,
  delta: number,
): void {
  if (delta === 0) return;
  const key = chunkKey(volume, chunk);
  const known = transaction.read(CHUNK, key);
  const liveBytes = (known?.liveBytes ?? 0) + delta;
  if (known === undefined || known.freed !== 0 || liveBytes < 0) {
    throw new HoldfastError('INTERNAL', 'live bytes of a chunk do not add up', {
      detail: { volume, chunk, delta, known: known?.liveBytes, freed: known?.freed },
    });
  }
  transaction.write(CHUNK, key, { ...known, liveBytes });
}

/** Counts bytes of a chunk for a tree that is being flattened, if the chunk is one of its nearest base. */
export function countInherited(transaction: Transaction, of: ChunkOfVolume, bytes: number): void {
  const { volume, chunk } = of;
  const key = chunkKey(volume, chunk);
  const from = transaction.read(VOLUME, volumeKey(volume))?.baseVolume as VolumeNumber;
  const known = transaction.read(CHUNK, key);
  if (known !== undefined) {
    if (known.from === from) countChunk(transaction, of, bytes);
    return;
  }
  const inBase = chunkOfBase(transaction, { volume: from, chunk });
  if (inBase === undefined) return;
  const { length, loan } = inBase;
  addHolder(transaction, { chunk, loan }, 'trees');
  transaction.write(CHUNK, key, { length, liveBytes: bytes, freed: 0, from, loan });
}

/** Adds the bytes of a region's pieces to the live bytes of their chunks. */
export function retainChunks(
  transaction: Transaction,
  region: Uint8Array,
  pieces: readonly Piece[],
): void {
  for (const [chunk, bytes] of countedOf(transaction, region, tallyOf(pieces).chunks))
    countChunk(transaction, { volume: volumeIn(region), chunk }, bytes);
}

/** Drops the chunk references of a deleted region's pieces, and frees chunks that become unused. */
export function releasePieces(
  { transaction, nowNs }: { readonly transaction: Transaction; readonly nowNs: bigint },
  region: Uint8Array,
  pieces: readonly Piece[],
): void {
  const volume = volumeIn(region);
  for (const [chunk, bytes] of countedOf(transaction, region, tallyOf(pieces).chunks)) {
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
  const { length, loan } = known;
  const place = letGo(transaction, { chunk, volume, length, timeNs: nowNs, loan }, 'trees');
  if (place === undefined) transaction.remove(CHUNK, key);
  else transaction.write(CHUNK, key, { ...known, freed: place });
}

/**
 * One holder lets go of a chunk. If it was the last, this adds the chunk to the list of freed chunks, and returns its place
 * there.
 */
export function letGo(
  transaction: Transaction,
  freed: FreedChunkRecord,
  holder: 'trees' | 'loans',
): number | undefined {
  if (!dropHolder(transaction, freed, holder)) return undefined;
  const place = countersOf(transaction).nextFreed;
  changeCounters(transaction, { nextFreed: place + 1 });
  transaction.write(FREED_CHUNK, freedChunkKey(place), freed);
  return place;
}
