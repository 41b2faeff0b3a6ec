/**
 * Looks at a caller's memory: proc_pid_maps(5), proc_pid_mem(5). Never synchronously, since the kernel may first need a page of
 * this very mount.
 */
import { open, readFile } from 'node:fs/promises';

/** A shared mapping to which a program may store. */
export interface SharedMapping {
  /** Its addresses. */
  readonly start: number;
  readonly end: number;
  /** Of its first byte in the file. */
  readonly offset: number;
  /** major:minor, in decimal. */
  readonly device: string;
  readonly inode: bigint;
  readonly path: string;
}

const SHARED = /^([\da-f]+)-([\da-f]+) .w.s ([\da-f]+) ([\da-f]+):([\da-f]+) (\d+) *(.*)$/gm;

/** The writable shared mappings of a thread. None when it is not visible from here. */
export async function sharedMappingsOf(pid: number): Promise<SharedMapping[]> {
  const table = await readFile(`/proc/${pid}/maps`, 'latin1').catch(() => '');
  const hex = (digits = ''): number => Number.parseInt(digits, 16);
  return [...table.matchAll(SHARED)].map(([, start, end, offset, major, minor, inode, path]) => ({
    start: hex(start),
    end: hex(end),
    offset: hex(offset),
    device: `${hex(major)}:${hex(minor)}`,
    inode: BigInt(inode ?? 0),
    path: path ?? '',
  }));
}

/** Bytes of a thread's memory; fewer or none where they cannot be read. */
export async function memoryOf(pid: number, position: number, length: number): Promise<Buffer> {
  try {
    await using memory = await open(`/proc/${pid}/mem`, 'r');
    const { buffer, bytesRead } = await memory.read({ buffer: Buffer.alloc(length), position });
    return buffer.subarray(0, bytesRead);
  } catch {
    return Buffer.alloc(0);
  }
}
