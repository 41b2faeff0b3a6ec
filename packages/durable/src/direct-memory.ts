/** Memory from which a disk takes bytes directly. */
import { alignedMemory, PAGE_BYTES } from '@holdfast/linux/memory';

/** A larger buffer is kept only for so many milliseconds after the last write that needed it. */
const KEPT = { bytes: 2 ** 20, ms: 10_000 };

/** One buffer for direct writes, which grows as needed. */
export class DirectMemory {
  #memory: Buffer = Buffer.alloc(0);
  #trim: NodeJS.Timeout | undefined;

  /**
   * `parts` one behind the other, to be written at `position` of a file; valid until the next call. They begin as far into a
   * page of memory as into a block of the file. Otherwise each page would end in the middle of a block, which made a virtual
   * disk three times slower.
   */
  joined(parts: readonly Uint8Array[], position: number): Buffer {
    const start = position % PAGE_BYTES;
    const end = parts.reduce((sum, part) => sum + part.length, start);
    if (end > this.#memory.length) this.#memory = alignedMemory(2 ** Math.ceil(Math.log2(end)));
    if (end > KEPT.bytes) this.#trimLater();
    let at = start;
    for (const part of parts) {
      this.#memory.set(part, at);
      at += part.length;
    }
    return this.#memory.subarray(start, end);
  }

  #trimLater(): void {
    this.#trim ??= setTimeout(() => {
      this.#memory = Buffer.alloc(0);
    }, KEPT.ms).unref();
    this.#trim.refresh();
  }
}
