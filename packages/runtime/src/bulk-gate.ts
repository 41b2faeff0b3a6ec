/** Makes bulk transfers give way to synced writes, as the write-back throttling of Linux does. */

/** Tasks at a time while no sync is slow. Callers have lower limits of their own. */
const TASKS_MAX = 64;
/** What a slow sync leaves of them at most, before it halves that. */
const YIELDING_TASKS_MAX = 8;
/** Milliseconds after which one more task may run. */
const GROWTH_MS = 250;

/**
 * A sync waits for whatever is ahead of it on a disk, a link or a thread. So each slow one halves the transfers that may be under
 * way, down to one, and their number grows again with time. Nothing is starved, and hardware that has room for both loses nothing.
 */
export class BulkGate {
  readonly #nowMs: () => number;
  readonly #waiting: (() => void)[] = [];
  #running = 0;
  #slowedAtMs = Number.NEGATIVE_INFINITY;
  #tasksThen = TASKS_MAX;
  #timer: NodeJS.Timeout | undefined;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** A synced write was slow. */
  slowed(): void {
    this.#tasksThen = Math.ceil(Math.min(this.#tasksMax, YIELDING_TASKS_MAX) / 2);
    this.#slowedAtMs = this.#nowMs();
  }

  /** Whether one was slow a moment ago. */
  get isYielding(): boolean {
    return this.#nowMs() - this.#slowedAtMs < GROWTH_MS;
  }

  get #tasksMax(): number {
    const grown = Math.floor((this.#nowMs() - this.#slowedAtMs) / GROWTH_MS);
    return Math.min(TASKS_MAX, this.#tasksThen + grown);
  }

  /** Runs a transfer in its turn. If there is room, it begins before this returns. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#waiting.length === 0 && this.#running < this.#tasksMax) this.#running += 1;
    else
      await new Promise<void>((admit) => {
        this.#waiting.push(admit);
        this.#admit();
      });
    try {
      return await task();
    } finally {
      this.#running -= 1;
      this.#admit();
    }
  }

  #admit(): void {
    while (this.#waiting.length > 0 && this.#running < this.#tasksMax) {
      this.#running += 1;
      this.#waiting.shift()?.();
    }
    if (this.#waiting.length === 0 || this.#timer !== undefined) return;
    // The running tasks may be waiting for a peer that hangs.
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#admit();
    }, GROWTH_MS).unref();
  }
}
