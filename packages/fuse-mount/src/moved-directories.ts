/** Takes a directory's old name out of the kernel when another host has moved it to another parent. */
import { type NodeAnswer, type NodeReference, nodeKey } from '@holdfast/protocol';

/** Directories whose names are remembered; the one that was told longest ago is forgotten first. */
export const DIRECTORIES_MAX = 65_536;
/** Milliseconds that a lookup waits for the old name to go. */
export const DROP_MS_MAX = 100;

/** A name in a directory. */
export interface KernelName {
  readonly parent: NodeReference;
  readonly name: string;
}

/**
 * The kernel has one name for each directory. When a lookup finds it elsewhere, the kernel moves that name, but only if
 * nobody is renaming between directories or changing the old parent just then. Otherwise the call fails with ESTALE, and
 * a rename is always in its own way. Without the old name there is nothing to move.
 */
export class MovedDirectories {
  readonly #drop: (place: KernelName) => Promise<void>;
  /** Where the kernel has each directory, by {@link nodeKey}; and the other way round. */
  readonly #places = new Map<string, KernelName>();
  readonly #directories = new Map<string, string>();

  /** `drop` resolves when the kernel has dropped a name and all below it, and never rejects. */
  constructor(drop: (place: KernelName) => Promise<void>) {
    this.#drop = drop;
  }

  /** To be called with each name that the kernel gets. If there is a promise, the answer had better wait for it. */
  found(place: KernelName, { node, attributes }: NodeAnswer): Promise<void> | undefined {
    this.#take(place);
    if (attributes.kind !== 'directory') return undefined;
    const old = this.#places.get(nodeKey(node));
    if (old !== undefined) this.#take(old);
    this.#put(place, nodeKey(node));
    return old === undefined || old.parent.ino === place.parent.ino
      ? undefined
      : this.#dropInTime(old);
  }

  /** A program of this host has renamed something, and the kernel moves the names by itself. */
  renamed(
    from: KernelName,
    to: KernelName,
    { isExchange }: { readonly isExchange: boolean },
  ): void {
    const [moved, replaced] = [this.#take(from), this.#take(to)];
    if (moved !== undefined) this.#put(to, moved);
    if (replaced !== undefined && isExchange) this.#put(from, replaced);
  }

  /** Who moves the directory back holds the lock that the drop needs. The drop then gets it before the kernel's second try. */
  #dropInTime(place: KernelName): Promise<void> {
    return new Promise((resolve) => {
      setTimeout(resolve, DROP_MS_MAX).unref();
      void this.#drop(place).then(resolve);
    });
  }

  #take(place: KernelName): string | undefined {
    const key = keyOf(place);
    const directory = this.#directories.get(key);
    if (directory === undefined) return undefined;
    this.#directories.delete(key);
    this.#places.delete(directory);
    return directory;
  }

  #put(place: KernelName, directory: string): void {
    this.#places.set(directory, place);
    this.#directories.set(keyOf(place), directory);
    if (this.#places.size <= DIRECTORIES_MAX) return;
    // Many at a time: a Map passes all deleted entries on the way to its first one.
    for (const oldest of this.#places.values().take(DIRECTORIES_MAX / 64)) this.#take(oldest);
  }
}

function keyOf({ parent, name }: KernelName): string {
  return `${nodeKey(parent)}/${name}`;
}
