/** Finds out from /proc whether a program has an io_uring(7), and which writes it has asked of it. */
import { opendirSync, readlinkSync } from 'node:fs';
import type { NodeReference } from '@holdfast/protocol';
import { procText } from '../device/caller.ts';
import { shownInodeOf } from '../kernel/node-id.ts';
import { memoryOf, sharedMappingsOf } from './caller-memory.ts';

const RING = 'anon_inode:[io_uring]';
const EPOLL = 'anon_inode:[eventpoll]';
/** How many of a process's lowest descriptors are searched for a ring. */
const DESCRIPTORS_MAX = 64;
/** Callers that are remembered; then all are forgotten. */
const CALLERS_MAX = 1_024;
/** Milliseconds for which a caller is remembered. */
const KNOWN_MS = 1_000;

/** linux/io_uring.h: IORING_OFF_SQES, the size of `io_uring_sqe` and IOSQE_FIXED_FILE. */
const ENTRIES_OFFSET = 0x1000_0000;
const ENTRY_BYTES = 64;
const FIXED_FILE = 1;
/** IORING_MAX_ENTRIES of twice that size. */
const ENTRIES_BYTES_MAX = 32_768 * 2 * ENTRY_BYTES;
/** IORING_OP_WRITE_FIXED and WRITE, whose length counts bytes. */
const PLAIN_WRITES = new Set([5, 23]);
/** IORING_OP_WRITEV and WRITEV_FIXED. */
const VECTOR_WRITES = new Set([2, 61]);

/** Knows which programs have a ring that they may use for files. */
export class RingOwners {
  readonly #known = new Map<number, { hasRing: boolean; atMs: number }>();

  /** Whether the process of this thread has one. False when it is not visible from here. */
  has(pid: number): boolean {
    const atMs = performance.now();
    const known = this.#known.get(pid);
    if (known !== undefined && atMs - known.atMs < KNOWN_MS) return known.hasRing;
    // libuv opens one right after each epoll instance, and uses it for nothing else. Every Node.js program has these.
    const hasRing = lowestFilesOf(pid).some(
      (file, at, all) => file === RING && all[at - 1] !== EPOLL,
    );
    if (this.#known.size >= CALLERS_MAX) this.#known.clear();
    this.#known.set(pid, { hasRing, atMs });
    return hasRing;
  }
}

function lowestFilesOf(pid: number): string[] {
  const files: string[] = [];
  try {
    using descriptors = opendirSync(`/proc/${pid}/fd`, { bufferSize: DESCRIPTORS_MAX });
    for (let one = descriptors.readSync(); one !== null; one = descriptors.readSync())
      if (files.push(fileAt(`/proc/${pid}/fd/${one.name}`)) === DESCRIPTORS_MAX) break;
  } catch {
    // The thread has ended, or is not visible from here.
  }
  return files;
}

function fileAt(link: string): string {
  try {
    return readlinkSync(link);
  } catch {
    return '';
  }
}

/** A write as a program has put it into a ring. */
export interface RingWrite {
  /** -1 for the file's position. */
  readonly offset: number;
  /** As for pwritev2(2). */
  readonly flags: number;
}

/**
 * The writes to a file that the rings of a thread show. An entry stays until the ring has gone round, so some have ended long
 * ago. A registered file has no descriptor to tell it by: writes to those count if they have `length` bytes.
 */
export async function ringWritesOf(
  pid: number,
  node: NodeReference,
  length: number,
): Promise<RingWrite[]> {
  const isOurs = new Map<number, boolean>();
  const isToFile = (entry: Buffer): boolean => {
    const [opcode = 0, flags = 0] = entry;
    if (!PLAIN_WRITES.has(opcode) && !VECTOR_WRITES.has(opcode)) return false;
    if ((flags & FIXED_FILE) !== 0)
      return PLAIN_WRITES.has(opcode) && entry.readUInt32LE(24) === length;
    const fd = entry.readInt32LE(4);
    if (!isOurs.has(fd))
      isOurs.set(fd, procText(pid, `fdinfo/${fd}`).includes(`\nino:\t${shownInodeOf(node)}\n`));
    return isOurs.get(fd) === true;
  };
  const writes: RingWrite[] = [];
  for (const { start, end, offset, path } of await sharedMappingsOf(pid)) {
    if (path !== RING || offset !== ENTRIES_OFFSET) continue;
    const entries = await memoryOf(pid, start, Math.min(end - start, ENTRIES_BYTES_MAX));
    for (let at = 0; at + ENTRY_BYTES <= entries.length; at += ENTRY_BYTES) {
      const entry = entries.subarray(at, at + ENTRY_BYTES);
      if (isToFile(entry))
        writes.push({ offset: Number(entry.readBigInt64LE(8)), flags: entry.readUInt32LE(28) });
    }
  }
  return writes;
}
