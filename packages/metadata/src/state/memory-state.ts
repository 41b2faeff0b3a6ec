/** A state in memory. */
import { keyFromText, keyText } from '../format/key-text.ts';
import { lowerBound, SortedKeys } from './sorted-keys.ts';
import type { StateScanner, StateWriter } from './state.ts';

/** The most keys in one block. */
const BLOCK_KEYS_MAX = 512;

/**
 * An ordered state in memory: sorted keys beside a map of values. For tests, simulations
 * and clients; a real implementation of the seam, nothing is left out.
 */
export class MemoryState implements StateWriter, StateScanner {
  readonly #values = new Map<string, Uint8Array>();
  readonly #keys = new SortedKeys(BLOCK_KEYS_MAX);

  /** Number of keys. */
  get size(): number {
    return this.#values.size;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#values.get(keyText(key));
  }

  /** Keeps a copy: the encoder's results are slices of larger buffers. */
  put(key: Uint8Array, value: Uint8Array): void {
    const text = keyText(key);
    if (!this.#values.has(text)) this.#keys.insert(text);
    this.#values.set(text, new Uint8Array(value));
  }

  delete(key: Uint8Array): void {
    const text = keyText(key);
    if (this.#values.delete(text)) this.#keys.delete(text);
  }

  async *scan(
    from: Uint8Array,
    toExclusive: Uint8Array,
    limit: number,
  ): AsyncGenerator<[Uint8Array, Uint8Array]> {
    yield* this.entries(from, toExclusive, limit);
  }

  /** Like `scan`, but synchronous. Returns the whole state if no range is given. */
  entries(
    from: Uint8Array = new Uint8Array(),
    toExclusive?: Uint8Array,
    limit = Number.MAX_SAFE_INTEGER,
  ): [Uint8Array, Uint8Array][] {
    const end = toExclusive === undefined ? undefined : keyText(toExclusive);
    const first = keyText(from);
    const found: [Uint8Array, Uint8Array][] = [];
    const { blocks } = this.#keys;
    let at = this.#keys.blockOf(first);
    let index = lowerBound(blocks[at] ?? [], first);
    for (; at < blocks.length; at++, index = 0) {
      const block = blocks[at] as string[];
      for (; index < block.length; index++) {
        const key = block[index] as string;
        if (found.length >= limit || (end !== undefined && key >= end)) return found;
        found.push([keyFromText(key), this.#values.get(key) as Uint8Array]);
      }
    }
    return found;
  }
}
