/** Speeds up a drop that has many stored pages to write back. */

import { type NodeReference, nodeKey } from '@holdfast/protocol';
import { PAGE_BYTES } from './twins.ts';

/** Write-backs during drops after which a flush, which starts a process, is worth its cost. */
export const WRITE_BACKS_MIN = 32;
/** Milliseconds between two flushes at least. */
export const FLUSH_PAUSE_MS = 500;

/** What {@link SlowDrops} works with. */
export interface SlowDropsOptions {
  /** Makes the kernel start to write back all dirty pages of the mount. Never rejects. */
  readonly flush: () => Promise<void>;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/**
 * In a drop, the kernel writes back one page and waits for the answer before it takes the next: 2 MiB/s when each is a commit.
 * Its flusher thread sends up to 1 MiB in a request, and many requests at a time. So this class wakes the flusher, which overtakes the drop.
 */
export class SlowDrops {
  readonly #options: SlowDropsOptions;
  #drops = 0;
  #writeBacks = 0;
  #flushAtMs = 0;
  /** The current run of consecutive single-page write-backs, and the offset that would continue it. */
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

  /** Records a read, write or fsync by a program. Such calls cause write-backs too, which must not be taken for a drop. */
  called(node: NodeReference): void {
    if (this.#row !== undefined && this.#row.file === nodeKey(node)) this.#row = undefined;
  }

  /** The kernel has sent pages to write back. */
  writingBack(node: NodeReference, offset: number, length: number): void {
    const { flush, nowMs } = this.#options;
    this.#writeBacks += 1;
    // The kernel also drops pages by itself, at an open or a size change. That shows as a run of consecutive single pages.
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
