/**
 * Removes a directory's old name from the kernel when another host has moved it to another parent:
 * docs/decisions/0013-names-expire.md.
 *
 * Kernels: all.
 */
import { type NodeAnswer, type NodeReference, nodeKey } from '@holdfast/protocol';

/** Names of directories that are remembered; the one that was reported longest ago is forgotten first. */
export const DIRECTORIES_MAX = 65_536;
/** Names that are remembered for one directory. */
const NAMES_MAX = 4;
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
 * a lookup within a rename always fails so. Without the old name there is nothing to move. But dropping it unmounts what is mounted
 * below it, so outside a rename the kernel gets one try first.
 */
export class MovedDirectories {
  readonly #drop: (name: KernelName) => Promise<void>;
  /** The names that the kernel may have for each directory, by {@link nodeKey}; and the other way round. */
  readonly #names = new Map<string, Map<string, KernelName>>();
  readonly #directories = new Map<string, string>();
  /** How many of these names have each final component. This lets most files be skipped without building a key. */
  readonly #counts = new Map<string, number>();

  /** `drop` resolves when the kernel has dropped a name and all below it, and never rejects. */
  constructor(drop: (name: KernelName) => Promise<void>) {
    this.#drop = drop;
  }

  /** Must be called with each name that the kernel gets, and without `answer` for a negative entry. */
  told(name: KernelName, answer?: NodeAnswer): void {
    if (this.#counts.has(name.name)) this.#take(keyOf(name));
    if (answer?.attributes.kind === 'directory') this.#put(name, nodeKey(answer.node));
  }

  /** Must be called before a lookup is passed to {@link told}. If it returns a promise, the reply must wait for it. */
  makeWay(
    name: KernelName,
    { node, attributes }: NodeAnswer,
    isRenaming: () => boolean,
  ): Promise<void> | undefined {
    const names = attributes.kind === 'directory' ? this.#names.get(nodeKey(node)) : undefined;
    if (names === undefined) return undefined;
    const old = [...names.values()].filter(({ parent }) => parent.ino !== name.parent.ino);
    if (old.length === 0 || !(names.has(keyOf(name)) || isRenaming())) return undefined;
    for (const one of old) this.#take(keyOf(one));
    return new Promise((resolve) => {
      // A caller that moves the directory back holds the lock that the drop needs. The drop gets it before the kernel retries.
      setTimeout(resolve, DROP_MS_MAX).unref();
      void Promise.all(old.map((one) => this.#drop(one))).then(() => resolve());
    });
  }

  /** Where the kernel may have a directory: only under a name, under others too, only under others, or nowhere that is known. */
  placeOf(
    directory: NodeReference,
    name: KernelName,
  ): 'here' | 'here-too' | 'elsewhere' | 'unknown' {
    const names = this.#names.get(nodeKey(directory));
    if (names === undefined) return 'unknown';
    if (!names.has(keyOf(name))) return 'elsewhere';
    return names.size === 1 ? 'here' : 'here-too';
  }

  /** Records a rename by a program on this host, for which the kernel moves the names itself. */
  renamed(
    from: KernelName,
    to: KernelName,
    { isExchange }: { readonly isExchange: boolean },
  ): void {
    const [moved, replaced] = [this.#take(keyOf(from)), this.#take(keyOf(to))];
    if (moved !== undefined) this.#put(to, moved);
    if (replaced !== undefined && isExchange) this.#put(from, replaced);
  }

  #take(key: string): string | undefined {
    const directory = this.#directories.get(key);
    if (directory === undefined) return undefined;
    this.#directories.delete(key);
    const names = this.#names.get(directory) as Map<string, KernelName>;
    this.#count(names.get(key) as KernelName, -1);
    names.delete(key);
    if (names.size === 0) this.#names.delete(directory);
    return directory;
  }

  #count({ name }: KernelName, more: number): void {
    const count = (this.#counts.get(name) ?? 0) + more;
    if (count === 0) this.#counts.delete(name);
    else this.#counts.set(name, count);
  }

  #put(name: KernelName, directory: string): void {
    const key = keyOf(name);
    const names = this.#names.get(directory) ?? new Map<string, KernelName>();
    this.#names.set(directory, names.set(key, name));
    this.#directories.set(key, directory);
    this.#count(name, 1);
    if (names.size > NAMES_MAX) this.#take(names.keys().next().value as string);
    if (this.#directories.size <= DIRECTORIES_MAX) return;
    // Evict many at a time, because a Map scans all deleted entries on the way to its first one.
    for (const oldest of this.#directories.keys().take(DIRECTORIES_MAX / 64)) this.#take(oldest);
  }
}

function keyOf({ parent, name }: KernelName): string {
  return `${nodeKey(parent)}/${name}`;
}
