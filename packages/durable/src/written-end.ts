/** Finds out how much of a file was ever written. */
import type { FileHandle } from 'node:fs/promises';
import { constants } from 'node:os';
import koffi from 'koffi';

const lseek = koffi.load(null).func('int64_t lseek(int fd, int64_t offset, int whence)');
/** linux/fs.h */
const SEEK_DATA = 3;
const SEEK_HOLE = 4;

/**
 * An offset, `from` or later, behind which a file has only holes and space that was set aside (lseek(2), which Node.js does
 * not have). Where the file system cannot tell, it is the file's size. Moves the position of the file.
 */
export async function writtenEnd(file: FileHandle, from: number): Promise<number> {
  for (let end = from; ;) {
    const start = Number(lseek(file.fd, end, SEEK_DATA));
    if (start < 0 && koffi.errno() === constants.errno.ENXIO) return end;
    const hole = start < 0 ? -1 : Number(lseek(file.fd, start, SEEK_HOLE));
    if (hole <= end) return Math.max(from, (await file.stat()).size);
    end = hole;
  }
}
