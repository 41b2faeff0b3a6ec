/** Listings of directories that may change, kept in step with the cached names and attributes of their volume. */
import { type InodeNumber, LIMITS, type VolumeNumber } from '@holdfast/protocol';
import { StatAhead } from '../prefetch/stat-ahead.ts';
import { type EntriesWanted, ListingCache, type Page } from './listing-cache.ts';
import type { MetadataCache } from './metadata-cache.ts';
import type { Name } from './write-set.ts';

/** A page of a directory. */
interface PageWanted extends EntriesWanted {
  readonly ino: InodeNumber;
  readonly isAhead?: boolean;
}

/** Where the pages of one volume come from. */
export interface ListingSource {
  readonly volume: VolumeNumber;
  /** Returns undefined while the cache may not be relied on. */
  readonly cache: () => MetadataCache | undefined;
  /** Asks the shard, through {@link MetadataCache.list}. */
  readonly ask: (wanted: PageWanted) => Promise<Page>;
}

/**
 * Limit on the entries of a listing that is updated in place. Going through more would cost more
 * than fetching the first page, which may be all that is wanted.
 */
const MENDED_ENTRIES_MAX = 8_192;

/** The listings of all volumes of a mount. */
export class LiveListings {
  readonly #listings = new ListingCache();
  readonly #ahead = new StatAhead();

  /** A page, from memory if possible. */
  async page(source: ListingSource, wanted: PageWanted): Promise<Page> {
    const known = this.known(source, wanted);
    if (known !== undefined) return known;
    if (wanted.after === 0) await this.#mend(source, wanted);
    return this.known(source, wanted) ?? this.#fetch(source, wanted);
  }

  /** Call before looking up a name in the shard. Prefetches its directory if that saves lookups. */
  async missed(source: ListingSource, name: Name): Promise<void> {
    const ino = name.parent;
    const directory = source.cache()?.attributes(ino);
    if (directory === undefined) return;
    await this.#ahead.missed(directory, (page) =>
      this.#fetch(source, { ...page, ino, isAhead: true }),
    );
  }

  /** A page, only from memory. */
  known(source: ListingSource, wanted: PageWanted): Page | undefined {
    const cache = source.cache();
    const attributes = cache?.attributes(wanted.ino);
    if (cache === undefined || attributes === undefined) return undefined;
    return this.#listings.page({ volume: source.volume, attributes }, wanted, (ino) =>
      cache.attributes(ino),
    );
  }

  /** Asks for a page, and keeps it unless the directory has changed meanwhile. */
  async #fetch(source: ListingSource, wanted: PageWanted): Promise<Page> {
    const attributes = source.cache()?.attributes(wanted.ino);
    const page = await source.ask(wanted);
    const cache = source.cache();
    if (attributes === undefined || cache?.attributes(wanted.ino) !== attributes) return page;
    const directory = { volume: source.volume, attributes, era: cache.era };
    this.#listings.add(directory, wanted.after, page);
    const names = page.end ? this.#listings.allNames(directory) : undefined;
    if (names !== undefined) cache.listedWhole(attributes, names);
    return page;
  }

  /**
   * Updates a complete listing after this host's own changes. A name keeps its position until it is
   * removed, and new ones come last. So the cached names show what is left, and only the tail has
   * to be fetched.
   */
  async #mend(source: ListingSource, wanted: PageWanted): Promise<void> {
    const parent = wanted.ino;
    const cache = source.cache();
    const attributes = cache?.attributes(parent);
    if (cache === undefined || attributes === undefined) return;
    const directory = { volume: source.volume, attributes, era: cache.era };
    const before = this.#listings.outdated(directory);
    if (before === undefined || before.length > MENDED_ENTRIES_MAX) return;
    const left = [];
    for (const { name, cookie } of before) {
      const ino = cache.inodeAt({ parent, name });
      if (ino === undefined) return;
      if (ino !== 0) left.push({ name, cookie, ino });
    }
    const after = before.at(-1)?.cookie ?? 0;
    const tail = await source.ask({ ...wanted, after, count: LIMITS.directoryEntriesMax });
    if (!tail.end || source.cache()?.attributes(parent) !== attributes) return;
    const madeAgain = new Set(tail.entries.map(({ name }) => name));
    this.#listings.setWhole(directory, [
      ...left.filter(({ name }) => !madeAgain.has(name)),
      ...tail.entries.map(({ name, cookie, attributes: { ino } }) => ({ name, cookie, ino })),
    ]);
  }
}
