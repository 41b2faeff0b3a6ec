/** Polls for requests for a moment after a reply, instead of sleeping: most programs send their next request at once. */

/** Milliseconds for a program to wake up and send its next request. */
const AWAKE_MS = 0.08;
/** Milliseconds for which requests are read one after the other, while sockets and timers wait for the event loop. */
const WITHOUT_TURN_MS = 0.5;
/** The most reads between two turns, counting those that find nothing. It ends the wait even if the clock stalls. */
const READS_MAX = 1_000;
/** The longest backoff, in replies, when requests do not arrive in time. */
const SKIPPED_MAX = 64;

/** What {@link BusyWait} works with. */
export interface BusyWaitOptions {
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
  /** Calls back in the next turn of the event loop, which does not sleep until then: setImmediate. */
  readonly nextTurn: (call: () => void) => void;
  /** Reads a request, if there is one now, and starts the work on it. False: there is none yet. */
  readonly readNext: () => boolean;
}

/**
 * Sleeping and waking up costs as much CPU time as this wait, and adds more latency. The backoff doubles after each wait that
 * finds nothing: the program may be slow, or may need the very CPU that the wait occupies.
 */
export class BusyWait {
  readonly #options: BusyWaitOptions;
  /** 0: no request is expected. */
  #untilMs = 0;
  #isTurning = false;
  /** From then on, nothing more is read before the event loop has turned. */
  #turnDueMs = 0;
  #readsLeft = 0;
  #toSkip = 0;
  #skipped = 0;

  constructor(options: BusyWaitOptions) {
    this.#options = options;
  }

  /** The last request under way was answered. The next one may be read before this returns: that is cheaper than a turn. */
  answered(): void {
    if (this.#skipped < this.#toSkip) {
      this.#skipped += 1;
      return;
    }
    const { nowMs, readNext } = this.#options;
    this.#untilMs = nowMs() + AWAKE_MS;
    if (!this.#isTurning) this.#askForTurn();
    const endMs = Math.min(this.#untilMs, this.#turnDueMs);
    while (nowMs() <= endMs && this.#readsLeft-- > 0) if (readNext()) return;
  }

  /** A request has come. */
  requested(): void {
    if (this.#untilMs === 0) return;
    if (this.#options.nowMs() > this.#untilMs) this.#inVain();
    else this.#toSkip = 0;
    this.#untilMs = 0;
  }

  #askForTurn(): void {
    this.#isTurning = true;
    this.#turnDueMs = this.#options.nowMs() + WITHOUT_TURN_MS;
    this.#readsLeft = READS_MAX;
    this.#options.nextTurn(this.#turn);
  }

  readonly #turn = (): void => {
    this.#isTurning = false;
    if (this.#options.nowMs() <= this.#untilMs) this.#askForTurn();
    else if (this.#untilMs !== 0) this.#inVain();
  };

  #inVain(): void {
    this.#untilMs = 0;
    this.#toSkip = Math.min(SKIPPED_MAX, 2 * this.#toSkip + 1);
    this.#skipped = 0;
  }
}
