/** Remembers a checksum of each page that the kernel got under a delegation. */
import { crc32 } from 'node:zlib';
import type { PlacedBytes } from '@holdfast/protocol';
import { PAGE_BYTES } from './twins.ts';

/** Pages whose checksums share an array. */
const RUN_PAGES = 256;
const RUN_BYTES = RUN_PAGES * PAGE_BYTES;
const ZEROS = new Uint8Array(PAGE_BYTES);
const UNKNOWN = 0;

/** The checksums of consecutive pages. */
export interface ChecksumRun {
  readonly offset: number;
  readonly checksums: Uint32Array;
}

/** The checksums of whole pages, with zeros after the end of the bytes. */
export function checksumsOf({ offset, bytes }: PlacedBytes): ChecksumRun {
  const checksums = new Uint32Array(Math.ceil(bytes.length / PAGE_BYTES)).map((_, index) => {
    const page = bytes.subarray(index * PAGE_BYTES, (index + 1) * PAGE_BYTES);
    const ofBytes = crc32(page);
    const whole = page.length < PAGE_BYTES ? crc32(ZEROS.subarray(page.length), ofBytes) : ofBytes;
    return whole === UNKNOWN ? 1 : whole;
  });
  return { offset, checksums };
}

/** Says of the pages that these bytes touch that their content is not known. */
export function unknownChecksums({ offset, bytes }: PlacedBytes): ChecksumRun {
  const start = offset - (offset % PAGE_BYTES);
  const pages = Math.ceil((offset + bytes.length - start) / PAGE_BYTES);
  return { offset: start, checksums: new Uint32Array(pages).fill(UNKNOWN) };
}

/**
 * The checksums of one file. They show whether it still has what the kernel got, after the delegation may have been revoked while
 * the mount had no daemon.
 */
export class PageChecksums {
  readonly #runs = new Map<number, Uint32Array>();

  get runs(): ChecksumRun[] {
    return [...this.#runs].map(([offset, checksums]) => ({ offset, checksums }));
  }

  /** Returns whether anything has changed. */
  set({ offset, checksums }: ChecksumRun): boolean {
    let isChanged = false;
    for (const [index, checksum] of checksums.entries()) {
      const at = offset + index * PAGE_BYTES;
      if (this.#at(at) === checksum) continue;
      const run = this.#runs.get(at - (at % RUN_BYTES)) ?? new Uint32Array(RUN_PAGES);
      run[(at % RUN_BYTES) / PAGE_BYTES] = checksum;
      this.#runs.set(at - (at % RUN_BYTES), run);
      isChanged = true;
    }
    return isChanged;
  }

  /** Whether a page is known to have had these bytes. */
  matches(page: PlacedBytes): boolean {
    return this.#at(page.offset) === checksumsOf(page).checksums[0];
  }

  #at(offset: number): number {
    const inRun = offset % RUN_BYTES;
    return this.#runs.get(offset - inRun)?.[inRun / PAGE_BYTES] ?? UNKNOWN;
  }
}
