/** Remembers who may hold locks, so that a close releases the right ones. */
import { HoldfastError, isRegionName, type NodeReference } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { LineJournal } from '../restart/line-journal.ts';

/** Regions of Berkeley DB that are remembered. */
const REGIONS_MAX = 10_000;

/**
 * Tracks which owners may hold fcntl(2) locks, and through which handles they took them. Two kinds of owner look the same here.
 * A process loses its locks on a file when it closes any descriptor of it (FLUSH names the process). An open file (F_OFD_SETLK)
 * loses them at its last close (RELEASE names no owner). Almost no close has a lock to release, and only those that do are
 * worth a command to the cluster. The state is journalled, because locks outlive the daemon.
 */
export class LockOwners {
  /** For each owner, by {@link keyOf}, the handles through which it has locked. */
  readonly #handles = new Map<string, Set<number>>();
  /** The reverse index: the owners of each handle. */
  readonly #owners = new Map<number, Set<string>>();
  /** Releases under way, by {@link keyOf}, unless the owner has locked since they began. */
  readonly #releasing = new Map<string, symbol>();
  /** Handles through which flock(2) was called. */
  readonly #flocked = new Set<number>();
  /** Handles that keep a shared memory file for this host, by a lock of the family 'open'. */
  readonly #keeping = new Set<number>();
  /** Files that the kernel knows by the name of a region of Berkeley DB. An open does not tell the name. */
  readonly #regions = new LRUCache<string, true>({ max: REGIONS_MAX });
  readonly #journal: LineJournal | undefined;

  /** Loads and continues the journal at `path`, like OpenHandles. */
  constructor(path?: string) {
    if (path === undefined) return;
    this.#journal = new LineJournal(path, () => this.#lines());
    for (const line of this.#journal.load()) this.#apply(line);
    this.#journal.begin();
  }

  /**
   * Must be called before a lock is requested, so that a kill of the daemon does not lose it. Call it again when the lock is
   * granted, because another thread may have closed the file meanwhile.
   */
  locking(node: NodeReference, owner: string, handle: number): void {
    const key = keyOf(node, owner);
    this.#releasing.delete(key);
    if (this.#handles.get(key)?.has(handle) === true) return;
    this.#add(key, handle);
    this.#journal?.append(`+${key} ${handle}`);
  }

  /**
   * Must be called before a flock(2) is requested. At the last close, newer kernels report only calls that succeeded, but one
   * that failed in an outage may have been granted.
   */
  flocking(handle: number): void {
    if (this.#flocked.has(handle)) return;
    this.#flocked.add(handle);
    this.#journal?.append(`+${handle}`);
  }

  /** Whether an open file may hold a lock of flock(2). */
  mayHoldFlock(handle: number): boolean {
    return this.#flocked.has(handle);
  }

  /** Must be called with each name that the kernel is told. */
  named(node: NodeReference, name: string): void {
    if (isRegionName(name)) this.#regions.set(keyOf(node, ''), true);
  }

  /** Whether a file has to be kept for this host as soon as it is opened for writing. */
  isRegion(node: NodeReference): boolean {
    return this.#regions.size > 0 && this.#regions.get(keyOf(node, '')) === true;
  }

  /** Must be called before a lock of the family 'open' is requested. */
  keeping(handle: number): void {
    this.#keeping.add(handle);
    this.#journal?.append(`*${handle}`);
  }

  /** Whether an open file may hold a lock of the family 'open'. */
  mayKeep(handle: number): boolean {
    return this.#keeping.has(handle);
  }

  /** Whether the owner may hold a lock on the node. */
  mayHold(node: NodeReference, owner: string): boolean {
    return this.#handles.has(keyOf(node, owner));
  }

  /** Runs `giveUp` to release the owner's locks on the node. Then forgets the owner, unless it has locked again meanwhile. */
  async release(node: NodeReference, owner: string, giveUp: () => Promise<void>): Promise<void> {
    const key = keyOf(node, owner);
    const own = Symbol();
    this.#releasing.set(key, own);
    try {
      await giveUp();
      if (this.#releasing.get(key) === own) this.#forget(key);
    } finally {
      if (this.#releasing.get(key) === own) this.#releasing.delete(key);
    }
  }

  #forget(key: string): void {
    if (!this.#handles.has(key)) return;
    this.#remove(key);
    this.#journal?.retract(`-${key}`);
  }

  /**
   * Owners that have locked through this handle and no other that is still open: when it is closed for
   * the last time, nobody is left who could release their locks.
   */
  endingWith(handle: number): string[] {
    const ending = [...(this.#owners.get(handle) ?? [])].filter(
      (key) => this.#handles.get(key)?.size === 1,
    );
    return ending.map((key) => key.slice(key.lastIndexOf(' ') + 1));
  }

  /** Forgets a handle at its last close. */
  closed(handle: number): void {
    if (!this.#owners.has(handle) && !this.#flocked.has(handle) && !this.#keeping.has(handle))
      return;
    this.#removeHandle(handle);
    this.#journal?.retract(`-${handle}`);
  }

  /** Closes the journal; what is on disk stays. */
  close(): void {
    this.#journal?.close();
  }

  #add(key: string, handle: number): void {
    addTo(this.#handles, key, handle);
    addTo(this.#owners, handle, key);
  }

  #remove(key: string): void {
    for (const handle of this.#handles.get(key) ?? []) removeFrom(this.#owners, handle, key);
    this.#handles.delete(key);
  }

  #removeHandle(handle: number): void {
    for (const key of this.#owners.get(handle) ?? []) removeFrom(this.#handles, key, handle);
    this.#owners.delete(handle);
    this.#flocked.delete(handle);
    this.#keeping.delete(handle);
  }

  #lines(): string[] {
    const owners = [...this.#handles].flatMap(([key, handles]) =>
      [...handles].map((handle) => `+${key} ${handle}`),
    );
    const flocked = [...this.#flocked].map((handle) => `+${handle}`);
    return [...owners, ...flocked, ...[...this.#keeping].map((handle) => `*${handle}`)];
  }

  #apply(line: string): void {
    const match = /^(?:\+(\d+ \d+ \d+) (\d+)|-(\d+ \d+ \d+)|\+(\d+)|\*(\d+)|-(\d+))$/.exec(line);
    if (match === null) {
      const message = `'${line.slice(0, 40)}' is not a line of a journal of locks; unmount and mount again`;
      throw new HoldfastError('CORRUPT', message);
    }
    const [, added, handle, removed, flocked, keeping, closed] = match;
    if (added !== undefined) this.#add(added, Number(handle));
    else if (removed !== undefined) this.#remove(removed);
    else if (flocked !== undefined) this.#flocked.add(Number(flocked));
    else if (keeping !== undefined) this.#keeping.add(Number(keeping));
    else this.#removeHandle(Number(closed));
  }
}

function keyOf(node: NodeReference, owner: string): string {
  return `${node.volume} ${node.ino} ${owner}`;
}

function addTo<Key, Value>(map: Map<Key, Set<Value>>, key: Key, value: Value): void {
  const values = map.get(key);
  if (values === undefined) map.set(key, new Set([value]));
  else values.add(value);
}

function removeFrom<Key, Value>(map: Map<Key, Set<Value>>, key: Key, value: Value): void {
  const values = map.get(key);
  if (values?.delete(value) === true && values.size === 0) map.delete(key);
}
