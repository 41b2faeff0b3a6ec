/**
 * The system calls that Node has no function for, through koffi (prebuilt, no compiler). Most
 * return what the kernel returned, or the negative errno.
 */
import koffi from 'koffi';

/** Symbols of the C library that the process runs with, glibc or musl. */
const libc = koffi.load(null);

const cRead = libc.func('long read(int fd, void *buffer, size_t length)');
const cWrite = libc.func('long write(int fd, const void *buffer, size_t length)');
const VECTOR = koffi.struct({ base: 'const void *', length: 'size_t' });
const cWritev = libc.func('writev', 'long', ['int', koffi.pointer(VECTOR), 'int']);
const cFcntl = libc.func('int fcntl(int fd, int command, ...)');
const cPoll = libc.func('int poll(void *descriptors, unsigned long count, int timeout)');
const cMount = libc.func(
  'int mount(const char *source, const char *target, const char *type, unsigned long flags, const char *data)',
);
const cUmount = libc.func('int umount2(const char *target, int flags)');
const cIoctl = libc.func('int ioctl(int fd, unsigned long request, void *argument)');
const cMmap = libc.func(
  'void *mmap(void *address, size_t length, int protection, int flags, int fd, int64_t offset)',
);
const cFallocate = libc.func('int fallocate(int fd, int mode, int64_t offset, int64_t length)');
const cPrctl = libc.func(
  'int prctl(int option, unsigned long a, unsigned long b, unsigned long c, unsigned long d)',
);
const cDup2 = libc.func('int dup2(int fd, int target)');
const cClose = libc.func('int close(int fd)');
const cSyscall = libc.func('long syscall(long number, ...)');

/** The same on all architectures. glibc has functions for them only since 2.36. */
const SYS_PIDFD_OPEN = 434;
const SYS_PIDFD_GETFD = 438;
const F_SETFD = 2;
const F_GETFL = 3;
const F_SETFL = 4;
const F_DUPFD_CLOEXEC = 1030;
const FD_CLOEXEC = 1;
const O_NONBLOCK = 0o4000;
const POLLIN = 1;
const PROT_READ_WRITE = 3;
const MAP_SHARED = 1;
const MAP_FAILED = 2n ** 64n - 1n;
/** FALLOC_FL_PUNCH_HOLE and FALLOC_FL_KEEP_SIZE. */
const PUNCH_HOLE = 3;
const PR_SET_IO_FLUSHER = 57;
/** linux/fs.h, of 64-bit machines; the argument is an int all the same. */
const FS_IOC_GETFLAGS = 0x8008_6601;
const FS_IOC_SETFLAGS = 0x4008_6602;
const FS_IMMUTABLE_FL = 0x10;

/** Linux errno numbers that the device answers with (asm-generic/errno*.h). */
export const DEVICE_ERRNO = { ENOENT: 2, EINTR: 4, EAGAIN: 11, ENODEV: 19, EINVAL: 22 } as const;

/** Flags of umount2(2). */
export const UMOUNT_FLAG = { force: 1, detach: 2 } as const;

function orErrno(result: number): number {
  return result < 0 ? -koffi.errno() : result;
}

/** read(2) into a buffer: bytes, or the negative errno. */
export function readInto(descriptor: number, buffer: Uint8Array): number {
  return orErrno(cRead(descriptor, buffer, buffer.length));
}

/** write(2): bytes, or the negative errno. Where failure is the usual outcome, this is much cheaper than an exception. */
export function writeFrom(descriptor: number, buffer: Uint8Array): number {
  return orErrno(cWrite(descriptor, buffer, buffer.length));
}

/** writev(2) in a thread of the pool: the buffer, and then one byte at an address that cannot be read. Never rejects. */
export async function writeWithBadByte(descriptor: number, buffer: Uint8Array): Promise<void> {
  const vectors = [
    { base: buffer, length: buffer.length },
    { base: null, length: 1 },
  ];
  await new Promise((resolve) => {
    // The callback keeps the buffer from being collected.
    cWritev.async(descriptor, vectors, vectors.length, () => resolve(vectors));
  });
}

/** Makes reads return EAGAIN instead of waiting; holds for every process that shares the descriptor. */
export function setNonBlocking(descriptor: number): number {
  const flags = orErrno(cFcntl(descriptor, F_GETFL));
  return flags < 0 ? flags : orErrno(cFcntl(descriptor, F_SETFL, 'int', flags | O_NONBLOCK));
}

/** Keeps a descriptor from the programs that this process starts. */
export function setCloseOnExec(descriptor: number): number {
  return orErrno(cFcntl(descriptor, F_SETFD, 'int', FD_CLOEXEC));
}

/** A second descriptor of the same open file, or the negative errno. */
export function duplicate(descriptor: number): number {
  return orErrno(cFcntl(descriptor, F_DUPFD_CLOEXEC, 'int', 3));
}

/** dup2(2): makes `target` a descriptor of the same open file. Returns it, or the negative errno. */
export function duplicateAs(descriptor: number, target: number): number {
  return orErrno(cDup2(descriptor, target));
}

/**
 * A descriptor of a file that another process has open, or the negative errno. See pidfd_getfd(2): it needs Linux 5.6, and the
 * right to trace that process.
 */
export function duplicateFrom(pid: number, descriptor: number): number {
  const other = orErrno(cSyscall(SYS_PIDFD_OPEN, 'long', pid, 'long', 0));
  if (other < 0) return other;
  const own = orErrno(cSyscall(SYS_PIDFD_GETFD, 'long', other, 'long', descriptor, 'long', 0));
  cClose(other);
  return own;
}

/** Waits in a thread of the pool until a descriptor can be read; resolves with poll(2)'s result: 0 after `timeoutMs`. */
export function pollReadable(descriptor: number, timeoutMs: number): Promise<number> {
  const entry = Buffer.alloc(8);
  entry.writeInt32LE(descriptor, 0);
  entry.writeInt16LE(POLLIN, 4);
  return new Promise((resolve, reject) => {
    cPoll.async(entry, 1, timeoutMs, (error: Error | null, result: number) => {
      if (error) reject(error);
      else resolve(result);
    });
  });
}

/** The first `length` bytes of a file as memory, for the life of this process. Their disk space is allocated. Throws when that fails. */
export function mapShared(descriptor: number, length: number): Buffer {
  if (cFallocate(descriptor, 0, 0, length) === 0) {
    const address: unknown = cMmap(null, length, PROT_READ_WRITE, MAP_SHARED, descriptor, 0);
    if (koffi.address(address) !== MAP_FAILED) return Buffer.from(koffi.view(address, length));
  }
  throw new Error(`${length} bytes of a file cannot be mapped (errno ${koffi.errno()})`);
}

/** Frees bytes of a file, which then read as zeros: 0 or the negative errno. */
export function punchHole(descriptor: number, offset: number, length: number): number {
  return orErrno(cFallocate(descriptor, PUNCH_HOLE, offset, length));
}

/** Flags of mount(2). */
export const MOUNT_FLAG = { nosuid: 2, nodev: 4, remount: 32, bind: 4096 } as const;

/** mount(2): 0 or the negative errno. */
export function mount(
  source: string,
  target: string,
  options: { type?: string; flags: number; data?: string },
): number {
  const { type = null, flags, data = null } = options;
  return orErrno(cMount(source, target, type, flags, data));
}

/** umount2(2): 0 or the negative errno. */
export function umount(target: string, flags: number): number {
  return orErrno(cUmount(target, flags));
}

/** Like {@link umount}, in a thread of the pool. Never rejects; resolves to whether it has unmounted. */
export function umountInThread(target: string, flags: number): Promise<boolean> {
  return new Promise((resolve) => {
    cUmount.async(target, flags, (_error: unknown, result: number) => resolve(result === 0));
  });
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

/**
 * Tells the kernel that this process takes part in writing back memory, so that an allocation here
 * never waits for pages that only we can write (Linux 5.6; needs CAP_SYS_RESOURCE).
 */
export function setIoFlusher(): number {
  return orErrno(cPrctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0));
}
