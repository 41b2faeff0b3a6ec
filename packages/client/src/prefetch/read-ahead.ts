/** Detects sequential readers, and decides what to prefetch for them. */
import { type NodeReference, nodeKey } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Bytes prefetched for a reader that has just begun at the front, and for a long-running one. */
const AHEAD_BYTES_MIN = 512 * 1024;
const AHEAD_BYTES_MAX = 8 * 2 ** 20;
/** The part of the chunk cache for all prefetches together. Bytes just read stay as long again. */
const CACHE_PART = 1 / 4;
/** Bytes that may be prefetched for a reader however many others there are. */
const SHARE_BYTES_MIN = 128 * 1024;
/** A program that reads no further than this may only want a file's header. */
export const HEADER_BYTES = 128 * 1024;
/** After this many header-only reads in a row, only the next file's header is prefetched. */
const HEADERS_MIN = 8;
/** A long-running reader's prefetch ends at a multiple of this. */
const STEP_BYTES = 2 ** 20;
/** A reader may skip this many reads of prefetched bytes, as a database skips its cached pages. */
const SKIPPED_READS_MAX = 3;
/** Limit on files whose last reads are remembered. The least recently used goes first. */
const FILES_MAX = 1_024;
/** Limit on readers of one file. Several threads may each read a part, or several programs all. */
const READERS_MAX = 32;

/** One place at which a file was read. */
interface Reader {
  /** Where the last read ended. */
  end: number;
  /** The end of what has been prefetched. */
  ahead: number;
  /** Bytes to prefetch beyond `end`. It doubles while the reader continues. */
  span: number;
  /** This reader's offset, and the total bytes of all readers, when `span` was set. */
  since: { readonly offset: number; readonly readBytes: number };
}

/** A range of a file, in bytes. */
export interface Stretch {
  readonly from: number;
  readonly to: number;
}

/** Tracks the sequential readers of all files, and says what to prefetch. */
export class Readers {
  /** The readers of each file, most recent first. */
  readonly #files = new LRUCache<string, Reader[]>({ max: FILES_MAX });
  readonly #cacheBytes: number;
  #headersInARow = 0;
  #readBytes = 0;

  /** `cacheBytes` is the size of the cache that prefetched bytes go to. */
  constructor(cacheBytes = Number.MAX_SAFE_INTEGER) {
    this.#cacheBytes = cacheBytes;
  }

  /** Whether only the headers of the last files were read, as by `file` or a scan of photos. */
  get wantOnlyHeaders(): boolean {
    return this.#headersInARow >= HEADERS_MIN;
  }

  /** Whether a file is among the last ones that were read. */
  has(node: NodeReference): boolean {
    return this.#files.has(nodeKey(node));
  }

  /** Notes which bytes a read got, also one that met the end of its file. */
  reached(from: number, to: number): void {
    if (from <= HEADER_BYTES && to > HEADER_BYTES) this.#headersInARow = 0;
  }

  /**
   * Records a read, and returns the range to prefetch, if any. It may reach past the end of file.
   */
  read(node: NodeReference, offset: number, length: number): Stretch | undefined {
    const key = nodeKey(node);
    const end = offset + length;
    const readers = this.#files.get(key) ?? [];
    const isFirst = readers.length === 0;
    if (isFirst) this.#files.set(key, readers);
    const known = takeReader(readers, offset, length);
    const now = { offset, readBytes: this.#readBytes };
    const reader = known ?? { end, ahead: end, span: 0, since: now };
    this.#readBytes += length;
    if (readers.unshift(reader) > READERS_MAX) readers.pop();
    // A program that returns to the front may only want the header, as databases often do.
    if (known === undefined && !(isFirst && offset === 0)) return undefined;
    if (offset === 0) this.#headersInARow += 1;
    reader.end = end;
    const from = Math.max(reader.ahead, end);
    // Prefetch in large steps, so that many small reads cause only an occasional one.
    if (from - end > reader.span / 2) return undefined;
    const atFront = this.wantOnlyHeaders ? HEADER_BYTES : AHEAD_BYTES_MIN;
    // In the middle of a file, a few neighbouring pages may be all that a database wants.
    const least = offset === 0 ? atFront : Math.min(AHEAD_BYTES_MIN, length);
    const share = this.#shareOf(reader);
    reader.span = Math.min(AHEAD_BYTES_MAX, share, Math.max(least, reader.span * 2));
    reader.since = { offset: end, readBytes: this.#readBytes };
    reader.ahead = Math.max(from, aheadOf(reader, share));
    return reader.ahead > from ? { from, to: reader.ahead } : undefined;
  }

  /** A reader's prefetch limit, in proportion to its recent reads. More would be evicted unread. */
  #shareOf({ end, since }: Reader): number {
    const part = (end - since.offset) / Math.max(1, this.#readBytes - since.readBytes);
    return Math.max(SHARE_BYTES_MIN, Math.floor(part * this.#cacheBytes * CACHE_PART));
  }
}

/**
 * Where a prefetch ends. A whole MiB is best, because most large chunks end there, and the cache
 * then fetches each in one read.
 */
function aheadOf({ end, span }: Reader, share: number): number {
  const steps = (end + span) / STEP_BYTES;
  if (span > 2 * STEP_BYTES) return Math.floor(steps) * STEP_BYTES;
  // This span will stay short. Rounding down could leave nothing of it.
  if (span === share && span >= STEP_BYTES) return Math.round(steps) * STEP_BYTES;
  return end + span;
}

/** Finds the reader that this read continues, and removes it from the list. */
function takeReader(readers: Reader[], offset: number, length: number): Reader | undefined {
  const index = readers.findIndex(
    ({ end, ahead }) =>
      offset >= end && offset <= Math.min(ahead, end + SKIPPED_READS_MAX * length),
  );
  return index < 0 ? undefined : readers.splice(index, 1)[0];
}
