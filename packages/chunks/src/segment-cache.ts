/** Keeps pieces of chunks in memory. */

import { cachedBytesDropped } from '@holdfast/memory/v8-garbage-collection';
import { type ChunkId, HoldfastError, LIMITS } from '@holdfast/protocol';
import { RECEIVED_BODIES } from '@holdfast/wire';
import { LRUCache } from 'lru-cache';
import type { Range } from './copy-on-this-host.ts';

/** Bytes that are read and kept together: several checksum blocks, and little beside a 4 KiB read. */
const SHORT_BYTES = 256 * 1024;
/** The same for who wants most of them: each read has its price, however long it is. */
const LONG_BYTES = 2 ** 20;
/** The same for small reads that are scattered over more than the cache can keep. A checksum covers this much. */
const BLOCK_BYTES = LIMITS.checksumBlockBytes;
/** Bytes that may be on their way because a reader will probably want them. */
const AHEAD_BYTES_MAX = 32 * 2 ** 20;
/** Segments that are kept, however short they are. */
const SEGMENTS_MAX = 32_768;
/** Dropped blocks whose memory is kept for the next reads. */
const SPARE_BLOCKS_MAX = 32;

const spareBlocks: Buffer[] = [];

/** Memory for a {@link ChunkOrigin} to read into: that of a dropped segment, where there is one. */
export function memoryForSegment(bytes: number): Buffer {
  return (bytes === BLOCK_BYTES ? spareBlocks.pop() : undefined) ?? RECEIVED_BODIES.take(bytes);
}

/** Reads bytes of a chunk from where it is stored. Their memory then belongs to the caller alone. */
export interface ChunkOrigin {
  read(chunk: ChunkId, offset: number, length: number, signal?: AbortSignal): Promise<Uint8Array>;
  /** The same, faster, for who knows the length of the whole chunk. */
  readOf?(range: Range, chunkLength: number): Promise<Uint8Array>;
  /** The bytes as a part of `memory`, if they can be had without waiting. */
  readNow?(range: Range, memory: Uint8Array): Uint8Array | undefined;
}

/** Bytes of a chunk that are wanted: from `at` up to `end`. */
interface Wanted {
  readonly chunk: ChunkId;
  readonly chunkLength: number;
  readonly end: number;
  at: number;
}

/** Bytes that are here, or on their way. */
interface Segment {
  readonly key: string;
  readonly offset: number;
  readonly length: number;
  /** Of its memory. */
  readonly bytes: number;
  readonly arrival: Promise<Uint8Array>;
  /** Readers who may still look at the bytes. One who does not say when it is done counts for ever. */
  readers: number;
}

/**
 * Keeps what was read of chunks in memory, a bounded number of bytes, the longest unused dropped
 * first. Chunks never change, so what is kept is right for ever, whoever writes where.
 */
export class SegmentCache {
  readonly #origin: ChunkOrigin;
  readonly #bytesMax: number;
  readonly #isScattered: boolean;
  /** Not a Map: that gets slower each time that the same key is deleted and set again. */
  readonly #segments = new LRUCache<string, Segment>({ max: SEGMENTS_MAX });
  /** The last chunks of which only a block was fetched. When reads come back to one so soon, they probably fit in the cache. */
  readonly #missed: LRUCache<ChunkId, true>;
  #bytes = 0;
  #aheadBytes = 0;

  /** `isScattered`: small reads are known to lie far apart, so that each gets only its block. */
  constructor(origin: ChunkOrigin, bytesMax: number, { isScattered = false } = {}) {
    this.#isScattered = isScattered;
    this.#origin = origin;
    this.#bytesMax = bytesMax;
    this.#missed = new LRUCache({ max: Math.max(1, Math.floor(bytesMax / 2 / LONG_BYTES)) });
  }

  /** Bytes kept at present. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Bytes [offset, offset + length) of a chunk of `chunkLength`, in pieces one behind the other. They are what is kept
   * itself: do not change them. They stay as they are until `done` resolves, and without it for ever.
   */
  async read(
    chunk: ChunkId,
    chunkLength: number,
    offset: number,
    length: number,
    done?: Promise<void>,
  ): Promise<readonly Uint8Array[]> {
    const end = Math.min(offset + length, chunkLength);
    const bytes = done && this.#readNow({ chunk, offset, length: end - offset }, done);
    if (bytes !== undefined) return [bytes];
    const segments: Segment[] = [];
    for (const wanted = { chunk, chunkLength, at: offset, end }; wanted.at < end;) {
      const segment = this.#known(wanted) ?? this.#fetch(wanted);
      segment.readers += 1;
      segments.push(segment);
      wanted.at = segment.offset + segment.length;
    }
    void done?.then(() => {
      for (const segment of segments) segment.readers -= 1;
    });
    const pieces: Uint8Array[] = [];
    let at = offset;
    for (const segment of segments) {
      try {
        pieces.push((await segment.arrival).subarray(at - segment.offset, end - segment.offset));
      } catch (error) {
        // A segment is longer than what is wanted, and its lost bytes may belong to another file.
        const wantedBytes = Math.min(end, segment.offset + segment.length) - at;
        const isDamage = error instanceof HoldfastError && error.kind === 'damage';
        if (!isDamage || wantedBytes === segment.length) throw error;
        pieces.push(await this.#origin.read(chunk, at, wantedBytes));
      }
      at = segment.offset + segment.length;
    }
    return pieces;
  }

  /** A small read that the origin can answer at once. Its bytes are not kept, since that is nearly as cheap as a hit. */
  #readNow(range: Range, done: Promise<void>): Uint8Array | undefined {
    const { chunk, offset, length } = range;
    const isSmall = length > 0 && length < BLOCK_BYTES;
    if (!isSmall || this.#known({ chunk, at: offset }) !== undefined) return undefined;
    const memory = memoryForSegment(BLOCK_BYTES);
    const bytes = this.#origin.readNow?.(range, memory);
    if (bytes === undefined) reuse(memory);
    else void done.then(() => reuse(memory));
    return bytes;
  }

  /** Drops all that is kept. */
  empty(): void {
    for (let one = this.#segments.pop(); one !== undefined; one = this.#segments.pop())
      this.#bytes -= one.bytes;
  }

  /** Has bytes brought here that will probably be read soon; nobody is told of a failure. */
  ahead(chunk: ChunkId, chunkLength: number, offset: number, length: number): void {
    const end = Math.min(offset + length, chunkLength);
    for (const wanted = { chunk, chunkLength, at: offset, end }; wanted.at < end;) {
      const segment = this.#known(wanted) ?? this.#fetchAhead(wanted);
      if (segment === undefined) return;
      wanted.at = segment.offset + segment.length;
    }
  }

  /** The segment that has the first wanted byte. It counts as used. */
  #known({ chunk, at }: Pick<Wanted, 'chunk' | 'at'>): Segment | undefined {
    const known =
      this.#segments.get(keyOf(chunk, at, LONG_BYTES)) ??
      this.#segments.get(keyOf(chunk, at, SHORT_BYTES)) ??
      this.#segments.get(keyOf(chunk, at, BLOCK_BYTES));
    if (known === undefined) return undefined;
    // Its reader had learned the chunk's length while the chunk still grew.
    if (at >= known.offset + known.length) {
      this.#drop(known);
      return this.#known({ chunk, at });
    }
    return known;
  }

  /** Undefined: enough is on its way. */
  #fetchAhead(wanted: Wanted): Segment | undefined {
    if (this.#aheadBytes >= AHEAD_BYTES_MAX) return undefined;
    const segment = this.#fetch(wanted);
    const bytes = Math.max(segment.bytes, SHORT_BYTES);
    this.#aheadBytes += bytes;
    const arrived = (): void => {
      this.#aheadBytes -= bytes;
    };
    segment.arrival.then(arrived, arrived);
    return segment;
  }

  /** Bytes of the segment to fetch for the first wanted byte. Remembers the chunk when that is a block. */
  #chooseSize({ chunk, at, end }: Wanted): number {
    const longEnd = startOf(at, LONG_BYTES) + LONG_BYTES;
    if (Math.min(end, longEnd) - at > LONG_BYTES / 2) return LONG_BYTES;
    if (end - at > BLOCK_BYTES) return SHORT_BYTES;
    if (this.#isScattered) return BLOCK_BYTES;
    const isFull = this.#bytes + LONG_BYTES > this.#bytesMax;
    if (!isFull || this.#missed.has(chunk)) return SHORT_BYTES;
    this.#missed.set(chunk, true);
    return BLOCK_BYTES;
  }

  #fetch(wanted: Wanted): Segment {
    const { chunk, chunkLength, at } = wanted;
    const size = this.#chooseSize(wanted);
    const offset = startOf(at, size);
    const length = Math.min(size, chunkLength - offset);
    // Shared by all that wait for it, so that one of them giving up must not fail the others.
    const arrival =
      this.#origin.readOf?.({ chunk, offset, length }, chunkLength) ??
      this.#origin.read(chunk, offset, length);
    const bytes = size === LONG_BYTES ? size : length;
    const segment = { key: keyOf(chunk, at, size), offset, length, bytes, arrival, readers: 0 };
    this.#makeSpace(bytes);
    this.#segments.set(segment.key, segment);
    this.#bytes += bytes;
    arrival.catch(() => {
      if (this.#segments.peek(segment.key) === segment) this.#drop(segment);
    });
    return segment;
  }

  /** For one more segment. */
  #makeSpace(bytes: number): void {
    while (this.#bytes + bytes > this.#bytesMax || this.#segments.size >= SEGMENTS_MAX) {
      const oldest = this.#segments.pop();
      if (oldest === undefined) return;
      this.#drop(oldest);
    }
  }

  /** The next read gets its memory if it can: new memory costs more than reading into it and checking it. */
  #drop({ key, bytes, readers, arrival }: Segment): void {
    this.#segments.delete(key);
    this.#bytes -= bytes;
    const isReused = readers === 0 && (bytes === LONG_BYTES || bytes === BLOCK_BYTES);
    if (isReused) arrival.then(reuse, () => {});
    else cachedBytesDropped(bytes);
  }
}

function reuse(memory: Uint8Array): void {
  const { buffer, byteOffset, length } = memory;
  if (length !== BLOCK_BYTES) RECEIVED_BODIES.release(memory);
  else if (spareBlocks.length >= SPARE_BLOCKS_MAX) cachedBytesDropped(length);
  else spareBlocks.push(Buffer.from(buffer, byteOffset, length));
}

/** Where the segment of a size begins in which an offset lies. */
function startOf(offset: number, size: number): number {
  return offset - (offset % size);
}

function keyOf(chunk: ChunkId, offset: number, size: number): string {
  return `${chunk}/${size / BLOCK_BYTES}/${Math.floor(offset / size)}`;
}
