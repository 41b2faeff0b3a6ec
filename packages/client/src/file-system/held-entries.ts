/** Notices programs that list a directory and then look at its held entries, as `ls -l` does. */
import type { InodeNumber, VolumeNumber } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import type { EntriesWanted, Page } from './listing-cache.ts';
import type { Name } from './write-set.ts';

/** Names that are remembered; the one that was listed longest ago is dropped first. */
const NAMES_MAX = 1_024;
/** Milliseconds after a listing in which a lookup is taken to follow from it. */
const FOLLOWS_MS = 5_000;
/** Lookups in one page after which the others are expected too. */
const LOOKUPS_MIN = 2;

interface PageSeen {
  readonly wanted: EntriesWanted;
  readonly atMs: number;
  lookups: number;
}

/** Each lookup waits for a recall of its own. A listing with all attributes has them recalled side by side. */
export class HeldEntries {
  readonly #names = new LRUCache<string, { ino: InodeNumber; page: PageSeen }>({ max: NAMES_MAX });

  /** A program has got a page of a directory. */
  listed(
    volume: VolumeNumber,
    parent: InodeNumber,
    wanted: EntriesWanted,
    { entries }: Page,
  ): void {
    const page = { wanted, atMs: performance.now(), lookups: 0 };
    for (const { name, attributes, isHeld } of entries)
      if (isHeld) this.#names.set(keyOf(volume, { parent, name }), { ino: attributes.ino, page });
  }

  /** A name is not cached. Returns the page to list again, at most once for each listing. What `isOwn` needs no recall. */
  missed(
    volume: VolumeNumber,
    name: Name,
    isOwn: (ino: InodeNumber) => boolean,
  ): EntriesWanted | undefined {
    const key = keyOf(volume, name);
    const found = this.#names.get(key);
    if (found === undefined) return undefined;
    this.#names.delete(key);
    const { ino, page } = found;
    if (isOwn(ino) || performance.now() - page.atMs > FOLLOWS_MS) return undefined;
    return ++page.lookups === LOOKUPS_MIN ? page.wanted : undefined;
  }
}

function keyOf(volume: VolumeNumber, { parent, name }: Name): string {
  return `${volume}/${parent}/${name}`;
}
