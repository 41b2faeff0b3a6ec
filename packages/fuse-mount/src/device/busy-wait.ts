/** Keeps the event loop awake for a moment after a reply: most programs send their next request at once. */

/** Milliseconds for a program to wake up and send its next request. */
const AWAKE_MS = 0.08;
/** Replies after which it is tried again at the latest, when requests do not come in time. */
const SKIPPED_MAX = 64;

/** What {@link BusyWait} works with. */
export interface BusyWaitOptions {
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
  /** Calls back in the next turn of the event loop, which does not sleep until then: setImmediate. */
  readonly nextTurn: (call: () => void) => void;
}

/**
 * Sleeping and being woken costs as much processor time as this wait, and more delay. After each wait in vain it is left out
 * twice as often: the program may be slow, or need the very processor that the wait takes.
 */
export class BusyWait {
  readonly #options: BusyWaitOptions;
  /** 0: no request is expected. */
  #untilMs = 0;
  #isTurning = false;
  #toSkip = 0;
  #skipped = 0;

  constructor(options: BusyWaitOptions) {
    this.#options = options;
  }

  /** The last request under way was answered. */
  answered(): void {
    if (this.#skipped < this.#toSkip) {
      this.#skipped += 1;
      return;
    }
    this.#untilMs = this.#options.nowMs() + AWAKE_MS;
    if (this.#isTurning) return;
    this.#isTurning = true;
    this.#options.nextTurn(this.#turn);
  }

  /** A request has come. */
  requested(): void {
    if (this.#untilMs === 0) return;
    if (this.#options.nowMs() > this.#untilMs) this.#inVain();
    else this.#toSkip = 0;
    this.#untilMs = 0;
  }

  readonly #turn = (): void => {
    const { nowMs, nextTurn } = this.#options;
    this.#isTurning = nowMs() <= this.#untilMs;
    if (this.#isTurning) nextTurn(this.#turn);
    else if (this.#untilMs !== 0) this.#inVain();
  };

  #inVain(): void {
    this.#untilMs = 0;
    this.#toSkip = Math.min(SKIPPED_MAX, 2 * this.#toSkip + 1);
    this.#skipped = 0;
  }
}
