/** Settings of glibc's malloc. They are looked up when they are called, since not every C library has them. */
import { libc } from './libc.ts';

/** malloc.h */
const M_ARENA_MAX = -8;

/** Has all threads share so many arenas. */
export function limitArenas(count: number): void {
  libc.func('int mallopt(int parameter, int value)')(M_ARENA_MAX, count);
}

/** Returns to the kernel the memory that is free. */
export function trimMalloc(): void {
  libc.func('int malloc_trim(size_t pad)')(0);
}
