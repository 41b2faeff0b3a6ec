/** Limits the bytes that wait to be stored to what the peers can store in a second. */
import { LIMITS } from '@holdfast/protocol';

/** Milliseconds that it should take to store a full window. A recall or an `fsync` waits that long. */
const DRAIN_MS = 1_000;
/** The initial and smallest window. It lets one chunk be sent while the one before is flushed. */
const BYTES_MIN = 2 * 2 ** 20;

/** Measures how many bytes are stored while each chunk or batch is in flight. */
export class WriteThrottle {
  readonly #nowMs: () => number;
  #windowBytes = BYTES_MIN;
  #waitingBytes = 0;
  #storedBytes = 0;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** The window: the bytes that the peers store in a second, from 2 MiB to LIMITS.dirtyBytesMax. */
  get bytes(): number {
    return this.#windowBytes;
  }

  /** Whether programs have to wait until a chunk is stored, or has failed. */
  get isFull(): boolean {
    return this.#waitingBytes >= this.#windowBytes;
  }

  /** Whether nothing is in flight. */
  get isEmpty(): boolean {
    return this.#waitingBytes === 0;
  }

  /** Counts `bytes` as in flight until `storing` settles, and passes on its outcome. */
  async count<T>(bytes: number, storing: Promise<T>): Promise<T> {
    const [startMs, storedBefore] = [this.#nowMs(), this.#storedBytes];
    this.#waitingBytes += bytes;
    try {
      const stored = await storing;
      this.#storedBytes += bytes;
      this.#measured(this.#storedBytes - storedBefore, this.#nowMs() - startMs);
      return stored;
    } finally {
      this.#waitingBytes -= bytes;
    }
  }

  #measured(bytes: number, tookMs: number): void {
    const fitting = Math.min(LIMITS.dirtyBytesMax, (bytes * DRAIN_MS) / Math.max(1, tookMs));
    // If a chunk was stored in time, a low rate only means that programs wrote little.
    this.#windowBytes = Math.max(fitting, tookMs > DRAIN_MS ? BYTES_MIN : this.#windowBytes);
  }
}
