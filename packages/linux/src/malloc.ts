/** Settings of glibc's malloc. They are looked up when they are called, since not every C library has them. */
import { libc } from './libc.ts';

/** malloc.h */
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
const M_ARENA_MAX = -8;
/** Bytes up to which malloc raises its mmap threshold by itself, and its trim threshold to twice that: mallopt(3). */
const MMAP_THRESHOLD_MAX = 32 * 2 ** 20;

function mallopt(parameter: number, value: number): void {
  libc.func('int mallopt(int parameter, int value)')(parameter, value);
}

/** Has all threads share so many arenas. */
export function limitArenas(count: number): void {
  mallopt(M_ARENA_MAX, count);
}

/**
 * Runs `free`, and returns to the kernel the memory that is free then. malloc_trim(3) leaves the top of each thread's arena
 * alone, which may have 64 MiB. Only free(3) trims that, so the threshold for it is 0 meanwhile.
 */
export async function trimMalloc(free: () => Promise<void>): Promise<void> {
  // Once one threshold is set, malloc adjusts neither. With small ones, each large buffer would cost page faults.
  mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_MAX);
  mallopt(M_TRIM_THRESHOLD, 0);
  try {
    await free();
    libc.func('int malloc_trim(size_t pad)')(0);
  } finally {
    mallopt(M_TRIM_THRESHOLD, 2 * MMAP_THRESHOLD_MAX);
  }
}
