/** Checksums for each 4 KiB of a chunk, so that a small read need not check a whole block of 64 KiB. */
import { crc32 } from 'node:zlib';
import { type CopyOnDisk, LIMITS } from '@holdfast/protocol';

const PAGE_BYTES = 4096;
const PAGES_PER_BLOCK = LIMITS.checksumBlockBytes / PAGE_BYTES;

/**
 * Keeps the value that a block's CRC-32 had after each of its pages. These values come free with the check of the block, and
 * count only while the last one is the checksum that the chunk's writer gave.
 */
export class CheckedPages {
  readonly copy: CopyOnDisk;
  readonly #sums: Uint32Array;

  constructor(copy: CopyOnDisk) {
    this.copy = copy;
    this.#sums = new Uint32Array(Math.ceil(copy.length / PAGE_BYTES));
  }

  /** Bytes of memory that the checksums take. */
  get bytes(): number {
    return this.#sums.byteLength;
  }

  /** Checks whole blocks as `matches` does, and learns the checksums of their pages. */
  learn(bytes: Uint8Array, firstBlock: number): boolean {
    const first = firstBlock * PAGES_PER_BLOCK;
    const end = first + Math.ceil(bytes.length / PAGE_BYTES);
    for (let page = first; page < end; page++)
      this.#sums[page] = this.#sumAfter(page, bytes, page - first);
    return this.#areKnown(first, end);
  }

  /** The whole pages that contain some bytes of the chunk. Undefined unless their checksums are known. */
  around(offset: number, length: number): { from: number; to: number } | undefined {
    const first = Math.floor(offset / PAGE_BYTES);
    const end = Math.ceil((offset + length) / PAGE_BYTES);
    if (offset + length > this.copy.length || !this.#areKnown(first, end)) return undefined;
    return { from: first * PAGE_BYTES, to: Math.min(end * PAGE_BYTES, this.copy.length) };
  }

  /** Whether pages, as {@link around} has named them, are sound. */
  matches(bytes: Uint8Array, from: number): boolean {
    const first = from / PAGE_BYTES;
    for (let index = 0; index * PAGE_BYTES < bytes.length; index++)
      if (this.#sumAfter(first + index, bytes, index) !== this.#sums[first + index]) return false;
    return true;
  }

  /** For a page of the chunk that is page `index` of `bytes`. */
  #sumAfter(page: number, bytes: Uint8Array, index: number): number {
    const before = page % PAGES_PER_BLOCK === 0 ? 0 : this.#sums[page - 1];
    return crc32(bytes.subarray(index * PAGE_BYTES, (index + 1) * PAGE_BYTES), before);
  }

  #areKnown(firstPage: number, endPage: number): boolean {
    const first = Math.floor(firstPage / PAGES_PER_BLOCK);
    for (let block = first; block * PAGES_PER_BLOCK < endPage; block++) {
      const last = Math.min((block + 1) * PAGES_PER_BLOCK, this.#sums.length) - 1;
      if (this.#sums[last] !== this.copy.blocks[block]) return false;
    }
    return true;
  }
}
