/** Chooses how the notifications of a recall reach the kernel: by the pool, or by a thread of their own. */
import { isAboutName } from '../kernel/notify.ts';
import { NOTIFICATIONS_MAX } from './notification-pool.ts';

/** Notifications from which on starting a thread for them is faster than waking one of the pool for each. */
export const MANY_NOTIFICATIONS = 4_096;
/** Milliseconds after which the pool has taken about as long as the start of a thread. */
export const SLOW_MS = 50;
/** Milliseconds that one notification counts for at most. It may have waited in the kernel, where a thread would wait too. */
const TURN_MS_MAX = 10;
/** Notifications that have to be left then for a thread to be worth it. */
export const LEFT_MIN = 16;
/** Threads at a time that make up for a slow pool: many volumes may be recalled at once, and each thread takes memory. */
export const THREADS_MAX = 4;

/** The ways to the kernel. None rejects. */
export interface NotificationWays {
  readonly byPool: (message: Buffer) => Promise<void>;
  /** False: there was no thread to be had. */
  readonly byThread: (messages: readonly Buffer[]) => Promise<boolean>;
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

  /** Resolves when the kernel has done all of them, in any order. */
  async send(messages: readonly Buffer[]): Promise<void> {
    // In a thread, one slow file holds up all the others. Only names run out by themselves meanwhile.
    const isForSpare = this.#ways.hasSpareThread() && messages.every(isAboutName);
    const manyFrom = isForSpare ? LEFT_MIN : MANY_NOTIFICATIONS;
    const left = messages.length >= manyFrom ? messages : await this.#untilSlow(messages);
    const mayHaveThread = left.length >= MANY_NOTIFICATIONS || this.#threads < THREADS_MAX;
    if (left.length >= LEFT_MIN && mayHaveThread && (await this.#byThread(left))) return;
    await Promise.all(left.map((message) => this.#ways.byPool(message)));
  }

  /** Sends by the pool while that is fast; resolves with what is left. */
  async #untilSlow(messages: readonly Buffer[]): Promise<readonly Buffer[]> {
    const { byPool, nowMs } = this.#ways;
    let lastMs = nowMs();
    let spentMs = 0;
    let sent = 0;
    const oneByOne = async (): Promise<void> => {
      while (sent < messages.length && spentMs < SLOW_MS) {
        await byPool(messages[sent++] as Buffer);
        spentMs += Math.min(TURN_MS_MAX, nowMs() - lastMs);
        lastMs = nowMs();
      }
    };
    await Promise.all(Array.from({ length: NOTIFICATIONS_MAX }, oneByOne));
    return messages.slice(sent);
  }

  async #byThread(messages: readonly Buffer[]): Promise<boolean> {
    this.#threads += 1;
    const isSent = await this.#ways.byThread(messages);
    this.#threads -= 1;
    return isSent;
  }
}
