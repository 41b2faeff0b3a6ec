/**
 * Waits until threads have processed the replies to their lookups. Each thread inserts the name into the kernel's cache itself
 * when it wakes up, and would thereby undo an earlier expiry: docs/decisions/0013-names-expire.md.
 *
 * Kernels: all. {@link LastFound} serves only the PRUNE notification of Linux 6.18 and later.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { LIMITS, type NodeReference, nodeKey } from '@holdfast/protocol';

/** Milliseconds after its reply that a caller who gets no CPU is waited for: the longest delay that leases allow for. */
export const STARVED_MS_MAX = LIMITS.sessionLeaseMs - LIMITS.sessionTrustMs;
/** Milliseconds to wait for a caller that cannot be watched, because it is in another pid namespace. */
export const UNSEEN_MS = 250;
/** Ticks of CPU time after which a thread that never sleeps has surely moved on. Two of them may come from rounding. */
const GONE_ON_TICKS = 3;
const POLL_MS = 2;

/** How callers are watched. */
export interface CallerWatch {
  /** See device/thread-state.ts. */
  readonly runnableTicksOf: (pid: number) => number | undefined;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/** Resolves when a thread that was woken by a reply at `answeredAtMs` has moved on. `pid` is 0 when the thread is not visible. */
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
    await sleep(POLL_MS);
  }
}

/** The node that each thread last got in a reply. The thread has processed all earlier replies. */
export class LastFound {
  readonly #watch: CallerWatch;
  readonly #byPid = new Map<number, { readonly node: NodeReference; readonly atMs: number }>();
  #sweptAtMs = 0;

  constructor(watch: CallerWatch) {
    this.#watch = watch;
  }

  /** Records that a thread is about to get a name in a reply. */
  answered(pid: number, node: NodeReference): void {
    const atMs = this.#watch.nowMs();
    this.#byPid.set(pid, { node, atMs });
    if (atMs - this.#sweptAtMs < STARVED_MS_MAX) return;
    this.#sweptAtMs = atMs;
    for (const [other, found] of this.#byPid)
      if (atMs - found.atMs > STARVED_MS_MAX) this.#byPid.delete(other);
  }

  /**
   * Runs {@link takenIn} for each thread that last found one of the nodes. Invisible threads share pid 0, and may have found
   * any.
   */
  async takenIn(nodes: readonly NodeReference[]): Promise<void> {
    const keys = new Set(nodes.map(nodeKey));
    const callers = [...this.#byPid].filter(
      ([pid, { node }]) => pid === 0 || keys.has(nodeKey(node)),
    );
    await Promise.all(callers.map(([pid, { atMs }]) => takenIn(pid, atMs, this.#watch)));
  }
}
