/** Lets calls that follow each other share one bounded wait, so that tidying up after a failure does not wait it out again. */

/** Milliseconds that a call gets however long the outage has lasted: it may just have ended. */
const CHANCE_MS = 2_000;

/** Knows since when no leader has answered. */
export class OutageWait {
  #sinceMs: number | undefined;

  /** A try got no answer from a leader. */
  failed(): void {
    this.#sinceMs ??= performance.now();
  }

  /** The leader of any shard has answered. */
  answered(): void {
    this.#sinceMs = undefined;
  }

  /** What is left of a wait of `limitMs` that began with the outage. 0, which means for ever, stays 0. */
  leftOf(limitMs: number): number {
    if (this.#sinceMs === undefined) return limitMs;
    return Math.min(limitMs, Math.max(CHANCE_MS, limitMs - (performance.now() - this.#sinceMs)));
  }
}
