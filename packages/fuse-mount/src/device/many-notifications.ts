/** Chooses how the notifications of a recall reach the kernel: by the pool, or by a thread of their own. */
import { isAboutName } from '../kernel/notify.ts';
import { NOTIFICATIONS_MAX } from './notification-pool.ts';
import type { NotificationQueue } from './notifier-threads.ts';

/** Number of notifications from which starting a thread is faster than waking a pool thread for each. */
export const MANY_NOTIFICATIONS = 4_096;
/** Milliseconds after which the pool has taken about as long as the start of a thread. */
export const SLOW_MS = 50;
/** Milliseconds that one notification counts for at most. It may have waited in the kernel, where a thread would wait too. */
const TURN_MS_MAX = 10;
/** Notifications that must remain at that point for a thread to be worth starting. */
export const LEFT_MIN = 16;
/** Threads at a time that make up for a slow pool: many volumes may be recalled at once, and each thread takes memory. */
export const THREADS_MAX = 4;
/** Milliseconds without progress after which one more thread of the pool helps. */
export const HELD_UP_MS = 50;
/** How many help at most: the recalls of other volumes need the pool too. */
export const HELPERS_MAX = 4;

/** The ways to send notifications. None of them rejects. */
export interface NotificationWays {
  readonly byPool: (message: Buffer) => Promise<void>;
  /** Resolves to false when no thread could be started. */
  readonly byThread: (queue: NotificationQueue) => Promise<boolean>;
  /** Whether `byThread` would not have to start one. */
  readonly hasSpareThread: () => boolean;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/**
 * Each notification in the pool costs a turn of the event loop. That is nothing in an idle daemon, and 10 ms in one that
 * serves many programs. A thread needs no turns.
 */
export class ManyNotifications {
  readonly #ways: NotificationWays;
  #threads = 0;

  constructor(ways: NotificationWays) {
    this.#ways = ways;
  }

  /** Resolves when the kernel has done all of them. They begin in their order, and end in any. */
  async send(messages: readonly Buffer[]): Promise<void> {
    if (messages.length === 0) return;
    const queue = { messages, taken: new Int32Array(new SharedArrayBuffer(4)) };
    const helpers: Promise<void>[] = [];
    let takenBefore = 0;
    const helpIfHeldUp = (): void => {
      const taken = Atomics.load(queue.taken, 0);
      if (taken === takenBefore && helpers.length < HELPERS_MAX) helpers.push(this.#byPool(queue));
      takenBefore = taken;
    };
    // One slow file must not keep the pages of others stale. Names time out by themselves.
    const timer = messages.every(isAboutName) ? undefined : setInterval(helpIfHeldUp, HELD_UP_MS);
    await this.#byFastestWay(queue);
    clearInterval(timer);
    await Promise.all(helpers);
  }

  async #byFastestWay(queue: NotificationQueue): Promise<void> {
    const manyFrom = this.#ways.hasSpareThread() ? LEFT_MIN : MANY_NOTIFICATIONS;
    if (leftIn(queue) < manyFrom) await this.#untilSlow(queue);
    const from = Atomics.load(queue.taken, 0);
    const left = leftIn(queue);
    const mayHaveThread = left >= MANY_NOTIFICATIONS || this.#threads < THREADS_MAX;
    if (left >= LEFT_MIN && mayHaveThread && (await this.#byThread(queue))) return;
    // A thread that failed may have taken some without sending them.
    Atomics.store(queue.taken, 0, queue.messages.length);
    await Promise.all(queue.messages.slice(from).map((message) => this.#ways.byPool(message)));
  }

  /** Sends by the pool while that is fast. */
  async #untilSlow(queue: NotificationQueue): Promise<void> {
    const { nowMs } = this.#ways;
    let lastMs = nowMs();
    let spentMs = 0;
    const isFast = (): boolean => {
      spentMs += Math.min(TURN_MS_MAX, nowMs() - lastMs);
      lastMs = nowMs();
      return spentMs < SLOW_MS;
    };
    await Promise.all(Array.from({ length: NOTIFICATIONS_MAX }, () => this.#byPool(queue, isFast)));
  }

  async #byPool({ messages, taken }: NotificationQueue, mayGoOn = () => true): Promise<void> {
    while (mayGoOn()) {
      const message = messages[Atomics.add(taken, 0, 1)];
      if (message === undefined) return;
      await this.#ways.byPool(message);
    }
  }

  async #byThread(queue: NotificationQueue): Promise<boolean> {
    this.#threads += 1;
    const isSent = await this.#ways.byThread(queue);
    this.#threads -= 1;
    return isSent;
  }
}

function leftIn({ messages, taken }: NotificationQueue): number {
  return Math.max(0, messages.length - Atomics.load(taken, 0));
}
