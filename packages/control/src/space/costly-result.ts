/** Keeps a result that takes long to work out, so that a page which asks again and again costs little. */
import { withDeadline } from '@holdfast/runtime';

/** A result is kept for so many times as long as its work took, so that takes at most 5 % of the time. */
const KEPT_TIMES = 20;

/** Nothing is worked out unless somebody asks, and only one run is under way at a time. */
export class CostlyResult<T> {
  readonly #nowMs: () => number;
  #last: { readonly value: T; readonly keptUntilMs: number } | undefined;
  #running: Promise<T> | undefined;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /**
   * The last result while it is kept, and else a new one. If that takes more than `waitMs` or fails, the answer is the
   * last one after all, and the work goes on. Without a last one it throws DEADLINE, or the failure.
   */
  async get(waitMs: number, work: () => Promise<T>): Promise<T> {
    const last = this.#last;
    if (last !== undefined && this.#nowMs() < last.keptUntilMs) return last.value;
    this.#running ??= this.#run(work).finally(() => {
      this.#running = undefined;
    });
    const running = this.#running;
    try {
      return await withDeadline('counting', waitMs, () => running);
    } catch (error) {
      if (last === undefined) throw error;
      return last.value;
    }
  }

  async #run(work: () => Promise<T>): Promise<T> {
    const beganMs = this.#nowMs();
    const value = await work();
    const nowMs = this.#nowMs();
    this.#last = { value, keptUntilMs: nowMs + KEPT_TIMES * (nowMs - beganMs) };
    return value;
  }
}
