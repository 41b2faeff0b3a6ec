/** Which worker keeps each mirror going. */

/** Milliseconds of silence after which a mirror goes to another worker. */
const LEASE_MS = 15_000;

/**
 * Only in the leader's memory, so two workers may have one mirror for a moment. That does no harm: a receive locks its volume,
 * and checks the mirror's record under that lock.
 */
export class MirrorLeases {
  readonly #held = new Map<string, { readonly worker: string; readonly untilMs: number }>();

  /** Those of the mirrors that are this worker's from now on. `nowMs`: of a clock that never goes back. */
  take<T extends { readonly name: string }>(
    mirrors: readonly T[],
    worker: string,
    nowMs: number,
  ): T[] {
    for (const [name, { untilMs }] of this.#held) if (untilMs <= nowMs) this.#held.delete(name);
    const own = mirrors.filter(({ name }) => (this.#held.get(name)?.worker ?? worker) === worker);
    for (const { name } of own) this.#held.set(name, { worker, untilMs: nowMs + LEASE_MS });
    return own;
  }
}
