/**
 * Keeps the owner, mode and ACL of no-cache directories whose names may be cached. Another host changes these only after a recall,
 * although it changes the times and entries at will. The kernel asks for them twice for each file that is made there.
 */
import type { Attributes, InodeNumber, Operation } from '@holdfast/protocol';

/** The last attributes of such directories. Only their rights are sure to be current. */
export class DirectoryRights {
  /** A volume has at most LIMITS.noCacheSubtreesMax such directories at a time. */
  readonly #known = new Map<InodeNumber, Attributes>();
  /** The lookups in flight, each with the inodes whose rights may have changed meanwhile. */
  readonly #lookups = new Set<Set<InodeNumber>>();
  /** The inodes of this host's changes of rights in flight. */
  readonly #changing: InodeNumber[] = [];

  /** Call only while the read delegation is valid. */
  of(ino: InodeNumber): Attributes | undefined {
    return this.#known.get(ino);
  }

  /** Runs a lookup. Afterwards `mayKeep` says whether its answer may be cached. */
  async lookUp(
    ask: () => Promise<Attributes | undefined>,
    mayKeep: (found: Attributes) => boolean,
  ): Promise<Attributes | undefined> {
    const changed = new Set(this.#changing);
    this.#lookups.add(changed);
    try {
      const found = await ask();
      const isTop = found?.kind === 'directory' && found.isNameCached === true;
      if (isTop && !changed.has(found.ino) && mayKeep(found)) this.#known.set(found.ino, found);
      return found;
    } finally {
      this.#lookups.delete(changed);
    }
  }

  /** Runs a change of this host, for which no recall comes. */
  change<T>(operation: Operation, act: () => Promise<T>): Promise<T> {
    if (!OF_RIGHTS.has(operation.op) || !('ino' in operation)) return act();
    const { ino } = operation;
    this.#known.delete(ino);
    for (const changed of this.#lookups) changed.add(ino);
    this.#changing.push(ino);
    return act().finally(() => this.#changing.splice(this.#changing.indexOf(ino), 1));
  }

  /** Call when the read delegation ends. */
  forget(): void {
    this.#known.clear();
  }
}

const OF_RIGHTS: ReadonlySet<Operation['op']> = new Set([
  'set-attributes',
  'set-xattr',
  'remove-xattr',
]);
