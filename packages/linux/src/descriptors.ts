/** Reads, writes, duplicates and waits for descriptors. */
import koffi from 'koffi';
import { inThread, libc, orErrno } from './libc.ts';

const cRead = libc.func('long read(int fd, void *buffer, size_t length)');
const cWrite = libc.func('long write(int fd, const void *buffer, size_t length)');
const VECTOR = koffi.struct({ base: 'const void *', length: 'size_t' });
const cWritev = libc.func('writev', 'long', ['int', koffi.pointer(VECTOR), 'int']);
const cFcntl = libc.func('int fcntl(int fd, int command, ...)');
const cPoll = libc.func('int poll(void *descriptors, unsigned long count, int timeout)');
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
  return inThread(cPoll, entry, 1, timeoutMs);
}
