/** Tells an unusually slow synced write from the usual ones. */

/** A sync is slow if it takes this many times the usual, and this many milliseconds more. */
const SLOW_TIMES = 3;
const SLOW_EXTRA_MS = 1;
/** The estimate falls at once to a faster sync, and rises by this factor with each other one. */
const RISE = 1.002;

/** Learns what a sync takes when nothing is in its way. After a lasting change, that takes about a thousand of them. */
export class SlowSyncs {
  #usualMs = Number.POSITIVE_INFINITY;

  /** Takes the milliseconds of a sync, and returns whether it was slow. */
  took(ms: number): boolean {
    const isSlow = ms > SLOW_TIMES * this.#usualMs + SLOW_EXTRA_MS;
    this.#usualMs = Math.min(ms, this.#usualMs * RISE);
    return isSlow;
  }
}
