/** The deadlines of many calls, with one timer for all of them. */

/**
 * Nearly all calls are answered long before their deadline. So the timer is neither set nor cleared for each: it runs until
 * the earliest deadline that it was told of, and then looks at those that are left.
 */
export class Deadlines {
  readonly #onLate: (id: number) => void;
  /** On the clock of performance.now, by the id of the call. */
  readonly #endsAtMs = new Map<number, number>();
  #timer: NodeJS.Timeout | undefined;
  #timerAtMs = Number.POSITIVE_INFINITY;

  /** `onLate` is told once of each call whose time is over. */
  constructor(onLate: (id: number) => void) {
    this.#onLate = onLate;
  }

  /** A call has `withinMs` milliseconds from now on. */
  add(id: number, withinMs: number): void {
    const atMs = performance.now() + withinMs;
    this.#endsAtMs.set(id, atMs);
    this.#wakeBy(atMs);
  }

  /** The call is over. */
  remove(id: number): void {
    this.#endsAtMs.delete(id);
  }

  /** No call is left, and none will come. */
  close(): void {
    clearTimeout(this.#timer);
  }

  #wakeBy(atMs: number): void {
    if (atMs >= this.#timerAtMs) return;
    clearTimeout(this.#timer);
    this.#timerAtMs = atMs;
    const leftMs = Math.max(1, Math.ceil(atMs - performance.now()));
    // The socket keeps the process alive.
    this.#timer = setTimeout(() => this.#look(), leftMs).unref();
  }

  #look(): void {
    this.#timerAtMs = Number.POSITIVE_INFINITY;
    const nowMs = performance.now();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [id, atMs] of this.#endsAtMs) {
      if (atMs > nowMs) nextMs = Math.min(nextMs, atMs);
      else {
        this.remove(id);
        this.#onLate(id);
      }
    }
    this.#wakeBy(nextMs);
  }
}
