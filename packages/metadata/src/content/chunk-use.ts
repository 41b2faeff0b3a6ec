/** Reports how much of a tree's chunks is in use, and where. It changes nothing. */
import type { ChunkId, InodeNumber, VolumeNumber } from '@holdfast/protocol';
import {
  afterVolume,
  chunkIn,
  chunkKey,
  KIND,
  kindRange,
  parseKey,
  volumeIn,
  volumeKey,
} from '../format/keys.ts';
import { CHUNK, REGION, VOLUME } from '../format/records.ts';
import { entriesOf } from '../state/range-scans.ts';
import type { StateReader, StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { tallyOf } from './pieces.ts';
import { holdersOf } from './shared-chunks.ts';

/** A chunk, its length, and how many of its bytes files and snapshots refer to. */
export interface ChunkUse {
  readonly chunk: ChunkId;
  readonly length: number;
  /** A byte with two references counts twice; 0 if the chunk is freed. */
  readonly liveBytes: number;
  /** The part of it that counts for this tree's space: less than 1 if other trees hold it too. */
  readonly share: number;
  /** How many would have to copy their bytes to free it. Infinity while flattening has counted only some of this tree's. */
  readonly holders: number;
}

/** A region of a file, and how many bytes of each chunk it refers to. */
export interface RegionUse {
  readonly ino: InodeNumber;
  readonly region: number;
  readonly chunks: ReadonlyMap<ChunkId, number>;
  /** A snapshot sees it as it is, and would keep its chunks if it were changed. */
  readonly isPinned: boolean;
}

const AFTER_ALL = Uint8Array.of(0xff, 0xff, 0xff, 0xff);

/** The next tree of the shard that has records; after 0, the first. */
export async function treeAfter(
  state: StateSource,
  tree: VolumeNumber,
): Promise<VolumeNumber | undefined> {
  for await (const [key] of state.scan(afterVolume(tree), AFTER_ALL, 1)) return volumeIn(key);
  return undefined;
}

/** The newest generation of a tree that a snapshot or clone sees, or 0. Infinity when the tree is gone, or a rollback has left it behind. */
export function pinnedUpTo(state: StateReader, tree: VolumeNumber): number {
  const bytes = state.get(volumeKey(tree));
  const record = bytes && VOLUME.decode(bytes);
  return record?.isClosed === false ? record.newestPin : Number.POSITIVE_INFINITY;
}

/** The bytes that a tree's files take, without holes. 0 when it is gone. */
export function usedBytesOf(state: StateReader, tree: VolumeNumber): number {
  const bytes = state.get(volumeKey(tree));
  return bytes === undefined ? 0 : VOLUME.decode(bytes).usedBytes;
}

/** See {@link ChunkUse.liveBytes}. */
export function liveBytesOf(state: StateReader, tree: VolumeNumber, chunk: ChunkId): number {
  const bytes = state.get(chunkKey(tree, chunk));
  return bytes === undefined ? 0 : CHUNK.decode(bytes).liveBytes;
}

/**
 * Yields a tree's own chunks, without those that a clone inherits. Concurrent changes may or may
 * not show.
 */
export async function* chunkUses(state: StateSource, tree: VolumeNumber): AsyncGenerator<ChunkUse> {
  for await (const [key, bytes] of entriesOf(state, kindRange(tree, KIND.chunk))) {
    const { length, liveBytes, from, loan } = CHUNK.decode(bytes);
    const [transaction, chunk] = [new Transaction(state), chunkIn(key)];
    const { trees, loans } = holdersOf(transaction, { chunk, loan });
    const isPartial = from !== undefined && from === transaction.read(VOLUME, volumeKey(tree))?.baseVolume;
    // A borrowed chunk counts in its own shard, which may still show it.
    const [share, others] = loan === undefined ? [1 / trees, loans] : [0, loans + 1];
    yield { chunk, length, liveBytes, share, holders: isPartial ? Number.POSITIVE_INFINITY : trees + others };
  }
}

/**
 * Like {@link chunkUses} for regions, file by file and front to back. Includes regions that await
 * deletion.
 */
export async function* regionUses(
  state: StateSource,
  tree: VolumeNumber,
): AsyncGenerator<RegionUse> {
  const newestPin = pinnedUpTo(state, tree);
  for await (const [key, bytes] of entriesOf(state, kindRange(tree, KIND.region))) {
    const { owner, pieces, birth } = REGION.decode(bytes);
    const { ino: content, number: region } = parseKey(key);
    const ino = owner === 0 ? content : owner;
    yield { ino, region, chunks: tallyOf(pieces.all()).chunks, isPinned: birth <= newestPin };
  }
}
