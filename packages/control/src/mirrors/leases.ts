/** Which worker keeps each mirror going. */

/** Milliseconds of silence after which a mirror goes to another worker. */
const LEASE_MS = 15_000;
/** Milliseconds within which each worker that lives has asked. */
const ASKED_MS = 5_000;

/**
 * Only in the leader's memory, so two workers may have one mirror for a moment. That does no harm: a receive locks its volume,
 * and checks the mirror's record under that lock.
 */
export class MirrorLeases {
  readonly #held = new Map<string, { readonly worker: string; readonly untilMs: number }>();
  #askedMs = Number.NEGATIVE_INFINITY;
  #newUntilMs = 0;

  /** Those of the mirrors that are this worker's from now on. `holding`: those that it has. `nowMs`: of a clock that never goes back. */
  take<T extends { readonly name: string }>(
    mirrors: readonly T[],
    { worker, holding }: { readonly worker: string; readonly holding: readonly string[] },
    nowMs: number,
  ): T[] {
    // Another peer may have led meanwhile. Its workers keep what they have, and are not cut off in the middle of a round.
    if (nowMs - this.#askedMs > ASKED_MS) this.#newUntilMs = nowMs + ASKED_MS;
    this.#askedMs = nowMs;
    for (const [name, { untilMs }] of this.#held) if (untilMs <= nowMs) this.#held.delete(name);
    const own = mirrors.filter(({ name }) => {
      const holder = this.#held.get(name)?.worker;
      if (holder !== undefined) return holder === worker;
      return holding.includes(name) || nowMs >= this.#newUntilMs;
    });
    for (const { name } of own) this.#held.set(name, { worker, untilMs: nowMs + LEASE_MS });
    return own;
  }
}
