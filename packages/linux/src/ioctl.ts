/** Requests to a device or a file system: ioctl(2). */
import { inThread, libc, orErrno, orThrow } from './libc.ts';

const cIoctl = libc.func('int ioctl(int fd, unsigned long request, void *argument)');

/** linux/fs.h, of 64-bit machines; the argument is an int all the same. */
const FS_IOC_GETFLAGS = 0x8008_6601;
const FS_IOC_SETFLAGS = 0x4008_6602;
const FS_IMMUTABLE_FL = 0x10;

/** In a thread of the pool: its result, or the negative errno. */
export function ioctl(descriptor: number, request: number, argument?: Buffer): Promise<number> {
  return inThread(cIoctl, descriptor, request, argument ?? null);
}

/** For a request that does not wait. Throws an error with the `code` of its errno. */
export function ioctlSync(descriptor: number, request: number, argument: Buffer): void {
  orThrow(orErrno(cIoctl(descriptor, request, argument)));
}

/**
 * chattr(1) +i on an open file or directory: 0 or the negative errno. Needs CAP_LINUX_IMMUTABLE and a file
 * system that knows it; not every one does.
 */
export function makeImmutable(descriptor: number): number {
  const flags = new Int32Array(2);
  const got = orErrno(cIoctl(descriptor, FS_IOC_GETFLAGS, flags));
  if (got < 0 || ((flags[0] ?? 0) & FS_IMMUTABLE_FL) !== 0) return got;
  flags[0] = (flags[0] ?? 0) | FS_IMMUTABLE_FL;
  return orErrno(cIoctl(descriptor, FS_IOC_SETFLAGS, flags));
}
