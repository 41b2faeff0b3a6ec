/** Which keys are known: half-open ranges of them, as latin1 text, which sorts as the bytes do. */
export class KeyRanges {
  /** Ascending; no two ranges touch. */
  readonly #from: string[] = [];
  readonly #to: string[] = [];

  get count(): number {
    return this.#from.length;
  }

  /** Where the range ends that holds a key; undefined when none does. */
  endFrom(key: string): string | undefined {
    const to = this.#to[this.#lastFrom(key)];
    return to !== undefined && key < to ? to : undefined;
  }

  add(from: string, to: string): void {
    const last = this.#lastFrom(from);
    const begin = last >= 0 && (this.#to[last] as string) >= from ? last : last + 1;
    const end = this.#lastFrom(to) + 1;
    if (end <= begin) {
      this.#from.splice(begin, 0, from);
      this.#to.splice(begin, 0, to);
      return;
    }
    const first = this.#from[begin] as string;
    const furthest = this.#to[end - 1] as string;
    this.#from.splice(begin, end - begin, first < from ? first : from);
    this.#to.splice(begin, end - begin, furthest > to ? furthest : to);
  }

  /** Index of the last range that begins at a key or below it; −1: none does. */
  #lastFrom(key: string): number {
    let low = 0;
    let high = this.#from.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#from[middle] as string) <= key) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}
