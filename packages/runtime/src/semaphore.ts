/** Limits how much work is under way at a time. */
import { withDeadline } from './pause.ts';

/** What a task asks of a {@link Semaphore}. */
interface Claim {
  /** Bytes that count against the semaphore's limit while the task runs. Default: 0. */
  readonly bytes?: number;
  /** Ends the wait for a permit, with the signal's reason. A task that has begun is not affected. */
  readonly signal?: AbortSignal;
}

interface Waiter {
  readonly bytes: number;
  readonly admit: () => void;
}

/** Admits a limited number of tasks, and of bytes, at a time. The others wait in the order in which they came. */
export class Semaphore {
  readonly #permits: number;
  readonly #bytesMax: number;
  readonly #waiters: Waiter[] = [];
  #tasks = 0;
  #bytes = 0;

  /** `permits`: at least 1. A task with more than `bytesMax` bytes is admitted when it is alone. */
  constructor(permits: number, bytesMax = Number.POSITIVE_INFINITY) {
    this.#permits = permits;
    this.#bytesMax = bytesMax;
  }

  /** Runs a task with a permit, which is released when the task has settled. If one is free, the task begins before this returns. */
  async run<T>(task: () => Promise<T>, { bytes = 0, signal }: Claim = {}): Promise<T> {
    signal?.throwIfAborted();
    if (!this.#tryAcquire(bytes)) await this.#wait(bytes, signal);
    try {
      return await task();
    } finally {
      this.#release(bytes);
    }
  }

  /**
   * As {@link run}, but throws DEADLINE, which names `what`, unless the task has ended within `limitMs` of this call. A task that
   * has not begun by then never does. One that has begun keeps its permit until it really ends.
   */
  runWithin<T>(what: string, limitMs: number, task: () => Promise<T>): Promise<T> {
    return withDeadline(what, limitMs, (signal) => this.run(task, { signal }));
  }

  /** For a caller that starts a task and goes on. Resolves to the function that releases the permit; call it exactly once. */
  async acquire(): Promise<() => void> {
    if (!this.#tryAcquire(0)) await this.#wait(0, undefined);
    return () => this.#release(0);
  }

  #tryAcquire(bytes: number): boolean {
    return this.#waiters.length === 0 && this.#take(bytes);
  }

  /** Takes a permit if one is free and the bytes fit. */
  #take(bytes: number): boolean {
    const fits = this.#tasks < this.#permits && this.#bytes + bytes <= this.#bytesMax;
    if (this.#tasks > 0 && !fits) return false;
    this.#tasks += 1;
    this.#bytes += bytes;
    return true;
  }

  #wait(bytes: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiters.splice(this.#waiters.indexOf(waiter), 1);
        reject(signal?.reason);
        // Smaller tasks may have been waiting behind this one.
        this.#admitWaiters();
      };
      const admit = (): void => {
        signal?.removeEventListener('abort', leave);
        resolve();
      };
      const waiter = { bytes, admit };
      this.#waiters.push(waiter);
      signal?.addEventListener('abort', leave, { once: true });
    });
  }

  #release(bytes: number): void {
    this.#tasks -= 1;
    this.#bytes -= bytes;
    this.#admitWaiters();
  }

  #admitWaiters(): void {
    while (this.#waiters[0] !== undefined && this.#take(this.#waiters[0].bytes))
      this.#waiters.shift()?.admit();
  }
}
