/** Notices programs that read a file from front to back, and reads ahead for them. */
import { type NodeReference, nodeKey } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Bytes that are brought ahead of a reader who has just begun at the front, and of one who goes on and on. */
const AHEAD_BYTES_MIN = 512 * 1024;
const AHEAD_BYTES_MAX = 8 * 2 ** 20;
/** The part of the chunk cache that all readers together may be ahead. What they have just read stays there as long again. */
const CACHE_PART = 1 / 4;
/** Bytes that a reader may be ahead however many others there are. */
const SHARE_BYTES_MIN = 128 * 1024;
/** A program that reads no further than this may only want a file's header. */
export const HEADER_BYTES = 128 * 1024;
/** After so many headers in a row, only the header of the next file is brought ahead. */
const HEADERS_MIN = 8;
/** For a reader who goes on and on, what is brought ahead ends at a multiple of this. */
const STEP_BYTES = 2 ** 20;
/** A reader may leave out so many reads of what was brought ahead: a database skips the pages that it has. */
const SKIPPED_READS_MAX = 3;
/** Files whose last reads are remembered; the longest unused is dropped first. */
const FILES_MAX = 1_024;
/** Places of one file at which reading may go on: several threads each read a part, or several programs all of it. */
const READERS_MAX = 32;

/** One place at which a file was read. */
interface Reader {
  /** Where the last read ended. */
  end: number;
  /** Up to here all has been asked for. */
  ahead: number;
  /** Bytes to keep ahead; doubled while the reader goes on. */
  span: number;
  /** When `span` was set: where this reader was, and how many bytes all had read. */
  since: { readonly offset: number; readonly readBytes: number };
}

/** A stretch of a file, in bytes. */
export interface Stretch {
  readonly from: number;
  readonly to: number;
}

/** Recognizes who reads files from front to back, and tells what to bring into memory before it is asked for. */
export class Readers {
  /** The readers of each file, the last one first. */
  readonly #files = new LRUCache<string, Reader[]>({ max: FILES_MAX });
  readonly #cacheBytes: number;
  #headersInARow = 0;
  #readBytes = 0;

  /** `cacheBytes`: the size of the cache into which bytes are brought. */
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

  /** Notes a read; answers what is to be brought ahead now, if anything: it may reach behind the end of file. */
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
    // Who comes back to the front may only want a header, as databases do again and again.
    if (known === undefined && !(isFirst && offset === 0)) return undefined;
    if (offset === 0) this.#headersInARow += 1;
    reader.end = end;
    const from = Math.max(reader.ahead, end);
    // In large steps, so that a reader of many small pieces is looked after once in a while only.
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

  /** Bytes that a reader may be ahead, by its part in all that was read lately. More would be dropped before it gets there. */
  #shareOf({ end, since }: Reader): number {
    const part = (end - since.offset) / Math.max(1, this.#readBytes - since.readBytes);
    return Math.max(SHARE_BYTES_MIN, Math.floor(part * this.#cacheBytes * CACHE_PART));
  }
}

/** Up to where to bring bytes. Best a whole MiB, where most large chunks end: then the cache fetches each of them in one read. */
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
