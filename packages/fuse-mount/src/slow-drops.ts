/** Speeds up a drop that has many stored pages to write back. */
import { PAGE_BYTES } from './page-originals.ts';

/** Write-backs during drops after which it is worth starting a program. */
export const WRITE_BACKS_MIN = 32;
/** Milliseconds between two flushes at least. */
export const FLUSH_PAUSE_MS = 500;

/** What {@link SlowDrops} works with. */
export interface SlowDropsOptions {
  /** Has the kernel start to write back all stored pages of the mount. Never rejects. */
  readonly flush: () => Promise<void>;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/**
 * In a drop, the kernel writes back one page and waits for the answer before it takes the next: 2 MiB/s when each is a commit.
 * Its flusher thread sends up to 1 MiB in a request, and many requests at a time. So that one is woken, and gets ahead of the drop.
 */
export class SlowDrops {
  readonly #options: SlowDropsOptions;
  #drops = 0;
  #writeBacks = 0;
  #flushAtMs = 0;
  /** Single pages that came one behind the other, and the offset that would go on with them. */
  #inRow = 0;
  #rowEnd = 0;

  constructor(options: SlowDropsOptions) {
    this.#options = options;
  }

  /** Waits for a drop that has been started. */
  async watch(drop: Promise<void>): Promise<void> {
    if (this.#drops === 0) this.#writeBacks = 0;
    this.#drops += 1;
    try {
      await drop;
    } finally {
      this.#drops -= 1;
    }
  }

  /** A program has synced: page after page may be its own way of writing. */
  synced(): void {
    this.#inRow = 0;
  }

  /** The kernel has sent pages to write back. */
  writingBack(offset: number, length: number): void {
    const { flush, nowMs } = this.#options;
    this.#writeBacks += 1;
    // The kernel also drops by itself, at an open or a new size. Only a drop sends neighbours one by one.
    this.#inRow = offset === this.#rowEnd && length <= PAGE_BYTES ? this.#inRow + 1 : 0;
    this.#rowEnd = offset + length;
    const count = this.#drops === 0 ? this.#inRow : this.#writeBacks;
    if (count < WRITE_BACKS_MIN || nowMs() < this.#flushAtMs) return;
    this.#flushAtMs = Number.POSITIVE_INFINITY;
    void flush().then(() => {
      this.#writeBacks = 0;
      this.#flushAtMs = nowMs() + FLUSH_PAUSE_MS;
    });
  }
}
