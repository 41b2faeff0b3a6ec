/** The memory of this process: addresses, huge pages, and mapped files. */
import koffi from 'koffi';
import { allocate } from './file-space.ts';
import { libc, orErrno } from './libc.ts';

const cMmap = libc.func(
  'void *mmap(void *address, size_t length, int protection, int flags, int fd, int64_t offset)',
);
const cPrctl = libc.func(
  'int prctl(int option, unsigned long a, unsigned long b, unsigned long c, unsigned long d)',
);
const cMadvise = libc.func('int madvise(void *address, size_t length, int advice)');

/** Bytes of a page of memory, and of a block of most disks. */
export const PAGE_BYTES = 4096;
const HUGE_PAGE_BYTES = 2 * 2 ** 20;
const MADV_HUGEPAGE = 14;
const PROT_READ_WRITE = 3;
const MAP_SHARED = 1;
const MAP_FAILED = 2n ** 64n - 1n;
const PR_SET_IO_FLUSHER = 57;

/** Where the bytes begin in memory. */
export function addressOf(bytes: Uint8Array): bigint {
  return koffi.address(bytes);
}

/** So many bytes, from the beginning of a page on. From huge pages, a disk gets a few long pieces and not thousands of short ones. */
export function alignedMemory(bytes: number): Buffer {
  const isHuge = bytes >= HUGE_PAGE_BYTES;
  const pageBytes = isHuge ? HUGE_PAGE_BYTES : PAGE_BYTES;
  const whole = Buffer.allocUnsafeSlow(bytes + pageBytes);
  const start = pageBytes - Number(addressOf(whole) % BigInt(pageBytes));
  const memory = whole.subarray(start, start + bytes);
  // Only a wish: where the kernel refuses, small pages do as well.
  if (isHuge) cMadvise(memory, bytes, MADV_HUGEPAGE);
  return memory;
}

/** The first `length` bytes of a file as memory, for the life of this process. Their disk space is allocated. Throws when that fails. */
export function mapShared(descriptor: number, length: number): Buffer {
  let result = allocate(descriptor, length);
  if (result === 0) {
    const address: unknown = cMmap(null, length, PROT_READ_WRITE, MAP_SHARED, descriptor, 0);
    if (koffi.address(address) !== MAP_FAILED) return Buffer.from(koffi.view(address, length));
    result = orErrno(-1);
  }
  throw new Error(`${length} bytes of a file cannot be mapped (errno ${-result})`);
}

/**
 * Tells the kernel that this process takes part in writing back memory, so that an allocation here
 * never waits for pages that only we can write (Linux 5.6; needs CAP_SYS_RESOURCE).
 */
export function setIoFlusher(): number {
  return orErrno(cPrctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0));
}
