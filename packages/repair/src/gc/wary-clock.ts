/** A wall clock that accepts a forward jump only once it has lasted. */

/** Milliseconds since the epoch, and of a monotonic clock. */
interface Clocks {
  readonly nowMs: () => number;
  readonly steadyMs: () => number;
}

/** Follows a backward jump at once, but a forward jump only `doubtMs` after it was first seen. */
export class WaryClock {
  readonly #clocks: Clocks;
  readonly #doubtMs: number;
  /** The offset between the clocks at each reading within `doubtMs`, and at the last one before. */
  #readings: readonly { readonly atMs: number; readonly aheadMs: number }[] = [];

  constructor(clocks: Clocks, doubtMs: number) {
    this.#clocks = clocks;
    this.#doubtMs = doubtMs;
    // Take a baseline, to detect a jump that happens before the first call.
    this.nowMs();
  }

  /** Milliseconds since the epoch; never more than the clock says. */
  nowMs(): number {
    const atMs = this.#clocks.steadyMs();
    const all = [...this.#readings, { atMs, aheadMs: this.#clocks.nowMs() - atMs }];
    const lastOld = all.findLastIndex((one) => one.atMs <= atMs - this.#doubtMs);
    this.#readings = all.slice(Math.max(0, lastOld));
    return atMs + this.#readings.reduce((least, one) => Math.min(least, one.aheadMs), Infinity);
  }
}
