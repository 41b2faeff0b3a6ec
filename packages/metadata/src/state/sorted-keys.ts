/** Keys in ascending order, in blocks, so that one can be inserted without moving all the others. */
export class SortedKeys {
  /** Ascending, each block ascending; no block is empty. */
  readonly blocks: string[][] = [];
  readonly #blockKeysMax: number;

  /** `blockKeysMax` is the most keys in one block; a block that exceeds it splits in half. */
  constructor(blockKeysMax: number) {
    this.#blockKeysMax = blockKeysMax;
  }

  /** Index of the block that holds `key`, or into which it belongs. */
  blockOf(key: string): number {
    let low = 0;
    let high = this.blocks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.blocks[middle]![0]! <= key) low = middle + 1;
      else high = middle;
    }
    return Math.max(0, low - 1);
  }

  /** Adds a key that is not there. */
  insert(key: string): void {
    const at = this.blockOf(key);
    const block = this.blocks[at];
    if (block === undefined) {
      this.blocks.push([key]);
      return;
    }
    block.splice(lowerBound(block, key), 0, key);
    if (block.length > this.#blockKeysMax)
      this.blocks.splice(at + 1, 0, block.splice(this.#blockKeysMax >>> 1));
  }

  /** Removes a key that is there. */
  delete(key: string): void {
    const at = this.blockOf(key);
    const block = this.blocks[at]!;
    block.splice(lowerBound(block, key), 1);
    if (block.length === 0) this.blocks.splice(at, 1);
  }

  /** Replaces all keys with these, which must be sorted. */
  replace(sorted: readonly string[]): void {
    const half = this.#blockKeysMax >>> 1;
    this.blocks.length = 0;
    for (let at = 0; at < sorted.length; at += half) this.blocks.push(sorted.slice(at, at + half));
  }
}

/** First index in the sorted `keys` whose key is not below `key`. */
export function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
