/** One kind of repair work, done for a limited time in each round. */
import { forEachOf } from '@holdfast/runtime';

/**
 * Items that fail each time, or that writers keep bringing back, can fill a whole slice of time. So every second slice
 * begins with the items that have not had their turn. The other slices keep the given order, most urgent first.
 */
export class SlicedWork<Key> {
  readonly #sliceMs: number;
  readonly #inFlight: number;
  readonly #signal: AbortSignal;
  /** Items that have had their turn; emptied when all have. */
  readonly #served = new Set<Key>();
  #isFairSlice = false;

  constructor(sliceMs: number, inFlight: number, signal: AbortSignal) {
    this.#sliceMs = sliceMs;
    this.#inFlight = inFlight;
    this.#signal = signal;
  }

  /** Works for one slice. Returns whether the time ran out. Rejects with the first failure. */
  async run(
    keys: readonly Key[],
    work: (key: Key, isOver: () => boolean) => Promise<void>,
  ): Promise<boolean> {
    const endMs = performance.now() + this.#sliceMs;
    const isOver = (): boolean => this.#signal.aborted || performance.now() >= endMs;
    const isServed = (key: Key): boolean => this.#served.has(key);
    const ordered = this.#isFairSlice
      ? [...keys.filter((key) => !isServed(key)), ...keys.filter(isServed)]
      : keys;
    // These have the whole slice: that is their turn, even if they need more.
    const first = ordered.slice(0, this.#inFlight);
    const serve = async (key: Key): Promise<void> => {
      await work(key, isOver);
      if (!isOver() || first.includes(key)) this.#served.add(key);
    };
    await forEachOf(ordered, this.#inFlight, serve, isOver);
    if (keys.every(isServed)) this.#served.clear();
    this.#isFairSlice = isOver() && !this.#isFairSlice;
    return isOver();
  }
}
