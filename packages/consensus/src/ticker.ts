/** Turns time into Raft's ticks, with a timer that sleeps through those in which nothing is due. */

/** Ticks made up for when the process was held up, beside those that it slept through: more would only bring on elections. */
const LATE_TICKS_MAX = 2;
/** Ticks after which a timer counts as held up, and for how many it then fires at each: sleep would hide further stalls. */
const HELD_UP = { from: 4, alertFor: 100 };

/** What a {@link Ticker} works with. */
export interface TickerOptions {
  readonly tickMs: number;
  /** Deliver every tick, also after a long stall. */
  readonly makesUpAll: boolean;
  /** One tick has passed. */
  readonly tick: () => void;
  /**
   * The timer has fired, however late. `sleptMs`: by how much it was set later than one tick after the last time.
   * Must lead to calls of `catchUp` and `wakeWithin`.
   */
  readonly onTimer: (sleptMs: number) => void;
}

/** Ticks are numbered by the monotonic clock: tick n begins at n times `tickMs`. */
export class Ticker {
  readonly #options: TickerOptions;
  #count = 0;
  /** The last tick that was delivered or dropped. */
  #seen: number;
  /** The ticks in which the timer last fired, and in which it is to fire next. */
  #fired: number;
  #planned = 0;
  #alertUntil = 0;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(options: TickerOptions) {
    this.#options = options;
    this.#seen = this.#now();
    this.#fired = this.#seen;
    this.wakeWithin(1);
  }

  /** Ticks delivered so far. */
  get count(): number {
    return this.#count;
  }

  #now(): number {
    return Math.floor(performance.now() / this.#options.tickMs);
  }

  /** Delivers the ticks that have passed. */
  catchUp(): void {
    const now = this.#now();
    if (now === this.#seen) return;
    if (now - this.#planned >= HELD_UP.from) this.#alertUntil = now + HELD_UP.alertFor;
    const allowed = Math.max(0, this.#planned - 1 - this.#seen) + LATE_TICKS_MAX;
    const due = Math.min(now - this.#seen, this.#options.makesUpAll ? Infinity : allowed);
    this.#seen = now;
    for (let left = due; left > 0; left--) {
      this.#count += 1;
      this.#options.tick();
    }
  }

  /** Sets the timer for when so many more ticks have passed. One that is overdue still fires, to tell how late it is. */
  wakeWithin(ticks: number): void {
    const at = this.#seen + (this.#seen < this.#alertUntil ? 1 : ticks);
    const isSet = this.#planned === at || this.#planned <= this.#seen;
    if (this.#isStopped || (this.#timer !== undefined && isSet)) return;
    const { tickMs, onTimer } = this.#options;
    clearTimeout(this.#timer);
    this.#planned = at;
    const fire = (): void => {
      const sleptMs = Math.max(0, at - this.#fired - 1) * tickMs;
      this.#timer = undefined;
      this.#fired = this.#now();
      onTimer(sleptMs);
    };
    // A timer of Node.js can fire a millisecond early, and would then have to be set again.
    this.#timer = setTimeout(fire, Math.max(0, Math.ceil(at * tickMs - performance.now())) + 1);
  }

  /** For good. */
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }
}
