/** Notices programs that look up name after name in one directory, and lists it for them. */
import { type Attributes, HoldfastError } from '@holdfast/protocol';
import type { Page } from '../cache/listing-cache.ts';

/** Lookups that go to the shard for each page. A page costs about as much as these, so one in vain at most doubles the cost. */
const MISSES_A_PAGE = 4;
const PAGE_ENTRIES = 128;
/** Entries of one directory that are listed ahead of lookups; more would push others out of the cache. */
const ENTRIES_MAX = 65_536;

interface Progress {
  misses: number;
  entries: number;
  /** Where the next page begins. Undefined: one is on its way, or none is to follow. */
  after: number | undefined;
}

/** Counts by a directory's cached attributes, so each change of it starts the count again (see MetadataCache.attributes). */
export class StatAhead {
  readonly #directories = new WeakMap<Attributes, Progress>();

  /** A name of a directory is not cached. Now and then this has the next page listed. Throws only the outages of that. */
  async missed(
    directory: Attributes,
    list: (page: { after: number; count: number }) => Promise<Page>,
  ): Promise<void> {
    const progress = this.#directories.get(directory) ?? { misses: 0, entries: 0, after: 0 };
    this.#directories.set(directory, progress);
    const { after } = progress;
    if (after === undefined || ++progress.misses % MISSES_A_PAGE !== 0) return;
    progress.after = undefined;
    try {
      const { entries, end } = await list({ after, count: PAGE_ENTRIES });
      progress.entries += entries.length;
      if (!end && progress.entries < ENTRIES_MAX) progress.after = entries.at(-1)?.cookie;
    } catch (error) {
      // After an outage the lookup would wait just as long again. It finds all other errors by itself.
      if (!(error instanceof HoldfastError) || error.kind === 'outage') throw error;
    }
  }
}
