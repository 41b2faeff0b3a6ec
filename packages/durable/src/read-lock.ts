/** Takes a read lock on a file that cannot be written. */
import type { FileHandle } from 'node:fs/promises';
import { constants } from 'node:os';
import koffi from 'koffi';

const fcntl = koffi.load(null).func('int fcntl(int fd, int command, void *lock)');
/** asm-generic/fcntl.h */
const F_OFD_SETLK = 37;
/** Bytes of `struct flock` on 64-bit Linux. All zeros mean F_RDLCK for the whole file. */
const FLOCK_BYTES = 32;

/**
 * Locks a whole file for reading until it is closed (fcntl(2), which Node.js does not have). Returns
 * false if a process has a write lock on it, in whichever container. LevelDB takes such a lock.
 * On a file system without locks it returns true.
 */
export function tryReadLock(file: FileHandle): boolean {
  if (fcntl(file.fd, F_OFD_SETLK, Buffer.alloc(FLOCK_BYTES)) === 0) return true;
  const errno = koffi.errno();
  return errno !== constants.errno.EAGAIN && errno !== constants.errno.EACCES;
}
