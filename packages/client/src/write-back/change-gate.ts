/** Lets changes and looks run side by side, and now and then something while none of them does. */

/** Where something is carried out. What the shard does may have to wait for other hosts, which may wait for this one. */
type Where = 'here' | 'in-shard';

/** The gate through which all goes that is done to a volume. */
export class ChangeGate {
  /** Nothing new begins before it resolves. */
  #closed: PromiseWithResolvers<void> | undefined;
  readonly #running: Record<Where, number> = { here: 0, 'in-shard': 0 };
  #whenLess: (() => void) | undefined;

  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /** While it is closed: resolves when it opens, unless somebody else was faster. So: look again. Rejects at {@link turnAway}. */
  opened(): Promise<void> {
    return this.#closed?.promise ?? Promise.resolve();
  }

  /** Tells those who wait for {@link opened} why it stays closed. */
  turnAway(reason: Error): void {
    if (this.#closed === undefined) return;
    this.#closed.promise.catch(() => {}); // nobody may be waiting
    this.#closed.reject(reason);
    this.#closed = Promise.withResolvers();
  }

  async run<T>(where: Where, act: () => Promise<T>): Promise<T> {
    this.#running[where] += 1;
    try {
      return await act();
    } finally {
      this.#running[where] -= 1;
      this.#whenLess?.();
    }
  }

  /** Runs something while nothing else is carried out here. */
  alone<T>(act: () => Promise<T>): Promise<T> {
    return this.#whileClosed(async () => {
      while (this.#running.here > 0) await this.#less();
      return act();
    });
  }

  /** Runs something while nothing is carried out anywhere; not at all when that takes longer than `waitMs`. */
  inQuiet(act: () => Promise<void>, waitMs: number): Promise<void> {
    return this.#whileClosed(async () => {
      let isLate = false;
      const timer = setTimeout(() => {
        isLate = true;
        this.#whenLess?.();
      }, waitMs);
      try {
        while (this.#running.here + this.#running['in-shard'] > 0) {
          if (isLate) return;
          await this.#less();
        }
        await act();
      } finally {
        clearTimeout(timer);
      }
    });
  }

  async #whileClosed<T>(act: () => Promise<T>): Promise<T> {
    while (this.isClosed) {
      try {
        await this.opened();
      } catch {
        // A recall is not turned away: it has to be answered in the end.
      }
    }
    this.#closed = Promise.withResolvers();
    try {
      return await act();
    } finally {
      this.#closed.resolve();
      this.#closed = undefined;
    }
  }

  #less(): Promise<void> {
    return new Promise((resolve) => {
      this.#whenLess = resolve;
    });
  }
}
