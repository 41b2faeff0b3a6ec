/** Limits how many notifications wait in the kernel, each on a thread of the pool. */
import { isAboutName } from '../kernel/notify.ts';

/** How many notifications about names may be under way, and how many a recall begins with. Each holds a thread of the pool. */
export const NOTIFICATIONS_MAX = 2;

/** Threads of libuv's pool; `bin/holdfast` asks for 16. */
const THREADS = Number(process.env['UV_THREADPOOL_SIZE']) || 4;

class Lane {
  /** Threads that it may still take. */
  free: number;
  /** By the bytes of the message, the oldest first. */
  readonly waiting = new Map<
    string,
    { readonly begin: () => void; readonly done: Promise<void> }
  >();
  /** Must not be advanced while nothing waits: it would stay ended. A new iterator would pass over all deleted entries each time. */
  readonly order = this.waiting.entries();

  constructor(threads: number) {
    this.free = threads;
  }
}

/**
 * Notifications about names have threads of their own, because they can block for seconds. Names time out by themselves
 * meanwhile, but ACLs and pages do not, so their notifications must not queue behind those about names.
 */
export class NotificationPool {
  readonly #write: (message: Buffer) => Promise<void>;
  readonly #names = new Lane(NOTIFICATIONS_MAX);
  /** A drop of pages waits for all reads of its file that are under way, so many files need many threads. */
  readonly #others = new Lane(Math.ceil(THREADS / 2));

  /** `write` resolves when the kernel has done it, and never rejects. */
  constructor(write: (message: Buffer) => Promise<void>) {
    this.#write = write;
  }

  /**
   * Resolves when the kernel has processed the notification. It is coalesced with an equal one that is still queued, which
   * bounds the queue.
   */
  send(message: Buffer): Promise<void> {
    const lane = isAboutName(message) ? this.#names : this.#others;
    if (lane.free > 0) {
      lane.free -= 1;
      return this.#writeIn(lane, message);
    }
    const key = message.toString('latin1');
    const equal = lane.waiting.get(key);
    if (equal !== undefined) return equal.done;
    const turn = Promise.withResolvers<void>();
    const done = turn.promise.then(() => this.#writeIn(lane, message));
    lane.waiting.set(key, { begin: turn.resolve, done });
    return done;
  }

  async #writeIn(lane: Lane, message: Buffer): Promise<void> {
    await this.#write(message);
    const next = lane.waiting.size > 0 ? lane.order.next().value : undefined;
    if (next === undefined) {
      lane.free += 1;
      return;
    }
    const [key, { begin }] = next;
    lane.waiting.delete(key);
    begin();
  }
}
