/** Finds the data in a blob. A backup does not say where holes were: they are zeros in it. */
import type { ByteRange } from '@holdfast/file-tree';
import { BACKUP_LIMITS } from '../limits.ts';

/** One block of a file system. */
const ZEROS = Buffer.alloc(4096);

/**
 * What lies between long runs of zero blocks, ascending; nothing when all is zeros. `offset` is the place
 * of `bytes` in their file, and the ranges are places in that file.
 */
export function dataRuns(bytes: Uint8Array, offset: number): ByteRange[] {
  const runs: ByteRange[] = [];
  let [start, end] = [0, 0];
  const close = (): void => {
    if (end > start) runs.push({ offset: offset + start, length: end - start });
  };
  for (let at = 0, next = 0; at < bytes.length; at = next) {
    next = Math.min(bytes.length, at + ZEROS.length - ((offset + at) % ZEROS.length));
    if (bytes[at] === 0 && ZEROS.compare(bytes, at, next, 0, next - at) === 0) continue;
    if (at - end >= BACKUP_LIMITS.restoredHoleBytesMin) {
      close();
      start = at;
    }
    end = next;
  }
  if (end > 0 && bytes.length - end < BACKUP_LIMITS.restoredHoleBytesMin) end = bytes.length;
  close();
  return runs;
}
