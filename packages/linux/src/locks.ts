/** Locks on whole files. Neither waits, and each ends with its descriptor. */
import type { FileHandle } from 'node:fs/promises';
import { constants } from 'node:os';
import { libc, orErrno } from './libc.ts';

const cFlock = libc.func('int flock(int fd, int operation)');
const cFcntl = libc.func('int fcntl(int fd, int command, void *lock)');

/** LOCK_EX and LOCK_NB of flock(2). */
const EXCLUSIVE_AT_ONCE = 2 | 4;
/** asm-generic/fcntl.h */
const F_OFD_SETLK = 37;
/** Bytes of `struct flock` on 64-bit Linux. All zeros mean F_RDLCK for the whole file. */
const FLOCK_BYTES = 32;

/** Takes an exclusive flock(2). False: somebody else has it. */
export function tryExclusiveLock(descriptor: number): boolean {
  return cFlock(descriptor, EXCLUSIVE_AT_ONCE) === 0;
}

/**
 * Takes a read lock of fcntl(2), which a file that cannot be written allows too. False if a process has a write lock on it, in
 * whichever container. LevelDB takes such a lock. On a file system without locks it returns true.
 */
export function tryReadLock(file: FileHandle): boolean {
  const errno = -orErrno(cFcntl(file.fd, F_OFD_SETLK, Buffer.alloc(FLOCK_BYTES)));
  return errno !== constants.errno.EAGAIN && errno !== constants.errno.EACCES;
}
