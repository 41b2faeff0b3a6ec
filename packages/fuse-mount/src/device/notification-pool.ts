/** Limits how many notifications wait in the kernel, each on a thread of the pool. */
import { isAboutName } from '../kernel/notify.ts';

/** Notifications of one kind under way in the pool: each holds one of its threads and may wait for requests we answer. */
export const NOTIFICATIONS_MAX = 2;

interface Lane {
  running: number;
  readonly waiting: (() => void)[];
}

/**
 * Notifications about names have threads of their own. They can be held up for seconds, and names run out by themselves
 * meanwhile. ACLs and pages do not, so what drops them must not wait behind.
 */
export class NotificationPool {
  readonly #write: (message: Buffer) => Promise<void>;
  readonly #names: Lane = { running: 0, waiting: [] };
  readonly #others: Lane = { running: 0, waiting: [] };

  /** `write` resolves when the kernel has done it, and never rejects. */
  constructor(write: (message: Buffer) => Promise<void>) {
    this.#write = write;
  }

  /** Resolves when the kernel has done it. */
  async send(message: Buffer): Promise<void> {
    const lane = isAboutName(message) ? this.#names : this.#others;
    if (lane.running >= NOTIFICATIONS_MAX)
      await new Promise<void>((resolve) => lane.waiting.push(resolve));
    lane.running += 1;
    await this.#write(message);
    lane.running -= 1;
    lane.waiting.shift()?.();
  }
}
