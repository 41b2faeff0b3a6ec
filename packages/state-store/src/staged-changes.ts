/** The changes of a shard that are decided and not written to the disk yet. */
import { SortedKeys } from '@holdfast/metadata';

/** Keys of one block at most. */
const BLOCK_KEYS_MAX = 256;

/** One change: the new value, or undefined where the key was deleted. */
export type StagedChange = readonly [key: string, value: Uint8Array | undefined];

/**
 * Changes that are decided and not written yet: the newest of each key. Keys are latin1 texts, which
 * sort as their bytes do. They are put in order only when someone scans.
 */
export class StagedChanges {
  readonly #changes = new Map<string, Uint8Array | undefined>();
  /** The sorted keys, without those in `#unsorted`. */
  readonly #keys = new SortedKeys(BLOCK_KEYS_MAX);
  #unsorted: string[] = [];
  #bytes = 0;

  /** Bytes of the keys and values of all changes, including those that were overwritten since. */
  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    return this.#changes.size;
  }

  has(key: string): boolean {
    return this.#changes.has(key);
  }

  get(key: string): Uint8Array | undefined {
    return this.#changes.get(key);
  }

  set(key: string, value: Uint8Array | undefined): void {
    const isNew = !this.#changes.has(key);
    if (isNew) this.#unsorted.push(key);
    this.#changes.set(key, value);
    this.#bytes += key.length + (value?.length ?? 0);
  }

  all(): Iterable<StagedChange> {
    return this.#changes;
  }

  /** Changes of [from, to) in order. */
  *between(from: string, to: string): Generator<StagedChange> {
    this.#sort();
    const { blocks } = this.#keys;
    for (let at = this.#keys.blockOf(from); at < blocks.length; at += 1) {
      for (const key of blocks[at]!) {
        if (key >= to) return;
        if (key >= from) yield [key, this.#changes.get(key)];
      }
    }
  }

  #sort(): void {
    const fresh = this.#unsorted;
    this.#unsorted = [];
    // For many new keys, sort everything again. Insert a few one by one.
    if (fresh.length * 8 > this.#changes.size) {
      this.#keys.replace([...this.#changes.keys()].sort());
      return;
    }
    for (const key of fresh) this.#keys.insert(key);
  }
}
