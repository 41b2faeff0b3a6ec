/** Opens, lists and deletes segment files. */

import { type FileHandle, open, readdir, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreMissing } from '@holdfast/durable';
import { DirectWriter } from '@holdfast/durable/direct-writer';
import { preallocate } from '@holdfast/linux/file-space';
import { dropCachedPages } from '@holdfast/linux/page-cache';
import { Semaphore } from '@holdfast/runtime';
import { CHUNK_STORE_LIMITS } from './limits.ts';

const NAME = /^segment-(\d{8})$/;

/** Whether a file in a store's directory is a segment. */
export function isSegmentName(name: string): boolean {
  return NAME.test(name);
}

interface OpenSegment {
  readonly handle: Promise<FileHandle>;
  users: number;
}

/** The segment files of a directory: opened when used, a bounded number at a time. */
export class SegmentFiles {
  readonly #directory: string;
  readonly #openMax: number;
  readonly #reserveBytes: number;
  /** In order of last use. */
  readonly #open = new Map<number, OpenSegment>();
  readonly #direct = new DirectWriter();
  readonly #readers: Semaphore | undefined;

  /** `reserveBytes`: what stays free on the disk when space for a segment is set aside. `readThreads`: see {@link read}. */
  constructor(directory: string, openMax: number, reserveBytes = 0, readThreads?: number) {
    this.#readers = readThreads === undefined ? undefined : new Semaphore(readThreads);
    this.#directory = directory;
    this.#openMax = openMax;
    this.#reserveBytes = reserveBytes;
  }

  path(segment: number): string {
    return join(this.#directory, `segment-${String(segment).padStart(8, '0')}`);
  }

  /** Numbers of the segments on disk, ascending. */
  async list(): Promise<number[]> {
    const names = await readdir(this.#directory);
    return names
      .map((name) => NAME.exec(name)?.[1])
      .filter((digits) => digits !== undefined)
      .map(Number)
      .sort((a, b) => a - b);
  }

  /** Bytes of a segment's file; undefined when it does not exist. */
  async sizeOf(segment: number): Promise<number | undefined> {
    return (await this.#asReader(() => stat(this.path(segment)).catch(ignoreMissing)))?.size;
  }

  /** Makes a segment with space set aside where the file system can; durable with its name. */
  async create(segment: number, bytes: number): Promise<void> {
    await this.#direct.close(); // or the one before would hold its space when it is removed
    const file = await open(this.path(segment), 'wx+', 0o600);
    try {
      await this.#setAside(file, bytes);
      await this.#syncNames();
    } catch (error) {
      await rm(this.path(segment), { force: true }); // or it would be in the way the next time
      throw error;
    } finally {
      await file.close();
    }
  }

  /** Where that cannot be done, the file simply grows. */
  async #setAside(file: FileHandle, bytes: number): Promise<void> {
    const { bavail, bsize } = await statfs(this.#directory);
    if (bavail * bsize - bytes < this.#reserveBytes) return;
    if (await preallocate(file, bytes)) await file.sync();
  }

  /** Cuts off what lies behind an offset; space is set aside anew, as when it was made. */
  async cut(segment: number, end: number, bytes: number): Promise<void> {
    await this.use(segment, (file) => file.truncate(end));
    await this.use(segment, (file) => this.#setAside(file, bytes));
  }

  /**
   * Has the next reads of a segment come from the disk. After a failed flush Linux may count pages as
   * written that the disk never got, and show them until it needs their memory: a start that believed
   * them would list chunks that a power cut takes away. Writing them again does not help: ext4 then
   * leaves the place marked as never written.
   */
  async forgetCached(segment: number): Promise<void> {
    await this.use(segment, dropCachedPages);
  }

  /** Writes records to a segment, one call at a time; resolves with the bytes written, which are not durable yet. */
  async write(segment: number, parts: Uint8Array[], offset: number): Promise<number> {
    const direct = await this.#direct.write(this.path(segment), parts, offset);
    return direct ?? (await this.use(segment, (file) => file.writev(parts, offset))).bytesWritten;
  }

  /** As {@link use}, for reads: only so many run at a time, so that a disk that hangs does not take all threads. */
  read<T>(segment: number, work: (file: FileHandle) => Promise<T>): Promise<T> {
    return this.#asReader(() => this.use(segment, work));
  }

  #asReader<T>(work: () => Promise<T>): Promise<T> {
    return this.#readers === undefined ? work() : this.#readers.run(work);
  }

  /** Works with a segment's file, which stays open meanwhile. */
  async use<T>(segment: number, work: (file: FileHandle) => Promise<T>): Promise<T> {
    const known = this.#open.get(segment);
    const entry = known ?? { handle: open(this.path(segment), 'r+'), users: 0 };
    entry.users++;
    this.#open.delete(segment);
    this.#open.set(segment, entry);
    this.#trim();
    try {
      return await work(await entry.handle);
    } catch (error) {
      // One that cannot be opened is tried anew next time.
      await entry.handle.catch(
        () => this.#open.get(segment) === entry && this.#open.delete(segment),
      );
      throw error;
    } finally {
      entry.users--;
    }
  }

  /** Deletes a segment; whoever reads it meanwhile fails, and looks again where its record is now. */
  async remove(segment: number): Promise<void> {
    await rm(this.path(segment), { force: true });
    // Closed behind it: opened again in between, it would hold its space.
    await this.#close(segment);
    await this.#syncNames();
  }

  async close(): Promise<void> {
    await this.#direct.close();
    await Promise.all([...this.#open.keys()].map((segment) => this.#close(segment)));
  }

  #trim(): void {
    let excess = this.#open.size - this.#openMax;
    for (const [segment, { users }] of this.#open) {
      if (excess <= 0) return;
      if (users > 0) continue;
      excess--;
      void this.#close(segment);
    }
  }

  async #close(segment: number): Promise<void> {
    const entry = this.#open.get(segment);
    this.#open.delete(segment);
    await (await entry?.handle.catch(() => undefined))?.close();
  }

  async #syncNames(): Promise<void> {
    const directory = await open(this.#directory, 'r');
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  }
}

/**
 * Bytes of a segment. What is dead in the one that grows is given back late, so it is small on a small disk, and under a
 * small capacity (0: none).
 */
export async function suitableSegmentBytes(directory: string, capacityBytes = 0): Promise<number> {
  const { segmentBytes, segmentBytesMin, segmentDiskFraction, segmentFractionMax } =
    CHUNK_STORE_LIMITS;
  const { blocks, bsize } = await statfs(directory);
  const spaceBytes = Math.min(blocks * bsize, capacityBytes || Number.POSITIVE_INFINITY);
  const leastBytes = Math.min(segmentBytesMin, spaceBytes * segmentFractionMax);
  return Math.ceil(Math.min(segmentBytes, Math.max(leastBytes, spaceBytes * segmentDiskFraction)));
}
