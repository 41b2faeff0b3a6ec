/** A lock that lets changes and queries run concurrently, and some work exclusively. */

/** Where work runs. Work in the shard may wait for other hosts, which may wait for this one. */
type Where = 'here' | 'in-shard';

/** The gate that every operation on a volume passes. */
export class ChangeGate {
  /** Set while the gate is closed. No new work begins until it resolves. */
  #closed: PromiseWithResolvers<void> | undefined;
  readonly #running: Record<Where, number> = { here: 0, 'in-shard': 0 };
  #whenLess: (() => void) | undefined;

  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /**
   * Resolves when the gate opens. Another caller may close it again first, so check again. Rejects
   * on {@link turnAway}.
   */
  opened(): Promise<void> {
    return this.#closed?.promise ?? Promise.resolve();
  }

  /** Rejects the current waiters of {@link opened}. The gate stays closed. */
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

  /** Runs `act` while no other local work runs. */
  exclusively<T>(act: () => Promise<T>): Promise<T> {
    return this.#whileClosed(async () => {
      while (this.#running.here > 0) await this.#less();
      return act();
    });
  }

  /** Runs `act` while no work runs, locally or in the shard. Skips it after `waitMs` of waiting. */
  quiesced(act: () => Promise<void>, waitMs: number): Promise<void> {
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
        // Keep waiting, because a recall has to be answered eventually.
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
