/** Detects programs that look up many names in one directory, and prefetches its listing. */
import { type Attributes, HoldfastError } from '@holdfast/protocol';
import type { Page } from '../cache/listing-cache.ts';

/**
 * Cache misses for each prefetched page. A page costs about as much as these, so a wasted one at
 * most doubles the cost.
 */
const MISSES_A_PAGE = 4;
const PAGE_ENTRIES = 128;
/** Limit on the prefetched entries of one directory. More would push others out of the cache. */
const ENTRIES_MAX = 65_536;

interface Progress {
  misses: number;
  entries: number;
  /** Where the next page begins. Undefined while one is in flight, or if none is to follow. */
  after: number | undefined;
}

/**
 * Counts misses by a directory's cached attributes, so each change of it restarts the count (see
 * MetadataCache.attributes).
 */
export class StatAhead {
  readonly #directories = new WeakMap<Attributes, Progress>();

  /** Records a cache miss, and sometimes lists the next page. Throws only the outages of that. */
  async missed(
    directory: Attributes,
    list: (page: { after: number; count: number }) => Promise<Page>,
  ): Promise<void> {
    const progress = this.#directories.getOrInsertComputed(directory, () => ({
      misses: 0,
      entries: 0,
      after: 0,
    }));
    const { after } = progress;
    if (after === undefined || ++progress.misses % MISSES_A_PAGE !== 0) return;
    progress.after = undefined;
    try {
      const { entries, end } = await list({ after, count: PAGE_ENTRIES });
      progress.entries += entries.length;
      if (!end && progress.entries < ENTRIES_MAX) progress.after = entries.at(-1)?.cookie;
    } catch (error) {
      // After an outage the lookup would wait just as long again. It reports other errors itself.
      if (!(error instanceof HoldfastError) || error.kind === 'outage') throw error;
    }
  }
}
