/** The disk space of a file, and its holes. */
import type { FileHandle } from 'node:fs/promises';
import { constants } from 'node:os';
import { inThread, libc, orErrno } from './libc.ts';

const cFallocate = libc.func('int fallocate(int fd, int mode, int64_t offset, int64_t length)');
const cSeek = libc.func('int64_t lseek(int fd, int64_t offset, int whence)');

/** FALLOC_FL_PUNCH_HOLE and FALLOC_FL_KEEP_SIZE. */
const PUNCH_HOLE = 3;
/** linux/fs.h */
const SEEK_DATA = 3;
const SEEK_HOLE = 4;

/** What {@link nextData} returns when only a hole follows. */
export const NO_DATA = -constants.errno.ENXIO;

/** Makes a file at least `bytes` long, with space on the disk for all of it: 0 or the negative errno. */
export function allocate(descriptor: number, bytes: number): number {
  return orErrno(cFallocate(descriptor, 0, 0, bytes));
}

/** Like {@link allocate}, in a thread of the pool. False when the file system cannot, or has no space. */
export async function preallocate(file: FileHandle, bytes: number): Promise<boolean> {
  return (await inThread(cFallocate, file.fd, 0, 0, bytes)) === 0;
}

/** Frees bytes of a file, which then read as zeros: 0 or the negative errno. */
export function punchHole(descriptor: number, offset: number, length: number): number {
  return orErrno(cFallocate(descriptor, PUNCH_HOLE, offset, length));
}

/** Like {@link punchHole}, in a thread of the pool. Resolves to whether that worked. */
export async function punchHoleInThread(
  descriptor: number,
  offset: number,
  length: number,
): Promise<boolean> {
  return (await inThread(cFallocate, descriptor, PUNCH_HOLE, offset, length)) === 0;
}

/** The next data at or behind an offset, [start, end), or the negative errno. Moves the position of the file. */
export function nextData(fd: number, offset: number): { start: number; end: number } | number {
  const start = orErrno(Number(cSeek(fd, offset, SEEK_DATA)));
  if (start < 0) return start;
  const end = orErrno(Number(cSeek(fd, start, SEEK_HOLE)));
  return end < 0 ? end : { start, end };
}

/**
 * An offset, `from` or later, behind which a file has only holes and space that was set aside. Where the file system cannot
 * tell, it is the file's size. Moves the position of the file.
 */
export async function writtenEnd(file: FileHandle, from: number): Promise<number> {
  for (let end = from; ;) {
    const found = nextData(file.fd, end);
    if (found === NO_DATA) return end;
    if (typeof found === 'number' || found.end <= end)
      return Math.max(from, (await file.stat()).size);
    end = found.end;
  }
}
