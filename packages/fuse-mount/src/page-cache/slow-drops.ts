/** Speeds up a drop that has many stored pages to write back. */

import { type NodeReference, nodeKey } from '@holdfast/protocol';
import { PAGE_BYTES } from './twins.ts';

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
  #row: { readonly file: string; readonly pages: number; readonly end: number } | undefined;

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

  /** A program reads, writes or syncs a file. Each such call has pages written back, which is no sign of a drop. */
  called(node: NodeReference): void {
    if (this.#row !== undefined && this.#row.file === nodeKey(node)) this.#row = undefined;
  }

  /** The kernel has sent pages to write back. */
  writingBack(node: NodeReference, offset: number, length: number): void {
    const { flush, nowMs } = this.#options;
    this.#writeBacks += 1;
    // The kernel also drops by itself, at an open or a new size. That shows in neighbours that come one by one.
    const [file, last] = [nodeKey(node), this.#row];
    const goesOn = last?.file === file && last.end === offset && length <= PAGE_BYTES;
    this.#row = { file, pages: goesOn ? last.pages + 1 : 0, end: offset + length };
    const count = this.#drops === 0 ? this.#row.pages : this.#writeBacks;
    if (count < WRITE_BACKS_MIN || nowMs() < this.#flushAtMs) return;
    this.#flushAtMs = Number.POSITIVE_INFINITY;
    void flush().then(() => {
      this.#writeBacks = 0;
      this.#flushAtMs = nowMs() + FLUSH_PAUSE_MS;
    });
  }
}
