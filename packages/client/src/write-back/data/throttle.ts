/** Limits the bytes that wait to be stored to what the peers take in a second. */
import { LIMITS } from '@holdfast/protocol';

/** Milliseconds that it should take to store a full window. A recall or an `fsync` waits that long. */
const DRAIN_MS = 1_000;
/** The smallest window, and the first one: a chunk is sent while the one before is flushed. */
const BYTES_MIN = 2 * 2 ** 20;

/** Measures how many bytes are stored while each chunk, or each batch, is on its way. */
export class WriteThrottle {
  readonly #nowMs: () => number;
  #windowBytes = BYTES_MIN;
  #waitingBytes = 0;
  #storedBytes = 0;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** What the peers take in a second: 2 MiB to LIMITS.dirtyBytesMax. */
  get bytes(): number {
    return this.#windowBytes;
  }

  /** Whether programs have to wait until a chunk is stored, or has failed. */
  get isFull(): boolean {
    return this.#waitingBytes >= this.#windowBytes;
  }

  /** Whether nothing is on its way. */
  get isEmpty(): boolean {
    return this.#waitingBytes === 0;
  }

  /** Counts bytes until `storing` ends, and ends as that does. */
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
    // When a chunk was in time, few bytes only mean that programs wrote little.
    this.#windowBytes = Math.max(fitting, tookMs > DRAIN_MS ? BYTES_MIN : this.#windowBytes);
  }
}
