/**
 * Scans a LevelDB without passing over what cannot be read. Its own iterators skip an unreadable block or table, and go on with
 * the entries behind it and the older values below it. `level` reports that only at the end of the range, and never at a limit.
 */
import type { Level } from 'level';

/** The first page is small: most callers want little. */
const FIRST_PAGE = { entries: 256, bytes: 64 * 1024 };
const PAGE_MAX = { entries: 2_048, bytes: 1024 * 1024 };
/** Bytes that a later page has if its entries are like the last ones. Each page waits for a turn of the event loop. */
const PAGE_BYTES = 256 * 1024;
const ANY_BYTES = 2 ** 32 - 1;

type Start<K> = { readonly gt: K } | { readonly gte: K };
type Page<K> = [K, Uint8Array][];
type Snapshot = ReturnType<Level['snapshot']>;

/** A generator that is never started closes nothing. While a snapshot is open, LevelDB keeps every value that is written. */
const forgotten = new FinalizationRegistry<Snapshot>((snapshot) => void snapshot.close());

/**
 * The entries of a range as they are when this is made, page by page. Each page has an iterator of its own, which is read to
 * its end. Close it when done; a loop over it does that.
 */
export class CheckedScan<K extends string | Uint8Array> {
  readonly #level: Level<K, Uint8Array>;
  readonly #snapshot: Snapshot;
  readonly #end: K;
  #start: Start<K>;
  #left: number;
  #size = FIRST_PAGE;

  /** `limit`: entries at most. Throws when the database is not open. */
  constructor(
    level: Level<K, Uint8Array>,
    range: Start<K> & { readonly lt: K },
    limit = Number.POSITIVE_INFINITY,
  ) {
    this.#level = level;
    this.#snapshot = level.snapshot();
    forgotten.register(this, this.#snapshot, this);
    this.#start = range;
    this.#end = range.lt;
    this.#left = limit;
  }

  /** The next entries, with none missing; empty at the end. Throws what level does. */
  async nextPage(): Promise<Page<K>> {
    if (this.#left <= 0) return [];
    let entries = Math.min(this.#left, this.#size.entries);
    let page = await this.#read(entries, this.#size.bytes);
    const bytes = page.reduce(
      (sum, [key, value]) => sum + Buffer.byteLength(key) + value.length,
      0,
    );
    if (bytes > this.#size.bytes) {
      // It has stopped before its end, so it only tells how many entries fit.
      entries = page.length;
      page = await this.#read(entries, ANY_BYTES);
    }
    const last = page[entries - 1];
    if (last === undefined) this.#left = 0;
    else {
      this.#left -= entries;
      this.#start = { gt: last[0] };
      const fitting = Math.ceil((entries * PAGE_BYTES) / bytes);
      this.#size = { ...PAGE_MAX, entries: Math.min(PAGE_MAX.entries, fitting) };
    }
    return page;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<[K, Uint8Array]> {
    try {
      for (let page = await this.nextPage(); page.length > 0; page = await this.nextPage())
        yield* page;
    } finally {
      await this.close();
    }
  }

  close(): Promise<void> {
    forgotten.unregister(this);
    return this.#snapshot.close();
  }

  async #read(limit: number, highWaterMarkBytes: number): Promise<Page<K>> {
    const range = { ...this.#start, lt: this.#end, snapshot: this.#snapshot };
    const options = { ...range, limit, highWaterMarkBytes };
    const iterator = this.#level.iterator(options);
    askBeyondLimit(iterator);
    try {
      return await iterator.nextv(limit);
    } finally {
      await iterator.close();
    }
  }
}

/**
 * The native part of `level` looks for errors only when it has fewer entries than were asked for, and `nextv` never asks for
 * more than the limit. `_nextv` lies between the two: see "Private API for implementors" in the README of abstract-level.
 */
function askBeyondLimit(iterator: object): void {
  const inner = iterator as { _nextv(size: number): Promise<unknown> };
  const fetch = inner._nextv.bind(inner);
  inner._nextv = (size) => fetch(size + 1);
}
