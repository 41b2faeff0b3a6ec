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
/** Up to so many held entries of a page are left to peeks, which end no hold. For more, that would take too long. */
const PEEKED_MAX = 8;
/** Different names looked up in one held entry that show a walk through the tree, as by `du`. It would soon run out of peeks. */
const WALKED_NAMES = 4;

/** A page of a directory. */
export interface PageWanted extends EntriesWanted {
  readonly ino: InodeNumber;
  readonly isAhead?: boolean;
}

interface PageSeen {
  readonly wanted: PageWanted;
  readonly atMs: number;
  /** Its held entries, in the order of the listing. */
  readonly held: readonly InodeNumber[];
  /** Up to so many of them are looked up one by one. */
  singlyMax: number;
  lookups: number;
  isListedAgain: boolean;
}

/** Each lookup waits for a peek or a recall of its own. A listing with all attributes has them recalled side by side. */
export class HeldEntries {
  readonly #names = new LRUCache<string, { ino: InodeNumber; page: PageSeen }>({ max: NAMES_MAX });
  /** Directories that were listed again after only one lookup. A lookup of another held name shows that this was right, and removes them. */
  readonly #guesses = new LRUCache<string, InodeNumber>({ max: NAMES_MAX });
  /** Held entries that were left to peeks, with the names that were looked up in them since. */
  readonly #peeked = new LRUCache<string, { page: PageSeen; names: Set<string> }>({
    max: NAMES_MAX,
  });

  /** A program has got a page of a directory. */
  listed(
    volume: VolumeNumber,
    parent: InodeNumber,
    wanted: EntriesWanted,
    { entries }: Page,
  ): void {
    const held = entries.filter(({ isHeld }) => isHeld).map(({ attributes }) => attributes.ino);
    const atMs = performance.now();
    const page = {
      wanted: { ...wanted, ino: parent },
      atMs,
      held,
      singlyMax: PEEKED_MAX,
      lookups: 0,
      isListedAgain: false,
    };
    for (const { name, attributes, isHeld } of entries)
      if (isHeld) this.#names.set(keyOf(volume, { parent, name }), { ino: attributes.ino, page });
  }

  /** A name is looked up, whether it is cached or not. */
  lookedUp(volume: VolumeNumber, name: Name): void {
    if (this.#guesses.size === 0) return;
    const ino = this.#names.peek(keyOf(volume, name))?.ino;
    const directory = `${volume}/${name.parent}`;
    if (ino !== undefined && ino !== this.#guesses.peek(directory)) this.#guesses.delete(directory);
  }

  /** A name is not cached. Returns the page to list again, at most once for each listing. What `isOwn` needs no recall. */
  missed(
    volume: VolumeNumber,
    name: Name,
    isOwn: (ino: InodeNumber) => boolean,
  ): PageWanted | undefined {
    const key = keyOf(volume, name);
    const found = this.#names.get(key);
    if (found === undefined) return this.#missedBelow(volume, name);
    this.#names.delete(key);
    const { ino, page } = found;
    if (page.isListedAgain || isOwn(ino) || performance.now() - page.atMs > FOLLOWS_MS)
      return undefined;
    const ofOthers = page.held.filter((one) => !isOwn(one));
    if (ofOthers.length <= page.singlyMax) {
      if (ofOthers.length <= 1) return undefined;
      this.#names.set(key, found);
      if (this.#peeked.get(`${volume}/${ino}`)?.page !== page)
        this.#peeked.set(`${volume}/${ino}`, { page, names: new Set() });
      return undefined;
    }
    const directory = `${volume}/${name.parent}`;
    // Waiting for a second lookup is surer. But by then the first one's holder has mostly recalled this host's cache.
    const isGuessed = ofOthers[0] === ino && !this.#guesses.has(directory);
    if (isGuessed) this.#guesses.set(directory, ino);
    page.isListedAgain = isGuessed || ++page.lookups === LOOKUPS_MIN;
    return page.isListedAgain ? page.wanted : undefined;
  }

  /** After {@link missed}: whether the name is one of several that are left to peeks. */
  isLeftToPeeks(volume: VolumeNumber, name: Name): boolean {
    return this.#names.size > 0 && this.#names.has(keyOf(volume, name));
  }

  /** Such a name got no peek. So expect none for the other names of its page. */
  wasRecalled(volume: VolumeNumber, name: Name): void {
    const page = this.#names.peek(keyOf(volume, name))?.page;
    if (page !== undefined) page.singlyMax = 1;
  }

  #missedBelow(volume: VolumeNumber, { parent, name }: Name): PageWanted | undefined {
    const found = this.#peeked.get(`${volume}/${parent}`);
    if (found === undefined) return undefined;
    const { page, names } = found;
    if (page.isListedAgain || performance.now() - page.atMs > FOLLOWS_MS) return undefined;
    page.isListedAgain = names.add(name).size === WALKED_NAMES;
    return page.isListedAgain ? page.wanted : undefined;
  }
}

function keyOf(volume: VolumeNumber, { parent, name }: Name): string {
  return `${volume}/${parent}/${name}`;
}
