/** Keeps a replica that has much to apply from blocking its process. */
import { setImmediate } from 'node:timers/promises';

/** Bytes of entries that are applied in one go, or one entry. */
export const APPLY_BYTES_MAX = 128 * 1024;
/** Milliseconds of applying after which the event loop gets a turn. */
const RUN_MS_MAX = 20;
/** With more bytes left to apply it gets none. So no more entries come in, and the log of a slow replica stays bounded. */
const BACKLOG_BYTES_MAX = 128 * 2 ** 20;

/** Adds up the time spent in applying. */
export class ApplyPace {
  readonly #backlogBytes: () => number;
  #runMs = 0;
  #pause: Promise<void> | undefined;

  /** `backlogBytes`: of the entries that are committed and not applied. */
  constructor(backlogBytes: () => number) {
    this.#backlogBytes = backlogBytes;
  }

  /** Some entries have taken so many milliseconds. Returns what the next ones have to wait for, if anything. */
  after(ms: number): Promise<void> | undefined {
    this.#runMs += ms;
    if (this.#runMs < RUN_MS_MAX || this.#pause !== undefined) return this.#pause;
    this.#runMs = 0;
    if (this.#backlogBytes() > BACKLOG_BYTES_MAX) return undefined;
    this.#pause = setImmediate().then(() => {
      this.#pause = undefined;
    });
    return this.#pause;
  }
}
