/** Reads a directory by its descriptor, and asks for attributes past the caches of network file systems. Names are latin1 text. */
import { AT_FDCWD, cString, inThread, libc, orErrno, orThrow } from './libc.ts';

// glibc has a function for getdents64 only from 2.30 on.
const cGetdents = libc.func('syscall', 'int', ['long', 'long', 'void *', 'long']);
const cStatx = libc.func(
  'int statx(int directory, const uint8_t *name, int flags, unsigned int mask, void *found)',
);

/** asm/unistd_64.h, and asm-generic/unistd.h for arm64. */
const SYS_GETDENTS64 = process.arch === 'arm64' ? 61 : 217;
/** Bytes of names that are read at a time, as by readdir(3). */
const PAGE_BYTES = 32_768;
/** Offsets in struct linux_dirent64. */
const DIRENT = { length: 16, name: 19 } as const;
/** AT_SYMLINK_NOFOLLOW and AT_EMPTY_PATH. */
const THE_NAME_ITSELF = 0x100 | 0x1000;
const AT_STATX_FORCE_SYNC = 0x2000;
const AT_STATX_DONT_SYNC = 0x4000;
const STATX_BASIC_STATS = 0x7ff;
const STATX_BYTES = 256;
const NS_PER_S = 1_000_000_000n;

/**
 * The next names of an open directory, without '.' and '..'; undefined at its end. Unlike readdir(3) of a path, this keeps the
 * O_NOATIME of the descriptor. Throws an error with the `code` of its errno.
 */
export async function nextNames(directory: number): Promise<string[] | undefined> {
  const page = Buffer.allocUnsafe(PAGE_BYTES);
  const end = orThrow(await inThread(cGetdents, SYS_GETDENTS64, directory, page, PAGE_BYTES));
  if (end === 0) return undefined;
  const names: string[] = [];
  for (let at = 0; at < end; at += page.readUInt16LE(at + DIRENT.length)) {
    const name = page.toString('latin1', at + DIRENT.name, page.indexOf(0, at + DIRENT.name));
    if (name !== '.' && name !== '..') names.push(name);
  }
  return names;
}

/** What statx(2) tells. */
export interface InodeFacts {
  /** With the bits of the type. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly links: number;
  readonly size: number;
  readonly inode: bigint;
  readonly deviceId: bigint;
  readonly rdev: bigint;
  readonly atimeNs: bigint;
  readonly mtimeNs: bigint;
  readonly ctimeNs: bigint;
}

/**
 * statx(2) of a name in a directory, or with '' of the directory. NFS, CephFS and FUSE ask their server, where lstat(2) may answer
 * what was true a minute ago. Follows no link. Throws an error with the `code` of its errno.
 */
export async function currentFacts(directory: number, name: string): Promise<InodeFacts> {
  const found = Buffer.allocUnsafe(STATX_BYTES);
  const flags = THE_NAME_ITSELF | AT_STATX_FORCE_SYNC;
  orThrow(await inThread(cStatx, directory, cString(name), flags, STATX_BASIC_STATS, found));
  return factsIn(found);
}

const scratch = Buffer.alloc(STATX_BYTES);

/** As {@link currentFacts}, but as lstat(2) answers, and in this thread. That costs a fifth. */
export function cachedFacts(directory: number, name: string): InodeFacts {
  orThrow(orErrno(cStatx(directory, cString(name), THE_NAME_ITSELF, STATX_BASIC_STATS, scratch)));
  return factsIn(scratch);
}

/** What the kernel remembers of the file that a path leads to, so a dead server does not hold it up. Undefined on any failure. */
export function rememberedFacts(path: string): InodeFacts | undefined {
  const result = cStatx(AT_FDCWD, cString(path), AT_STATX_DONT_SYNC, STATX_BASIC_STATS, scratch);
  return result === 0 ? factsIn(scratch) : undefined;
}

function factsIn(found: Buffer): InodeFacts {
  // The offsets are those of struct statx in linux/stat.h.
  return {
    links: found.readUInt32LE(16),
    uid: found.readUInt32LE(20),
    gid: found.readUInt32LE(24),
    mode: found.readUInt16LE(28),
    inode: found.readBigUInt64LE(32),
    size: Number(found.readBigUInt64LE(40)),
    atimeNs: timeAt(found, 64),
    ctimeNs: timeAt(found, 96),
    mtimeNs: timeAt(found, 112),
    rdev: deviceAt(found, 128),
    deviceId: deviceAt(found, 136),
  };
}

function timeAt(found: Buffer, at: number): bigint {
  return found.readBigInt64LE(at) * NS_PER_S + BigInt(found.readUInt32LE(at + 8));
}

function deviceAt(found: Buffer, at: number): bigint {
  return deviceNumber(found.readUInt32LE(at), found.readUInt32LE(at + 4));
}

/** makedev(3), for the kernel's 12 bits of major and 20 bits of minor number. */
export function deviceNumber(major: number, minor: number): bigint {
  return BigInt(major * 2 ** 8 + (minor & 0xff) + (minor >>> 8) * 2 ** 20);
}
