/** The C library, and how its failures reach us. Only the files of this package use it. */
import { getSystemErrorName } from 'node:util';
import koffi from 'koffi';

/** Symbols of the C library that the process runs with, glibc or musl. */
export const libc = koffi.load(null);

/** fcntl.h: a relative path begins at the working directory. */
export const AT_FDCWD = -100;

/** The result of the call that was just made, or its negative errno. */
export function orErrno(result: number): number {
  return result < 0 ? -koffi.errno() : result;
}

/** Makes a call in a thread of the pool, since it may wait. Resolves to its result, or the negative errno. */
export function inThread(
  call: ReturnType<typeof libc.func>,
  ...args: readonly unknown[]
): Promise<number> {
  return new Promise((resolve, reject) => {
    call.async(...args, (error: Error | null, result: number) => {
      if (error) reject(error);
      else resolve(orErrno(result));
    });
  });
}

/** Passes a result on. For a negative errno it throws an error with a `code`, as Node.js does. */
export function orThrow(result: number): number {
  if (result >= 0) return result;
  const code = getSystemErrorName(result);
  throw Object.assign(new Error(code), { code });
}

/** Latin1 text as C takes it, so that a name may have any bytes. */
export function cString(text: string): Buffer {
  return Buffer.from(`${text}\0`, 'latin1');
}
