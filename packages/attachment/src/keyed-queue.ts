/** Runs the calls for one volume one after the other. */
import { withDeadline } from '@holdfast/runtime';

/** Milliseconds for which work waits for the work before it; the engine gives up after 60,000. */
const WAIT_MS = 30_000;

/** Runs the work of one key in the order of its arrival; different keys do not wait for each other. */
export class KeyedQueue {
  readonly #tails = new Map<string, Promise<unknown>>();

  /**
   * Resolves to the answer of `work`, which starts when all earlier work of the key has ended.
   * DEADLINE, and it never starts, when that takes longer than 30 s.
   */
  async run<T>(key: string, work: () => Promise<T>): Promise<T> {
    const before = this.#tails.get(key) ?? Promise.resolve();
    const waited = withDeadline(`the calls before this one for '${key}'`, WAIT_MS, () => before);
    const own = waited.then(work);
    // Also when this one gives up, those after it wait for all before it.
    const tail = Promise.allSettled([before, own]);
    this.#tails.set(key, tail);
    const forget = (): void => {
      if (this.#tails.get(key) === tail) this.#tails.delete(key);
    };
    void tail.then(forget); // never rejects
    return own;
  }
}
