/** Limits how long, and how often, a scan makes other hosts wait. */

/** Milliseconds that a slice lasts at most, and without a sign of its program. */
const SLICE_MS_MAX = 500;
const UNUSED_MS = 100;
/** Slices that a volume may save up, and milliseconds in which it earns one. So a program that scans again and again runs out. */
const SAVED_MAX = 40;
const EARN_MS = 5_000;

/** A short time in which a scan keeps its cache. */
export class Slice {
  readonly #end = Promise.withResolvers<void>();
  readonly ended = this.#end.promise;
  readonly #limit = setTimeout(() => this.end(), SLICE_MS_MAX).unref();
  readonly #unused = setTimeout(() => {
    if (this.#waits === 0) this.end();
  }, UNUSED_MS).unref();
  #waits = 0;
  isOver = false;

  /** The program is still at it. */
  used(): void {
    if (!this.isOver) this.#unused.refresh();
  }

  /** The program waits for `work`, so it cannot give a sign meanwhile. */
  async during(work: Promise<unknown>): Promise<void> {
    this.#waits += 1;
    try {
      await work;
    } finally {
      this.#waits -= 1;
      this.used();
    }
  }

  end(): void {
    this.isOver = true;
    clearTimeout(this.#limit);
    clearTimeout(this.#unused);
    this.#end.resolve();
  }
}

/** Gives out the slices of one volume, one at a time. After each, other hosts get as much time without one. */
export class SliceBudget {
  #last = { endedAtMs: 0, tookMs: 0 };
  /** When all that was spent will have been earned again. */
  #fullAtMs = 0;

  /** Whether a slice may begin now. Other hosts have waited until `returnedAtMs`, when the delegation was given back. */
  isReady(returnedAtMs: number): boolean {
    const { endedAtMs, tookMs } = this.#last;
    const nowMs = performance.now();
    const hasRested = nowMs - Math.max(endedAtMs, returnedAtMs) >= tookMs;
    return hasRested && this.#fullAtMs - nowMs < SAVED_MAX * EARN_MS;
  }

  begin(): Slice {
    const sinceMs = performance.now();
    this.#last.endedAtMs = Number.POSITIVE_INFINITY;
    this.#fullAtMs = Math.max(this.#fullAtMs, sinceMs) + EARN_MS;
    const slice = new Slice();
    void slice.ended.then(() => {
      const endedAtMs = performance.now();
      this.#last = { endedAtMs, tookMs: Math.max(UNUSED_MS, endedAtMs - sinceMs) };
    });
    return slice;
  }
}
