/** Caches which names a directory has, in the order of its listing. */
import { budgeted } from '@holdfast/memory/budget';
import type {
  Attributes,
  DirectoryEntry,
  InodeNumber,
  ViewAnswers,
  VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Limit on cached entries in a mount. The least recently used directory is evicted first. */
const ENTRIES_MAX = budgeted(131_072);
/** A directory takes about as much memory as this many entries. */
const DIRECTORY_ENTRIES = 4;

/** Some entries of a directory, and whether they are its last. */
export type Page = ViewAnswers['read-directory'];

/**
 * A directory, with the identical object that is cached as its attributes (see
 * MetadataCache.attributes).
 */
export interface CachedDirectory {
  readonly volume: VolumeNumber;
  readonly attributes: Attributes;
  /** MetadataCache.era, for a directory that may change. */
  readonly era?: number;
}

/** An entry without its attributes, which may change while the directory stays the same. */
interface Entry {
  readonly name: string;
  readonly cookie: number;
  readonly ino: InodeNumber;
  /** The shard's entry, if it was under a write delegation. Its attributes are then not cached. */
  readonly delegated?: DirectoryEntry | undefined;
}

/** `count` entries after a cookie. See the view 'read-directory' for `leavesDelegations`. */
export interface EntriesWanted {
  readonly after: number;
  readonly count: number;
  readonly leavesDelegations?: boolean;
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
    { after, count, leavesDelegations }: EntriesWanted,
    attributesOf: (ino: InodeNumber) => Attributes | undefined,
  ): Page | undefined {
    const run = this.#runWith(directory, after);
    if (run === undefined) return undefined;
    const first = indexAfter(run.entries, after);
    const left = run.entries.length - first;
    if (left < count && !run.end) return undefined;
    const entries: DirectoryEntry[] = [];
    for (const { name, cookie, ino, delegated } of run.entries.slice(first, first + count)) {
      const attributes = attributesOf(ino);
      if (attributes !== undefined) entries.push({ name, cookie, attributes });
      else if (delegated !== undefined && leavesDelegations === true) entries.push(delegated);
      else return undefined;
    }
    if (run.end && left <= count) return { entries, end: true };
    return { entries, end: false, nextCookie: run.nextCookie };
  }

  /** Caches the page after a cookie. `directory` is what was cached before the query. */
  add(directory: CachedDirectory, after: number, page: Page): void {
    // The shard may decline a prefetch with an empty page. That does not mark the end.
    if (page.entries.length === 0 && !page.end) return;
    const empty: Run = { of: directory, after, entries: [], end: false, nextCookie: 0 };
    const run = this.#runWith(directory, after) ?? empty;
    const last = lastCookie(run);
    for (const entry of page.entries) {
      const { name, cookie, attributes, isDelegated } = entry;
      if (cookie > last)
        run.entries.push({ name, cookie, ino: attributes.ino, delegated: isDelegated && entry });
    }
    const nextCookie = page.nextCookie ?? lastCookie(run) + 1;
    // Store a new object, or lru-cache would not recompute its size.
    this.#runs.set(keyOf(directory), { ...run, nextCookie, end: run.end || page.end });
  }

  /** All names of a directory, when it has been listed from its start to its end. */
  allNames(directory: CachedDirectory): readonly string[] | undefined {
    const run = this.#runWith(directory, 0);
    return run?.end === true ? run.entries.map(({ name }) => name) : undefined;
  }

  /** A directory's earlier complete listing from the same era, if it has changed since. */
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

/** The index of the first entry after a cookie. Cookies grow along a listing. */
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
