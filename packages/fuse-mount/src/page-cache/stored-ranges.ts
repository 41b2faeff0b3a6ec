/** Chooses the ranges of stored pages that are written without a write delegation. */
import type { PlacedBytes } from '@holdfast/protocol';
import type { ReadNow } from './delegated-pages.ts';
import { PAGE_BYTES, type PageTwins } from './twins.ts';

/** Ranges of one write-back up to which each is written by itself. One costs about 0.1 ms. */
const SEPARATE_MAX = 256;

/**
 * Like PageTwins.stored. To write the bytes between two stores would undo a write to them that another host makes meanwhile.
 * So stores are joined only where they are very many, as in an array of small numbers, and only in pages that nobody else has changed.
 */
export async function storedRanges(
  twins: PageTwins,
  written: PlacedBytes,
  others: Uint8Array | undefined,
  readNow: ReadNow,
): Promise<readonly PlacedBytes[]> {
  let gaps = 0;
  const joined = twins.stored(written, others, () => ++gaps > 0);
  if (gaps === 0) return joined;
  if (joined.length + gaps <= SEPARATE_MAX) return twins.stored(written, others, () => false);
  const { offset, bytes } = written;
  const inFile = Buffer.concat(await readNow(offset, bytes.length), bytes.length);
  const isUnchanged = Array.from({ length: Math.ceil(bytes.length / PAGE_BYTES) }, (_, index) => {
    const at = index * PAGE_BYTES;
    const page = { offset: offset + at, bytes: inFile.subarray(at, at + PAGE_BYTES) };
    return twins.stored(page, others?.subarray(at)).length === 0;
  });
  const isFree = (at: number): boolean => isUnchanged[Math.floor(at / PAGE_BYTES)] === true;
  return twins.stored(written, others, (start, end) => isFree(start) && isFree(end - 1));
}
