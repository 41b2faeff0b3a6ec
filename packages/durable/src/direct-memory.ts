/** Memory from which a disk takes bytes directly. */
import koffi from 'koffi';

/** Bytes of a page of memory, and of a block of most disks. */
const PAGE_BYTES = 4096;
const HUGE_PAGE_BYTES = 2 * 2 ** 20;
const MADV_HUGEPAGE = 14;

const cMadvise = koffi.load(null).func('int madvise(void *address, size_t length, int advice)');

/** One buffer for direct writes, which grows as needed. */
export class DirectMemory {
  #memory: Buffer = Buffer.alloc(0);

  /**
   * `parts` one behind the other, to be written at `position` of a file; valid until the next call. They begin as far into a
   * page of memory as into a block of the file. Otherwise each page would end in the middle of a block, which made a virtual
   * disk three times slower.
   */
  joined(parts: readonly Uint8Array[], position: number): Buffer {
    const start = position % PAGE_BYTES;
    const end = parts.reduce((sum, part) => sum + part.length, start);
    if (end > this.#memory.length) this.#memory = alignedMemory(2 ** Math.ceil(Math.log2(end)));
    let at = start;
    for (const part of parts) {
      this.#memory.set(part, at);
      at += part.length;
    }
    return this.#memory.subarray(start, end);
  }
}

/** So many bytes, from the beginning of a page on. From huge pages, a disk gets a few long pieces and not thousands of short ones. */
function alignedMemory(bytes: number): Buffer {
  const isHuge = bytes >= HUGE_PAGE_BYTES;
  const pageBytes = isHuge ? HUGE_PAGE_BYTES : PAGE_BYTES;
  const whole = Buffer.allocUnsafeSlow(bytes + pageBytes);
  const start = pageBytes - Number(koffi.address(whole) % BigInt(pageBytes));
  const memory = whole.subarray(start, start + bytes);
  // Only a wish: where the kernel refuses, small pages do as well.
  if (isHuge) cMadvise(memory, bytes, MADV_HUGEPAGE);
  return memory;
}
