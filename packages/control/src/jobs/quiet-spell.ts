/** Saves going through all volumes each second, only to find that no schedule is due. */
import type { Activity } from '@holdfast/runtime';

/** Milliseconds that one look reaches ahead. */
const AHEAD_MS = 30_000;

/** Remembers that nothing comes due for a while, until the registry changes. */
export class QuietSpell {
  readonly #registry: Activity;
  /** What the last look ahead has found, from the time at which it was made. */
  #known: { readonly fromMs: number; readonly isQuiet: boolean } | undefined;

  constructor(registry: Activity) {
    this.#registry = registry;
    registry.onChange(() => {
      this.#known = undefined;
    });
  }

  /**
   * Whether nothing is due at `nowMs`, for certain. `isAnyDue` tells that for any time, in milliseconds since 1970. What is due
   * must stay so until the registry changes.
   */
  holds(nowMs: number, isAnyDue: (atMs: number) => boolean): boolean {
    if (!this.#registry.isWatched()) return false;
    const sinceMs = nowMs - (this.#known?.fromMs ?? Number.NEGATIVE_INFINITY);
    if (this.#known === undefined || sinceMs < 0 || sinceMs > AHEAD_MS)
      this.#known = { fromMs: nowMs, isQuiet: !isAnyDue(nowMs + AHEAD_MS) };
    return this.#known.isQuiet;
  }
}
