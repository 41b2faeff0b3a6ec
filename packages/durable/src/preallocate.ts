/** Has the file system keep space for a file that will grow. */
import type { FileHandle } from 'node:fs/promises';
import koffi from 'koffi';

const fallocate = koffi
  .load(null)
  .func('int fallocate(int fd, int mode, int64_t offset, int64_t length)');

/**
 * Makes a file at least `bytes` long, with space on the disk for all of it (fallocate(2), which Node.js does not have).
 * False when the file system cannot, or has no space.
 */
export function preallocate(file: FileHandle, bytes: number): Promise<boolean> {
  return new Promise((resolve) => {
    fallocate.async(file.fd, 0, 0, bytes, (_error: unknown, result: number) =>
      resolve(result === 0),
    );
  });
}
