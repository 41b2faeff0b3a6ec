/** Caches the names and attributes of one volume under its read delegation. */

import {
  type Attributes,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type Operation,
  type OperationAnswer,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { OF_LOCKS } from '../write-back/steps.ts';
import type { Page } from './listing-cache.ts';
import { type Name, type WriteSet, writeSetOf } from './write-set.ts';

/** Limit on a volume's cached attributes, and on its names. The least recently used goes first. */
const KEPT_MAX = 131_072;

/** Limits by size, because with a limit on the count lru-cache allocates all its memory at once. */
const BOUND = { maxSize: KEPT_MAX, sizeCalculation: () => 1 };

/** Limit on the inodes that are remembered as lying in no-cache subtrees. */
const NO_CACHE_MAX = 4_096;

/** Replaces attributes that have changed. */
const UNKNOWN = 'unknown';

/** A query in flight. Its reply is not cached if its subject changes meanwhile. */
interface Look {
  isStale: boolean;
}

/** The changes in flight for one name or inode. */
interface Busy {
  count: number;
  /** No two changes overlapped, so the reply shows the newest state. */
  isAlone: boolean;
  /** Two changes of one name overlapped, so the inodes that it had in between are unknown. */
  isContended: boolean;
}

/** The inode under a name. `ino` is 0 if the name is absent, and undefined if it has changed. */
interface Entry {
  readonly parent: InodeNumber;
  ino: InodeNumber | 0 | undefined;
}

/**
 * The cached names and attributes of one volume. Use it only under the volume's read delegation,
 * which keeps out the changes of all other clients. This client's own changes pass through here,
 * and nothing that one touches is cached while it runs.
 */
export class MetadataCache {
  #attributes = this.#noAttributes();
  #names = this.#noNames();
  /** Directories of which every name is known, because they were created or fully listed here. */
  readonly #whole = new Set<InodeNumber>();
  /** Inodes whose last reply had `isNoCache`. They may have become cacheable since. */
  readonly #noCache = new LRUCache<InodeNumber, true>({ ...BOUND, maxSize: NO_CACHE_MAX });
  /** For each listing in flight, the inodes that changed meanwhile. */
  readonly #listings = new Set<Set<InodeNumber>>();
  readonly #busy = new Map<string, Busy>();
  readonly #looks = new Map<string, Set<Look>>();
  /** Counts the changes in flight that may touch anything. */
  #sweeping = 0;
  /** Counts changes as they begin. */
  #changes = 0;
  #era = 0;
  /**
   * Counts the creations in flight. The set has the inodes touched since the first of them began.
   */
  #creating = 0;
  readonly #changedMeanwhile = new Set<InodeNumber>();

  #noAttributes(): LRUCache<InodeNumber, Attributes | typeof UNKNOWN> {
    return new LRUCache<InodeNumber, Attributes | typeof UNKNOWN>({
      ...BOUND,
      // Otherwise `#whole` would have no limit on empty directories.
      dispose: (_attributes, ino, why) => {
        if (why === 'evict') this.#whole.delete(ino);
      },
    });
  }

  #noNames(): LRUCache<string, Entry> {
    return new LRUCache<string, Entry>({
      ...BOUND,
      dispose: ({ parent }, _key, why) => {
        if (why === 'evict') this.#whole.delete(parent);
      },
    });
  }

  /** The number of cached names or of cached attributes, whichever is larger. */
  get size(): number {
    return Math.max(this.#names.size, this.#attributes.size);
  }

  /** Grows with each {@link forget}. The volume is never rolled back within one era. */
  get era(): number {
    return this.#era;
  }

  /**
   * The cached attributes of an inode. Each change of the inode replaces this object. So other caches remember it, and
   * compare it later to see whether their own entry is still valid.
   */
  attributes(ino: InodeNumber): Attributes | undefined {
    const found = this.#isBusy(inodeKey(ino)) ? undefined : this.#attributes.get(ino);
    return found === UNKNOWN ? undefined : found;
  }

  /** Whether the last answer about an inode said that it may not be cached. */
  wasNoCache(ino: InodeNumber): boolean {
    return this.#noCache.size > 0 && this.#noCache.get(ino) === true;
  }

  /** Call with the attributes of each reply, whether or not they are cached. */
  told({ ino, isNoCache }: Attributes): void {
    if (isNoCache === true) this.#noCache.set(ino, true);
    else if (this.#noCache.size > 0) this.#noCache.delete(ino);
  }

  /** The inode under a name: 0 if it is known to be absent, undefined if it is not cached. */
  inodeAt(name: Name): InodeNumber | 0 | undefined {
    const key = nameKey(name);
    if (this.#isBusy(key)) return undefined;
    const entry = this.#names.get(key);
    if (entry === undefined) {
      // A name that is too long gets an error from the shard, not ENOENT from here.
      const isWhole = this.#whole.has(name.parent) && name.name.length <= LIMITS.nameBytesMax;
      return isWhole ? 0 : undefined;
    }
    return entry.ino;
  }

  #knows(name: Name): boolean {
    return this.#names.peek(nameKey(name))?.ino !== undefined;
  }

  #isBusy(key: string): boolean {
    return this.#sweeping > 0 || this.#busy.has(key);
  }

  /**
   * Looks up a name with `ask`, which returns undefined if it is absent. Caches it if `mayKeep`.
   */
  async lookUp(
    name: Name,
    ask: () => Promise<Attributes | undefined>,
    mayKeep: (found: Attributes | undefined) => boolean,
  ): Promise<Attributes | undefined> {
    const isQuiet = this.#quiet();
    return this.#look(nameKey(name), ask, (found) => {
      if (!mayKeep(found) || found?.isNoCache === true) return;
      this.#keepName(name, found?.ino ?? 0);
      // The inode was unknown during the query, so any change may have been to it.
      if (found !== undefined && isQuiet()) this.#keepInode(found);
    });
  }

  /** Asks for an inode's attributes. */
  async lookAt(
    ino: InodeNumber,
    ask: () => Promise<Attributes>,
    mayKeep: () => boolean,
  ): Promise<Attributes> {
    return this.#look(inodeKey(ino), ask, (found) => {
      if (mayKeep()) this.#keepInode(found);
    });
  }

  /**
   * Fetches a page of a cached directory. Caches its names and attributes, unless they or the
   * directory changed meanwhile.
   */
  async list(parent: InodeNumber, ask: () => Promise<Page>, mayKeep: () => boolean): Promise<Page> {
    const era = this.#era;
    const changed = new Set<InodeNumber>();
    const isTouched = (ino: InodeNumber): boolean =>
      changed.has(ino) || this.#isBusy(inodeKey(ino));
    this.#listings.add(changed);
    try {
      const page = await ask();
      // Each change of a name touches its directory.
      if (era !== this.#era || isTouched(parent) || !mayKeep()) return page;
      for (const { name, attributes, isDelegated } of page.entries) {
        const { ino, isNoCache } = attributes;
        if (isNoCache === true || isDelegated || isTouched(ino)) continue;
        this.#keepName({ parent, name }, ino);
        if (this.attributes(ino) === undefined) this.#keepInode(attributes);
      }
      return page;
    } finally {
      this.#listings.delete(changed);
    }
  }

  /** Records that a directory had exactly these names while its attributes were `directory`. */
  listedWhole(directory: Attributes, names: readonly string[]): void {
    const parent = directory.ino;
    if (this.attributes(parent) !== directory || directory.nlink === 0) return;
    if (names.every((name) => this.#knows({ parent, name }))) this.#whole.add(parent);
  }

  /** Returns a function that says whether no change at all has run between now and its call. */
  #quiet(): () => boolean {
    const changes = this.#changes;
    const wasQuiet = this.#busy.size === 0 && this.#sweeping === 0;
    return () => wasQuiet && changes === this.#changes;
  }

  async #look<T>(key: string, ask: () => Promise<T>, keep: (answer: T) => void): Promise<T> {
    const look: Look = { isStale: this.#isBusy(key) };
    const others = this.#looks.get(key) ?? new Set();
    this.#looks.set(key, others.add(look));
    try {
      const answer = await ask();
      if (!look.isStale) keep(answer);
      return answer;
    } finally {
      others.delete(look);
      if (others.size === 0) this.#looks.delete(key);
    }
  }

  /** Runs a change. Afterwards `mayKeep` says whether its reply may be cached. */
  async change(
    operation: Operation,
    act: () => Promise<OperationAnswer>,
    mayKeep: () => boolean,
  ): Promise<OperationAnswer> {
    // Locks change nothing that is kept here.
    if (OF_LOCKS.has(operation.op)) return await act();
    if (this.#seemsNoCache(operation)) return this.#changeNoCache(operation, act);
    this.#changes += 1;
    const writeSet = writeSetOf(operation, (name) => this.inodeAt(name));
    if (writeSet === undefined) return this.#sweep(act);
    const keys = [...writeSet.inos.map(inodeKey), ...writeSet.names.map(nameKey)];
    for (const ino of writeSet.inos) this.#begin(inodeKey(ino));
    for (const name of writeSet.names) this.#beginName(nameKey(name));
    this.#markUnknown(writeSet);
    if (operation.op === 'create') this.#creating += 1;
    if (this.#creating > 0) for (const ino of writeSet.inos) this.#changedMeanwhile.add(ino);
    let answer: OperationAnswer | undefined;
    try {
      answer = await act();
      return answer;
    } finally {
      for (const changed of this.#listings) for (const ino of writeSet.inos) changed.add(ino);
      const alone = new Set(keys.filter((key) => this.#end(key)));
      if (answer !== undefined && mayKeep()) this.#learn(operation, answer, alone);
      this.#dropUnknown(writeSet);
      if (operation.op === 'create' && --this.#creating === 0) this.#changedMeanwhile.clear();
    }
  }

  /** As {@link change}, for a change of one inode during which nothing else could happen. */
  changed(attributes: Attributes, mayKeep: boolean): void {
    const { ino } = attributes;
    const key = inodeKey(ino);
    this.#changes += 1;
    this.#begin(key);
    if (this.#creating > 0) this.#changedMeanwhile.add(ino);
    for (const changed of this.#listings) changed.add(ino);
    if (this.#end(key) && mayKeep && attributes.isNoCache !== true) this.#keepInode(attributes);
    else this.#markUnknown({ inos: [ino], names: [] });
  }

  /** Nothing is deleted: a large Map gets slower each time that the same key is deleted and set again. */
  #markUnknown({ inos, names }: WriteSet): void {
    for (const ino of inos) if (this.#attributes.has(ino)) this.#attributes.set(ino, UNKNOWN);
    for (const name of names) {
      const entry = this.#names.get(nameKey(name));
      if (entry !== undefined) entry.ino = undefined;
    }
  }

  /** Whether nothing that is kept here is expected to change. */
  #seemsNoCache(operation: Operation): boolean {
    if (this.#noCache.size === 0) return false;
    const { inos = [] } = writeSetOf(operation, (name) => this.inodeAt(name) ?? 0) ?? {};
    return inos.length > 0 && inos.every((ino) => this.wasNoCache(ino));
  }

  /**
   * Runs a change in a no-cache subtree without dropping the cache, unless the reply shows that it
   * touched more. No name there is known, so each removal could otherwise touch anything, and a
   * host that keeps changing such a directory would cache nothing.
   */
  async #changeNoCache(
    operation: Operation,
    act: () => Promise<OperationAnswer>,
  ): Promise<OperationAnswer> {
    let isAsExpected = false;
    try {
      const answer = await act();
      const { attributes, replaced, directories = [], created } = answer;
      const all = [...directories, created === true ? undefined : attributes, replaced];
      const changed = all.filter((one) => one !== undefined);
      const inos = changed.map(({ ino }) => ino);
      const names = namesAfter(operation, answer).map(([name]) => name);
      isAsExpected =
        attributes !== undefined &&
        changed.every(({ isNoCache }) => isNoCache) &&
        this.#keepsNoneOf({ inos, names });
      return answer;
    } catch (error) {
      isAsExpected = error instanceof HoldfastError && error.kind === 'refusal';
      throw error;
    } finally {
      if (!isAsExpected) this.forget();
    }
  }

  /**
   * Whether nothing in a write set is cached. Also keeps queries in flight from caching any of it.
   * A reply under this host's write delegation may still have `isNoCache` after the shard has
   * dropped it.
   */
  #keepsNoneOf({ inos, names }: WriteSet): boolean {
    for (const changed of this.#listings) for (const ino of inos) changed.add(ino);
    for (const key of [...inos.map(inodeKey), ...names.map(nameKey)])
      for (const look of this.#looks.get(key) ?? []) look.isStale = true;
    return (
      inos.every((ino) => (this.#attributes.peek(ino) ?? UNKNOWN) === UNKNOWN) &&
      !names.some((name) => this.#knows(name) || this.#whole.has(name.parent))
    );
  }

  /** Runs a change with an unknown write set. Nothing is cached while it runs. */
  async #sweep(act: () => Promise<OperationAnswer>): Promise<OperationAnswer> {
    this.#sweeping += 1;
    this.forget();
    try {
      return await act();
    } finally {
      this.#sweeping -= 1;
      this.forget();
    }
  }

  #begin(key: string): void {
    const busy = this.#busy.get(key);
    if (busy === undefined) {
      const isAlone = this.#sweeping === 0;
      this.#busy.set(key, { count: 1, isAlone, isContended: false });
    } else {
      busy.count += 1;
      busy.isAlone = false;
    }
    for (const look of this.#looks.get(key) ?? []) look.isStale = true;
  }

  #beginName(key: string): void {
    this.#begin(key);
    const busy = this.#busy.get(key);
    if (busy === undefined || busy.count === 1 || busy.isContended) return;
    busy.isContended = true;
    this.#sweeping += 1;
    this.forget();
  }

  /** Ends a change, and returns whether no other one overlapped it. */
  #end(key: string): boolean {
    const busy = this.#busy.get(key);
    if (busy === undefined) return false;
    busy.count -= 1;
    if (busy.count > 0) return false;
    this.#busy.delete(key);
    if (busy.isContended) {
      this.#sweeping -= 1;
      this.forget();
    }
    return busy.isAlone && this.#sweeping === 0;
  }

  #learn(operation: Operation, answer: OperationAnswer, alone: ReadonlySet<string>): void {
    const { attributes, replaced, directories = [] } = answer;
    for (const one of [...directories, attributes, replaced]) {
      if (one === undefined || one.isNoCache === true) continue;
      const isNew =
        operation.op === 'create' &&
        answer.created === true &&
        one === attributes &&
        alone.has(nameKey(operation)) &&
        !this.#changedMeanwhile.has(one.ino); // someone found and changed it before we were told
      if (isNew || alone.has(inodeKey(one.ino))) this.#keepInode(one);
      if (isNew && one.kind === 'directory') this.#whole.add(one.ino);
    }
    for (const [name, named] of namesAfter(operation, answer)) {
      const { isNoCache } = named ?? directories.find(({ ino }) => ino === name.parent) ?? {};
      if (isNoCache !== true && alone.has(nameKey(name))) this.#keepName(name, named?.ino ?? 0);
    }
  }

  /** A directory with a name of unknown state is no longer completely known. */
  #dropUnknown({ names }: WriteSet): void {
    for (const name of names) {
      if (!this.#knows(name)) this.#whole.delete(name.parent);
    }
  }

  #keepInode(attributes: Attributes): void {
    const { ino, kind, nlink, isNoCache } = attributes;
    if (isNoCache === true) return;
    if (kind === 'directory' && nlink === 0) this.#whole.delete(ino);
    this.#attributes.set(ino, attributes);
  }

  #keepName(name: Name, ino: InodeNumber | 0): void {
    this.#names.set(nameKey(name), { parent: name.parent, ino });
  }

  /** Drops everything, including the replies to queries in flight. */
  forget(): void {
    // Use new caches, because `clear` keeps the memory of their largest size and walks all of it.
    if (this.#attributes.size > 0) this.#attributes = this.#noAttributes();
    if (this.#names.size > 0) this.#names = this.#noNames();
    this.#whole.clear();
    if (this.#noCache.size > 0) this.#noCache.clear();
    for (const looks of this.#looks.values()) for (const look of looks) look.isStale = true;
    for (const busy of this.#busy.values()) busy.isAlone = false;
    this.#changes += 1;
    this.#era += 1;
  }
}

/** The inodes under the names of an operation after it succeeded. Undefined means absent. */
function namesAfter(
  operation: Operation,
  { attributes, replaced, whiteout }: OperationAnswer,
): readonly (readonly [Name, Attributes | undefined])[] {
  if (attributes === undefined) return [];
  switch (operation.op) {
    case 'create':
      return operation.unnamed === true ? [] : [[operation, attributes]];
    case 'link':
      return [[operation, attributes]];
    case 'unlink':
    case 'rmdir':
      return [[operation, undefined]];
    case 'rename': {
      const to = { parent: operation.newParent, name: operation.newName };
      // A rename between two names of one inode leaves both.
      const isSame = replaced?.ino === attributes.ino;
      const left = isSame || operation.flag === 'exchange' ? replaced : whiteout;
      return [
        [operation, left],
        [to, attributes],
      ];
    }
    default:
      return [];
  }
}

function inodeKey(ino: InodeNumber): string {
  return String(ino);
}

function nameKey({ parent, name }: Name): string {
  return `${parent}/${name}`;
}
