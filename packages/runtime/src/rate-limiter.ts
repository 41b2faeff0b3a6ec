/** Limits how fast bytes pass. */

/**
 * A token bucket that may go into debt. A request waits only until the requests before it have been paid for, so that one of any
 * size can pass, and the rate holds on average.
 */
export class RateLimiter {
  readonly #bytesPerMs: number;
  readonly #burstMs: number;
  /** When all bytes that were reserved so far have been paid for. */
  #paidAtMs = Number.NEGATIVE_INFINITY;

  /** `bytesPerSecond`: above 0; Infinity is no limit. After an idle time, `burstMs` worth of bytes may pass at once. */
  constructor(bytesPerSecond: number, { burstMs = 0 } = {}) {
    this.#bytesPerMs = bytesPerSecond / 1_000;
    this.#burstMs = burstMs;
  }

  /** Counts bytes as passed, and returns the milliseconds to wait before they may. `nowMs` is of a clock that never goes back. */
  reserve(bytes: number, nowMs: number): number {
    const startMs = Math.max(this.#paidAtMs, nowMs - this.#burstMs);
    this.#paidAtMs = startMs + bytes / this.#bytesPerMs;
    return Math.max(0, startMs - nowMs);
  }

  /** The milliseconds until all that was reserved has been paid for. */
  waitMs(nowMs: number): number {
    return Math.max(0, this.#paidAtMs - nowMs);
  }

  /** Takes back bytes that were reserved, and have not passed after all. */
  refund(bytes: number): void {
    this.#paidAtMs -= bytes / this.#bytesPerMs;
  }
}
