/**
 * Waits until programs have taken in the names that they were answered. Each puts its name into the kernel's cache itself, when
 * it wakes up, and would so undo an expiry that came before: docs/decisions/0013-names-expire.md.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { LIMITS, type NodeReference, nodeKey } from '@holdfast/protocol';

/** Milliseconds after its answer for which a caller without a processor is waited for: as long as leases allow for such a delay. */
export const STARVED_MS_MAX = LIMITS.sessionLeaseMs - LIMITS.sessionTrustMs;
/** Milliseconds that a caller gets who cannot be watched, because it is in another pid namespace. */
export const UNSEEN_MS = 250;
/** Ticks after which a thread that never sleeps has surely gone on. Two of them may come from rounding. */
const GONE_ON_TICKS = 3;
const LOOK_AGAIN_MS = 2;

/** How callers are watched. */
export interface CallerWatch {
  /** See device/thread-state.ts. */
  readonly runnableTicksOf: (pid: number) => number | undefined;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/** Resolves when a thread that was woken by an answer at `answeredAtMs` has gone on. Its pid is 0 when it cannot be seen. */
export async function takenIn(
  pid: number,
  answeredAtMs: number,
  { runnableTicksOf, nowMs }: CallerWatch,
): Promise<void> {
  const untilMs = answeredAtMs + (pid === 0 ? UNSEEN_MS : STARVED_MS_MAX);
  let first: number | undefined;
  while (nowMs() < untilMs) {
    const ticks = pid === 0 ? 0 : runnableTicksOf(pid);
    if (ticks === undefined) return;
    first ??= ticks;
    if (ticks - first >= GONE_ON_TICKS) return;
    await sleep(LOOK_AGAIN_MS);
  }
}

/** The node that each thread was last answered. It has taken in all earlier ones. */
export class LastFound {
  readonly #watch: CallerWatch;
  readonly #byPid = new Map<number, { readonly node: NodeReference; readonly atMs: number }>();
  #sweptAtMs = 0;

  constructor(watch: CallerWatch) {
    this.#watch = watch;
  }

  /** A thread is about to be answered a name. */
  answered(pid: number, node: NodeReference): void {
    const atMs = this.#watch.nowMs();
    this.#byPid.set(pid, { node, atMs });
    if (atMs - this.#sweptAtMs < STARVED_MS_MAX) return;
    this.#sweptAtMs = atMs;
    for (const [other, found] of this.#byPid)
      if (atMs - found.atMs > STARVED_MS_MAX) this.#byPid.delete(other);
  }

  /** {@link takenIn} for all who have found one of these. Threads that cannot be seen share a pid, and may have found any. */
  async takenIn(nodes: readonly NodeReference[]): Promise<void> {
    const keys = new Set(nodes.map(nodeKey));
    const callers = [...this.#byPid].filter(
      ([pid, { node }]) => pid === 0 || keys.has(nodeKey(node)),
    );
    await Promise.all(callers.map(([pid, { atMs }]) => takenIn(pid, atMs, this.#watch)));
  }
}
