/**
 * Decides whether this peer counts as unreachable. Raft does not notice that: it uses a stream of either side's making. But
 * mounts, commands and heartbeats must connect to a leader.
 */

/** Peers that must miss this one. A single one may have a fault of its own. */
const MISSING_MIN = 2;
/** Rounds in a row after which this peer counts as unreachable; and as reachable again. */
const ROUNDS_TO_LEAVE = 3;
const ROUNDS_TO_RETURN = 30;

/** Whether another peer has reached this one; undefined when it did not say. */
export type CallBackResult = boolean | undefined;

/** Undefined when too few have said. */
function isMissed(results: readonly CallBackResult[]): boolean | undefined {
  const reaching = results.filter((result) => result === true).length;
  const missing = results.filter((result) => result === false).length;
  if (missing <= reaching) return reaching > 0 ? false : undefined;
  return missing >= MISSING_MIN ? true : undefined;
}

/** Of this peer. It begins as reachable. */
export class OwnReach {
  #isUnreachable = false;
  /** Rounds in a row that said the opposite. */
  #against = 0;
  readonly #listeners = new Set<() => void>();

  get isUnreachable(): boolean {
    return this.#isUnreachable;
  }

  /** Whether it counts as reachable, and the last round did not speak against that. */
  get isCalm(): boolean {
    return !this.#isUnreachable && this.#against === 0;
  }

  /** Calls the listener when {@link isUnreachable} has changed. The answer ends that. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Takes one round: a result from each peer that was asked. Answers whether {@link isUnreachable} has changed. */
  note(results: readonly CallBackResult[]): boolean {
    this.#against = isMissed(results) === !this.#isUnreachable ? this.#against + 1 : 0;
    if (this.#against < (this.#isUnreachable ? ROUNDS_TO_RETURN : ROUNDS_TO_LEAVE)) return false;
    this.#isUnreachable = !this.#isUnreachable;
    this.#against = 0;
    for (const listener of this.#listeners) listener();
    return true;
  }
}
