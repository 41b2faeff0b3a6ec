/** Listings of directories that may change, kept in step with the cached names and attributes of their volume. */
import { type Attributes, type InodeNumber, LIMITS, type VolumeNumber } from '@holdfast/protocol';
import { HeldEntries, type PageWanted } from './held-entries.ts';
import { ListAhead } from './list-ahead.ts';
import { ListingCache, type Page } from './listing-cache.ts';
import type { MetadataCache } from './metadata-cache.ts';
import type { Name } from './write-set.ts';

/** Where the pages of one volume come from. */
export interface ListingSource {
  readonly volume: VolumeNumber;
  /** Undefined while it may not be counted on. */
  readonly cache: () => MetadataCache | undefined;
  /** See Delegations.keep. */
  readonly keepCache: (work: Promise<unknown>, afterMs: number) => void;
  /** Whether this session holds an inode. */
  readonly isOwn: (ino: InodeNumber) => boolean;
  /** Asks the shard, through {@link MetadataCache.list}. */
  readonly ask: (wanted: PageWanted) => Promise<Page>;
}

/** Entries up to which a listing is mended. Going through more would cost more than asking for the first page, which may be all that is wanted. */
const MENDED_ENTRIES_MAX = 8_192;
/** Milliseconds that a program gets to go through a page whose holds were recalled for it. */
const USE_MS = 200;
/** Milliseconds after the lookup of a held entry in which the next one is expected. */
const NEXT_LOOKUP_MS = 50;

/** The listings of all volumes of a mount. */
export class LiveListings {
  readonly #listings = new ListingCache();
  readonly #ahead = new ListAhead();
  readonly #held = new HeldEntries();

  /** A page, from memory if possible. */
  async page(source: ListingSource, wanted: PageWanted): Promise<Page> {
    let page = this.known(source, wanted);
    if (page === undefined && wanted.after === 0) await this.#mend(source, wanted);
    page ??= this.known(source, wanted) ?? (await this.#fetch(source, wanted));
    this.#held.listed(source.volume, wanted.ino, wanted, page);
    return page;
  }

  /** A name is looked up, whether it is cached or not. */
  lookedUp(volume: VolumeNumber, name: Name): void {
    this.#held.lookedUp(volume, name);
  }

  /** A name is about to be looked up in the shard. Lists its directory first, when that will save further lookups. */
  async missed(source: ListingSource, name: Name): Promise<void> {
    const ino = name.parent;
    await this.#recallTogether(source, name);
    const directory = source.cache()?.attributes(ino);
    if (directory === undefined) return;
    await this.#ahead.missed(directory, (page) =>
      this.#fetch(source, { ...page, ino, isAhead: true }),
    );
  }

  /** Waits for the lookup that follows {@link missed}. If it was meant to be a peek and was not, the other holds are recalled together. */
  async follow(
    source: ListingSource,
    name: Name,
    lookup: Promise<Attributes | undefined>,
  ): Promise<void> {
    if (!this.#held.isLeftToPeeks(source.volume, name)) return;
    source.keepCache(lookup, NEXT_LOOKUP_MS);
    const found = await lookup;
    if (found === undefined || found.isUncached) return;
    this.#held.wasRecalled(source.volume, name);
    await this.#recallTogether(source, name);
  }

  async #recallTogether(source: ListingSource, name: Name): Promise<void> {
    const again = this.#held.missed(source.volume, name, source.isOwn);
    if (again === undefined) return;
    const fetched = this.#fetch(source, { ...again, leavesHolds: false });
    // The holders go on at once, and would recall the cache before the program has seen any of it.
    source.keepCache(fetched, USE_MS);
    await fetched;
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
   * Brings a whole listing up to date after this host's own changes. A name keeps its place until it is removed, and new ones come
   * last. So the cached names tell what is left, and only the end has to be asked for.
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
