/** Caches which names a directory has, in the order of its listing. */
import type {
  Attributes,
  DirectoryEntry,
  InodeNumber,
  ViewAnswers,
  VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Entries of listings that a mount keeps; those of the longest unused directory are dropped first. */
const ENTRIES_MAX = 131_072;
/** A directory takes about as much memory as so many of its entries. */
const DIRECTORY_ENTRIES = 4;

/** Some entries of a directory, and whether they are its last. */
export type Page = ViewAnswers['read-directory'];

/** A directory, with the very object that is cached as its attributes (see MetadataCache.attributes). */
export interface CachedDirectory {
  readonly volume: VolumeNumber;
  readonly attributes: Attributes;
  /** MetadataCache.era, of a directory that may change. */
  readonly era?: number;
}

/** Without attributes: those change while the directory stays the same. */
interface Entry {
  readonly name: string;
  readonly cookie: number;
  readonly ino: InodeNumber;
  /** The entry as the shard told it, if it was held: its attributes are not cached then. */
  readonly held?: DirectoryEntry | undefined;
}

/** `count` entries after a cookie. See the view 'read-directory' for `leavesHolds`. */
export interface EntriesWanted {
  readonly after: number;
  readonly count: number;
  readonly leavesHolds?: boolean;
}

/** Entries that follow the cookie `after`, without a gap. */
interface Run {
  readonly of: CachedDirectory;
  readonly after: number;
  readonly entries: Entry[];
  readonly end: boolean;
  /** See ListedPage; all pages of a run agree on it. */
  readonly nextCookie: number;
}

/** Joins the pages of a listing, and answers any page within them until the directory changes. */
export class ListingCache {
  readonly #runs = new LRUCache<string, Run>({
    maxSize: ENTRIES_MAX,
    sizeCalculation: ({ entries }) => DIRECTORY_ENTRIES + entries.length,
  });

  /** `count` entries after a cookie, fewer only at the end. Undefined when one of them, or its attributes, is not cached. */
  page(
    directory: CachedDirectory,
    { after, count, leavesHolds }: EntriesWanted,
    attributesOf: (ino: InodeNumber) => Attributes | undefined,
  ): Page | undefined {
    const run = this.#runWith(directory, after);
    if (run === undefined) return undefined;
    const first = indexAfter(run.entries, after);
    const left = run.entries.length - first;
    if (left < count && !run.end) return undefined;
    const entries: DirectoryEntry[] = [];
    for (const { name, cookie, ino, held } of run.entries.slice(first, first + count)) {
      const attributes = attributesOf(ino);
      if (attributes !== undefined) entries.push({ name, cookie, attributes });
      else if (held !== undefined && leavesHolds === true) entries.push(held);
      else return undefined;
    }
    if (run.end && left <= count) return { entries, end: true };
    return { entries, end: false, nextCookie: run.nextCookie };
  }

  /** Keeps the page after a cookie. `directory` is what was cached before it was asked for. */
  add(directory: CachedDirectory, after: number, page: Page): void {
    // A page that was asked for ahead may be turned down like this. It does not tell where the listing ends.
    if (page.entries.length === 0 && !page.end) return;
    const empty: Run = { of: directory, after, entries: [], end: false, nextCookie: 0 };
    const run = this.#runWith(directory, after) ?? empty;
    const last = lastCookie(run);
    for (const entry of page.entries) {
      const { name, cookie, attributes, isHeld } = entry;
      if (cookie > last)
        run.entries.push({ name, cookie, ino: attributes.ino, held: isHeld && entry });
    }
    const nextCookie = page.nextCookie ?? lastCookie(run) + 1;
    // A new object, or its size would not be counted again.
    this.#runs.set(keyOf(directory), { ...run, nextCookie, end: run.end || page.end });
  }

  /** All names of a directory, when it has been listed from its start to its end. */
  allNames(directory: CachedDirectory): readonly string[] | undefined {
    const run = this.#runWith(directory, 0);
    return run?.end === true ? run.entries.map(({ name }) => name) : undefined;
  }

  /** The whole listing that a directory had earlier in the same era, if it has changed since. */
  outdated(directory: CachedDirectory): readonly Entry[] | undefined {
    const run = this.#runs.get(keyOf(directory));
    if (run === undefined || run.after !== 0 || !run.end) return undefined;
    return run.of.era === directory.era && run.of.attributes !== directory.attributes
      ? run.entries
      : undefined;
  }

  /** Keeps all entries of a directory. */
  setWhole(directory: CachedDirectory, entries: Entry[]): void {
    const nextCookie = (entries.at(-1)?.cookie ?? 0) + 1;
    this.#runs.set(keyOf(directory), { of: directory, after: 0, entries, end: true, nextCookie });
  }

  #runWith(directory: CachedDirectory, cookie: number): Run | undefined {
    const run = this.#runs.get(keyOf(directory));
    if (run?.of.attributes !== directory.attributes || cookie < run.after) return undefined;
    return run.end || cookie <= lastCookie(run) ? run : undefined;
  }
}

function lastCookie({ entries, after }: Run): number {
  return entries.at(-1)?.cookie ?? after;
}

/** Cookies grow along a listing. */
function indexAfter(entries: readonly Entry[], cookie: number): number {
  let [low, high] = [0, entries.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((entries[middle] as Entry).cookie <= cookie) low = middle + 1;
    else high = middle;
  }
  return low;
}

function keyOf({ volume, attributes }: CachedDirectory): string {
  return `${volume}/${attributes.ino}`;
}
