/**
 * Scans a LevelDB, and fails where that has passed over something. Its iterators skip an unreadable block or table, and go on with
 * the entries behind it and the older values below it. `level` reports that only at the end of the range: not at a limit, and
 * not to a caller that stops early.
 */
import type { Level } from 'level';

/** Entries that are fetched at first, and then. Each fetch waits for a turn of the event loop, which may be busy. */
const FIRST_ENTRIES = 256;
const LATER_ENTRIES = 2_048;
/** Bytes after which a fetch ends. */
const PAGE_BYTES = 128 * 1024;

type Page<K> = [K, Uint8Array][];

/** For `_nextv`, see "Private API For Implementors" in the README of abstract-level. */
interface LevelIterator<K> {
  readonly count: number;
  nextv(size: number): Promise<Page<K>>;
  _nextv(size: number): Promise<unknown[]>;
  close(): Promise<void>;
}

/**
 * The entries of a range as they are when this is made. They are known to be right only when {@link close} has resolved.
 * A loop over it sees to that however it ends, so do nothing that lasts within the loop.
 */
export class CheckedScan<K> {
  readonly #iterator: LevelIterator<K>;
  readonly #stop = new AbortController();
  #isStopping = false;
  #isChecked = false;

  /** `limit`: entries at most. Throws when the database is not open. */
  constructor(
    level: Level<K, Uint8Array>,
    range: { readonly gt?: K; readonly gte?: K; readonly lt: K },
    limit = Number.POSITIVE_INFINITY,
  ) {
    const options = {
      ...range,
      limit: limit < 2 ** 31 ? limit : -1,
      highWaterMarkBytes: PAGE_BYTES,
      signal: this.#stop.signal,
    };
    const iterator = level.iterator(options) as unknown as LevelIterator<K>;
    this.#iterator = iterator;
    // The native part looks for errors when it is aborted, or has fewer entries than were asked for. `nextv` allows neither.
    const fetch = iterator._nextv.bind(iterator);
    iterator._nextv = async (size) => {
      if (this.#isStopping) this.#stop.abort('closed');
      const page = await fetch(size + 1);
      const isAtLimit = iterator.count + page.length >= limit;
      if (isAtLimit) await fetch(1); // the page may have ended by its bytes
      this.#isChecked = isAtLimit || page.length === 0;
      return page;
    };
  }

  /** The next entries; none at the end. Throws what level does. */
  nextPage(): Promise<Page<K>> {
    return this.#iterator.nextv(this.#iterator.count === 0 ? FIRST_ENTRIES : LATER_ENTRIES);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<[K, Uint8Array]> {
    try {
      for (let page = await this.nextPage(); page.length > 0; page = await this.nextPage())
        yield* page;
    } finally {
      await this.close();
    }
  }

  /** Throws what level does when something was passed over. */
  async close(): Promise<void> {
    this.#isStopping = true;
    try {
      if (!this.#isChecked) await this.nextPage();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'LEVEL_ABORTED') throw error;
    } finally {
      await this.#iterator.close();
    }
  }
}
