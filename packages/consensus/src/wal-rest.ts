/** Notices that the work on a log has ended. It has no timer while there is nothing to give back. */

/** Bytes in one interval below which a log is at rest: sessions and history write a little all the time. */
const REST_BYTES_MAX = 2 ** 20;

/** Looks at how much was written, from {@link RestWatch.grew} until the log is small again. */
export class RestWatch {
  readonly #intervalMs: number;
  readonly #shrink: () => boolean;
  #timer: NodeJS.Timeout | undefined;
  #bytes = 0;
  #isResting = false;
  #isStopped = false;

  /** `shrink` is called after each interval of rest, until it returns false: nothing was left to do. */
  constructor(intervalMs: number, shrink: () => boolean) {
    this.#intervalMs = intervalMs;
    this.#shrink = shrink;
  }

  /** Whether the log is being shrunk. */
  get isResting(): boolean {
    return this.#isResting;
  }

  wrote(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes >= REST_BYTES_MAX) this.#isResting = false;
  }

  /** The log may be larger than it need be at rest. */
  grew(): void {
    if (this.#timer !== undefined || this.#isStopped) return;
    this.#bytes = 0;
    this.#timer = setTimeout(() => this.#look(), this.#intervalMs).unref();
  }

  #look(): void {
    this.#timer = undefined;
    this.#isResting = this.#bytes < REST_BYTES_MAX;
    if (!this.#isResting || this.#shrink()) this.grew();
    else this.#isResting = false;
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }
}
