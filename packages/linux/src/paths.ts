/** Makes special files, sets times to the nanosecond, and renames with a flag. Paths are latin1 text. */
import { AT_FDCWD, cString, libc, orErrno } from './libc.ts';

// glibc has a function for mknod only from 2.33 on.
const cMknodAt = libc.func('syscall', 'int', [
  'long',
  'long',
  'const uint8_t *',
  'long',
  'uint64_t',
]);
const cUtimens = libc.func(
  'int utimensat(int directory, const uint8_t *path, const uint8_t *times, int flags)',
);
const cRename = libc.func(
  'int renameat2(int from, const uint8_t *fromPath, int to, const uint8_t *toPath, uint32_t flags)',
);

/** asm/unistd_64.h, and asm-generic/unistd.h for arm64. */
const SYS_MKNODAT = process.arch === 'arm64' ? 33 : 259;
const AT_SYMLINK_NOFOLLOW = 0x100;
const RENAME_FLAGS = { noreplace: 1, exchange: 2 } as const;
const NS_PER_S = 1_000_000_000n;

/** mknod(2), `mode` with the type: 0 or the negative errno. */
export function makeNode(path: string, mode: number, device: bigint): number {
  return orErrno(cMknodAt(SYS_MKNODAT, AT_FDCWD, cString(path), mode, device));
}

/** utimensat(2) on the name itself, nanoseconds since the epoch: 0 or the negative errno. */
export function setTimes(path: string, atimeNs: bigint, mtimeNs: bigint): number {
  const times = Buffer.alloc(32);
  for (const [at, ns] of [
    [0, atimeNs],
    [16, mtimeNs],
  ] as const) {
    const rest = ((ns % NS_PER_S) + NS_PER_S) % NS_PER_S;
    times.writeBigInt64LE((ns - rest) / NS_PER_S, at);
    times.writeBigInt64LE(rest, at + 8);
  }
  return orErrno(cUtimens(AT_FDCWD, cString(path), times, AT_SYMLINK_NOFOLLOW));
}

/** renameat2(2) with a flag: 0 or the negative errno. */
export function renameWith(from: string, to: string, flag: keyof typeof RENAME_FLAGS): number {
  const paths = [AT_FDCWD, cString(from), AT_FDCWD, cString(to)] as const;
  return orErrno(cRename(...paths, RENAME_FLAGS[flag]));
}
