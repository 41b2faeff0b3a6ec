/** Threads that send many notifications. Starting one takes some 60 ms of processor time, so one is kept for the next recall. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

const NOTIFIER = new URL('./notifier.main.ts', import.meta.url);
/** Milliseconds after which an unused thread ends, to free its memory. */
export const SPARE_THREAD_MS = 60_000;

/** Notifications that several threads can send together. */
export interface NotificationQueue {
  readonly messages: readonly Buffer[];
  /** One counter in shared memory. A thread adds 1, and sends the message at the old value, if there is one. */
  readonly taken: Int32Array;
}

/** The kernel may hold a thread up for seconds, so nothing is ever queued behind one. */
export class NotifierThreads {
  readonly #descriptor: number;
  #spare: { readonly thread: Worker; readonly timer: NodeJS.Timeout } | undefined;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  /** Whether {@link send} would not have to start a thread. */
  get hasSpare(): boolean {
    return this.#spare !== undefined;
  }

  /** Resolves when the kernel has done all that no other thread took. False when no thread or memory was available. */
  async send({ messages, taken }: NotificationQueue): Promise<boolean> {
    try {
      const bytes = Buffer.concat(messages);
      const thread = this.#takeSpare() ?? new Worker(NOTIFIER, { workerData: this.#descriptor });
      thread.postMessage({ bytes, taken });
      await once(thread, 'message');
      this.#keep(thread);
      return true;
    } catch {
      return false;
    }
  }

  #keep(thread: Worker): void {
    const endSpare = (): void => void this.#takeSpare()?.terminate();
    endSpare();
    thread.unref();
    this.#spare = { thread, timer: setTimeout(endSpare, SPARE_THREAD_MS).unref() };
  }

  #takeSpare(): Worker | undefined {
    const spare = this.#spare;
    this.#spare = undefined;
    clearTimeout(spare?.timer);
    spare?.thread.ref();
    return spare?.thread;
  }
}
