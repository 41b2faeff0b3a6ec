/** Tells the time. A jump ahead counts only when it has lasted. */

/** Milliseconds since the epoch, and on a clock that never jumps. */
interface Clocks {
  readonly nowMs: () => number;
  readonly steadyMs: () => number;
}

/** Follows a clock back at once, and ahead only when the jump was seen `doubtMs` ago or earlier. */
export class WaryClock {
  readonly #clocks: Clocks;
  readonly #doubtMs: number;
  /** How far apart the two clocks were: at each reading within `doubtMs`, and at the last one before. */
  #readings: readonly { readonly atMs: number; readonly aheadMs: number }[] = [];

  constructor(clocks: Clocks, doubtMs: number) {
    this.#clocks = clocks;
    this.#doubtMs = doubtMs;
    // The first reading, for a jump that comes before anybody asks.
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
