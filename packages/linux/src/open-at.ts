/** Opens files by their handle, or below a directory without leaving its mount. Paths are latin1 text. */
import { cString, libc, orErrno } from './libc.ts';

const cOpenByHandle = libc.func(
  'int open_by_handle_at(int mount, const uint8_t *handle, int flags)',
);
const cOpenAt2 = libc.func('syscall', 'int', [
  'long',
  'long',
  'const uint8_t *',
  'const uint8_t *',
  'size_t',
]);
const cUtimens = libc.func(
  'int utimensat(int directory, const uint8_t *path, const uint8_t *times, int flags)',
);

/** open(2): a descriptor that only names a file. The same on x64 and arm64. */
export const O_PATH = 0o10000000;

const SYS_OPENAT2 = 437;
/** RESOLVE_NO_XDEV and RESOLVE_NO_SYMLINKS of linux/openat2.h. */
const STAYS_IN_MOUNT = 0x01n | 0x04n;
const AT_EMPTY_PATH = 0x1000;
const UTIME = { now: 2n ** 30n - 1n, omit: 2n ** 30n - 2n } as const;

/** open_by_handle_at(2), in the file system of the descriptor `mount`: a descriptor, or the negative errno. */
export function openByHandle(mount: number, type: number, bytes: Buffer, flags: number): number {
  const handle = Buffer.concat([Buffer.alloc(8), bytes]);
  handle.writeUInt32LE(bytes.length, 0);
  handle.writeInt32LE(type, 4);
  return orErrno(cOpenByHandle(mount, handle, flags));
}

/** openat2(2) that follows no link and enters no other mount: a descriptor, or the negative errno. */
export function openInMount(directory: number, path: string, flags: number): number {
  const how = Buffer.alloc(24);
  how.writeBigUInt64LE(BigInt(flags), 0);
  how.writeBigUInt64LE(STAYS_IN_MOUNT, 16);
  return orErrno(cOpenAt2(SYS_OPENAT2, directory, cString(path), how, how.length));
}

/** Sets times of a descriptor's file to now, by utimensat(2): 0 or the negative errno. */
export function touch(descriptor: number, which: 'both' | 'modified'): number {
  const times = Buffer.alloc(32);
  times.writeBigInt64LE(which === 'both' ? UTIME.now : UTIME.omit, 8);
  times.writeBigInt64LE(UTIME.now, 24);
  return orErrno(cUtimens(descriptor, cString(''), times, AT_EMPTY_PATH));
}
