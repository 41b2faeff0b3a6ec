/**
 * Notices scans: a program lists a large directory and looks up each name, as `du` does. While another host changes that
 * directory, nothing of it is cached. So the scan runs in slices, during which that host waits. See docs/decisions/0025-scans.md.
 */
import type { InodeNumber, VolumeNumber } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import type { PageWanted } from './held-entries.ts';
import { leaveToLookup } from './list-ahead.ts';
import type { Page } from './listing-cache.ts';
import { type Slice, SliceBudget } from './scan-slices.ts';
import type { Name } from './write-set.ts';

/** Listed names that a mount remembers; those of the longest unused directory are dropped first. */
const NAMES_MAX = 262_144;
/** Names that must be left to look up. Fewer are not worth a recall. */
const LEFT_MIN = 128;
/** Different names that go to the shard before a slice begins, and milliseconds between two of them at most. */
const MISSES_MIN = 8;
const MISS_GAP_MS = 500;
/** Volumes whose budgets are remembered. */
const VOLUMES_MAX = 256;

/** What a scan in one volume works with. */
export interface ScanSource {
  readonly volume: VolumeNumber;
  /** Undefined: it is not known. False: the shard has said that it must not be. */
  readonly isCached: (directory: InodeNumber) => boolean | undefined;
  /** See Delegations.returnedAtMs. */
  readonly returnedAtMs: () => number;
  /** Gets the delegation, keeps it until `ended`, and looks at the directory. */
  readonly cacheUntil: (directory: InodeNumber, ended: Promise<void>) => Promise<void>;
  /** Lists a page into the cache. */
  readonly fetch: (wanted: PageWanted) => Promise<unknown>;
}

interface PageListed {
  readonly after: number;
  readonly names: readonly string[];
  fetchedIn?: Slice;
}

interface Scan {
  readonly pages: PageListed[];
  names: number;
  lookups: number;
  readonly missed: Set<string>;
  missedAtMs: number;
  slice?: Slice;
}

/** The scans of all volumes of a mount. Nothing that is promised rests on it. */
export class Scans {
  readonly #scans = new LRUCache<string, Scan>({
    maxSize: NAMES_MAX,
    sizeCalculation: ({ names }) => names,
  });
  readonly #budgets = new LRUCache<VolumeNumber, SliceBudget>({ max: VOLUMES_MAX });

  /** A program has got a page of a directory. */
  listed(volume: VolumeNumber, { ino, after }: PageWanted, { entries }: Page): void {
    const key = keyOf(volume, ino);
    const before = after === 0 ? undefined : this.#scans.get(key);
    // Deleted first, or its size would not be counted again.
    this.#scans.delete(key);
    if (before === undefined && entries.length < LEFT_MIN) return;
    const scan = before ?? { pages: [], names: 0, lookups: 0, missed: new Set(), missedAtMs: 0 };
    if (entries.length > 0) scan.pages.push({ after, names: entries.map(({ name }) => name) });
    scan.names += entries.length;
    scan.slice?.used();
    this.#scans.set(key, scan);
  }

  /** A name is looked up, whether it is cached or not. */
  lookedUp(volume: VolumeNumber, { parent }: Name): void {
    const scan = this.#of(volume, parent);
    if (scan === undefined) return;
    scan.lookups += 1;
    scan.slice?.used();
  }

  /** This host changes a name, as `rm -r` does. That ends the scan there: two hosts that change one directory are faster without caches. */
  changed(volume: VolumeNumber, directory: InodeNumber): void {
    const scan = this.#of(volume, directory);
    scan?.slice?.end();
    if (scan !== undefined) this.#scans.delete(keyOf(volume, directory));
  }

  /** A name is not cached. True: its page has been listed for it. Throws only outages. */
  async missed(source: ScanSource, { parent: ino, name }: Name): Promise<boolean> {
    const scan = this.#of(source.volume, ino);
    if (scan === undefined) return false;
    const running = scan.slice?.isOver === false ? scan.slice : undefined;
    if (running === undefined && !this.#isSliceDue(source, scan, { parent: ino, name }))
      return false;
    const page = scan.pages.find(({ names }) => names.includes(name));
    if (page === undefined) {
      scan.missed.clear();
      return false;
    }
    const slice = running ?? this.#budgetOf(source.volume).begin();
    if (page.fetchedIn === slice) return false;
    scan.slice = slice;
    page.fetchedIn = slice;
    try {
      if (running === undefined) await slice.during(source.cacheUntil(ino, slice.ended));
      if (source.isCached(ino) === true) {
        const { after, names } = page;
        await slice.during(source.fetch({ ino, after, count: names.length, leavesHolds: true }));
        return true;
      }
    } catch (error) {
      leaveToLookup(error);
    }
    if (running === undefined) slice.end();
    return false;
  }

  /** Counts a miss outside of a slice. */
  #isSliceDue(source: ScanSource, scan: Scan, { parent, name }: Name): boolean {
    const nowMs = performance.now();
    if (nowMs - scan.missedAtMs > MISS_GAP_MS) scan.missed.clear();
    scan.missedAtMs = nowMs;
    if (scan.missed.size < MISSES_MIN) scan.missed.add(name);
    if (scan.missed.size < MISSES_MIN || scan.names - scan.lookups < LEFT_MIN) return false;
    if (source.isCached(parent) !== undefined) return false;
    return this.#budgetOf(source.volume).isReady(source.returnedAtMs());
  }

  #of(volume: VolumeNumber, directory: InodeNumber): Scan | undefined {
    return this.#scans.size === 0 ? undefined : this.#scans.get(keyOf(volume, directory));
  }

  #budgetOf(volume: VolumeNumber): SliceBudget {
    const budget = this.#budgets.get(volume) ?? new SliceBudget();
    this.#budgets.set(volume, budget);
    return budget;
  }
}

function keyOf(volume: VolumeNumber, directory: InodeNumber): string {
  return `${volume}/${directory}`;
}
