/** Reads from the kernel's cache of a file, and has the kernel drop it. */
import type { FileHandle } from 'node:fs/promises';
import { HoldfastError } from '@holdfast/protocol';
import koffi from 'koffi';
import { inThread, libc } from './libc.ts';

const fadvise = libc.func('int posix_fadvise(int fd, int64_t offset, int64_t length, int advice)');
const preadv2 = libc.func('long preadv2(int fd, void *vector, int count, int64_t at, int flags)');
/** For cachestat(2), which has no function in glibc. */
const syscall = libc.func(
  'long syscall(long number, long fd, void *range, void *counts, long flags)',
);
/** Bytes of a page of the kernel's cache. */
const PAGE_BYTES = libc.func('int getpagesize()')() as number;
/** linux/fadvise.h */
const POSIX_FADV_DONTNEED = 4;
/** linux/fs.h */
const RWF_NOWAIT = 8;
/** The same on x64 and arm64. */
const CACHESTAT = 451;

/** struct cachestat_range, struct cachestat and struct iovec. */
const range = new BigUint64Array(2);
const counts = new BigUint64Array(5);
const vector = new BigUint64Array(2);

/**
 * Fills `into` from a file, if the kernel has all of these bytes in its cache, and returns whether it did. It never waits for
 * the disk. Open the file with O_NOATIME, or the kernel may wait to note the access.
 */
export function readCached(descriptor: number, into: Uint8Array, position: number): boolean {
  // Newer kernels start to read what is missing despite RWF_NOWAIT, and that waits while the disk's queue is full.
  // All of them have cachestat(2). Where that call fails, the read decides.
  range[0] = BigInt(position);
  range[1] = BigInt(into.length);
  if (syscall(CACHESTAT, descriptor, range, counts, 0) === 0) {
    const pages = Math.ceil(((position % PAGE_BYTES) + into.length) / PAGE_BYTES);
    if (Number(counts[0]) < pages) return false;
  }
  vector[0] = koffi.address(into);
  vector[1] = range[1];
  return preadv2(descriptor, vector, 1, position, RWF_NOWAIT) === into.length;
}

/**
 * Has the next reads of a file come from the disk: drops its pages from the kernel's cache, once what was
 * written is flushed (posix_fadvise(2)). Throws DISK_FAILED.
 */
export async function dropCachedPages(file: FileHandle): Promise<void> {
  await file.datasync();
  // The error is the result itself; errno is not set.
  const error = fadvise(file.fd, 0, 0, POSIX_FADV_DONTNEED) as number;
  if (error !== 0) throw new HoldfastError('DISK_FAILED', `posix_fadvise failed: errno ${error}`);
}

/** Drops the pages of a file that nobody has changed or mapped from the kernel's cache, without flushing it. */
export async function forgetCachedPages(file: FileHandle): Promise<void> {
  await inThread(fadvise, file.fd, 0, 0, POSIX_FADV_DONTNEED);
}
