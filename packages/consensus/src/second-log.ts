/**
 * The log of a peer that nobody else could replace: everything is written twice, to files in two directories. What
 * is damaged in the first one is taken from the second at the next start.
 *
 * Nobody waits until the second is flushed, which would take as long again. So after a power cut it may lack the
 * last seconds: these are lost only when just they are damaged as well, and then the log says so.
 *
 * The second directory is there only while it has all that the first one has: before the first is written alone,
 * the second is removed.
 */
import { existsSync } from 'node:fs';
import { mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readFully, readWholeFile, syncDirectory, writeBytesDurably } from '@holdfast/durable';
import { HoldfastError } from '@holdfast/protocol';
import { directoryDisk, type LogDisk, type LogFile } from './log-disk.ts';
import { Wal, type WalOptions } from './wal.ts';
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from './wal-format.ts';
import { endOfBatch } from './wal-recovery.ts';

/** Bytes free on the disk with less of which there is no second copy. */
const AMPLE_BYTES = 2 ** 30;
/** Bytes that are compared and copied at a time. */
const BLOCK_BYTES = 1 << 20;

/** Options of {@link openLog}. */
export interface LogOptions extends Omit<WalOptions, 'disk'> {
  /** An existing directory. */
  readonly directory: string;
  /** Whether no other peer has what is in the log. Asked again and again. */
  readonly isOnlyCopy: () => boolean;
  /** Files that were damaged, or cut off by a crash, have been made whole from the second copy. */
  readonly onMended: (files: readonly string[]) => void;
}

/** Opens a log as Wal.open does, and keeps a second copy of it while there has to be one. */
export async function openLog(options: LogOptions): Promise<Wal> {
  try {
    return await openCopies(options);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EIO') throw cause;
    const message = `the disk of the write-ahead log in ${options.directory} fails (EIO); if that lasts, and a majority of the peers is healthy, replace the disk and run 'holdfast join'`;
    throw new HoldfastError('DISK_FAILED', message, { cause });
  }
}

async function openCopies(options: LogOptions): Promise<Wal> {
  const { directory, onMended } = options;
  await removeUnfinished(directory);
  const first = directoryDisk(directory);
  let hasSpace = (await first.freeBytes()) >= AMPLE_BYTES;
  const isOnlyCopy = (): boolean => hasSpace && options.isOnlyCopy();
  const look = async (): Promise<void> => {
    hasSpace &&= (await first.freeBytes()) >= AMPLE_BYTES;
  };
  const copy = `${directory}.copy`;
  if (existsSync(copy)) {
    await removeUnfinished(copy);
    const files = await mend(directory, copy);
    if (files.length > 0) onMended(files);
    if (!isOnlyCopy()) await removeDurably(copy);
  }
  if (!isOnlyCopy()) return Wal.open({ ...options, disk: directory });
  await makeEqual(directory, copy);
  return Wal.open({
    ...options,
    disk: new TwoDisks(first, directoryDisk(copy), { isWanted: isOnlyCopy, look }),
  });
}

/** Removes what a crash in `mend` has left: files as large as a segment. */
async function removeUnfinished(directory: string): Promise<void> {
  for (const name of await readdir(directory))
    if (name.endsWith('.tmp')) await rm(join(directory, name));
}

/** Takes from the second log what is damaged or missing in the first one. Answers in which files. */
async function mend(directory: string, copy: string): Promise<readonly string[]> {
  const mended: string[] = [];
  for (const name of await readdir(copy)) {
    const second = await readSegment(join(copy, name));
    const path = join(directory, name);
    // Files are made here first, and removed there first.
    const first = existsSync(path) ? await readSegment(path) : Buffer.alloc(0);
    const whole = mendedSegment(first, second);
    if (whole === undefined) continue;
    await writeBytesDurably(path, whole, 0o600);
    mended.push(name);
  }
  return mended;
}

/** Only the operator may give up a file that cannot be read: the failure may pass, and the second copy may be behind. */
async function readSegment(path: string): Promise<Buffer> {
  try {
    return await readWholeFile(path);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EIO') throw cause;
    const message = `${path} cannot be read (EIO); if that lasts, move this file out of its directory and start again: its other copy is then used, which after a power cut may lack the last seconds`;
    throw new HoldfastError('DISK_FAILED', message, { cause });
  }
}

/** The first segment with what only the second one has; undefined when that is nothing. */
function mendedSegment(first: Buffer, second: Buffer): Buffer | undefined {
  const header = decodeSegmentHeader(second.subarray(0, SEGMENT_HEADER_BYTES));
  if (header === undefined || header === 'newer' || header.length !== second.length)
    return first.length === 0 ? second : undefined;
  const whole = Buffer.alloc(second.length);
  first.copy(whole);
  second.copy(whole, 0, 0, SEGMENT_HEADER_BYTES);
  const { salt } = header;
  let at = SEGMENT_HEADER_BYTES;
  for (let number = header.firstBatch; ; number++) {
    const batch = { salt, number };
    let end = endOfBatch(whole, at, batch);
    if (end === undefined) {
      end = endOfBatch(second, at, batch);
      if (end === undefined) break;
      second.copy(whole, at, at, end);
    }
    at = end;
  }
  return whole.equals(first) ? undefined : whole;
}

async function removeDurably(directory: string): Promise<void> {
  // Under its own name it is whole or not there.
  const gone = `${directory}.gone`;
  // An attempt that failed may have come further.
  if (existsSync(directory)) {
    await rm(gone, { recursive: true, force: true });
    await rename(directory, gone);
  }
  await syncDirectory(dirname(directory));
  await rm(gone, { recursive: true, force: true });
}

/** Makes `copy` have the same files as `directory`; only what differs is written. */
async function makeEqual(directory: string, copy: string): Promise<void> {
  const unfinished = `${copy}.new`;
  const target = existsSync(copy) ? copy : unfinished;
  await rm(unfinished, { recursive: true, force: true });
  await mkdir(target, { recursive: true, mode: 0o700 });
  const names = await readdir(directory);
  for (const name of names) await copyDifferences(join(directory, name), join(target, name));
  for (const name of await readdir(target))
    if (!names.includes(name)) await rm(join(target, name), { recursive: true });
  await syncDirectory(target);
  if (target === copy) return;
  await rename(unfinished, copy);
  await syncDirectory(dirname(copy));
}

async function copyDifferences(from: string, to: string): Promise<void> {
  await using source = await open(from, 'r');
  await using target = await open(to, existsSync(to) ? 'r+' : 'wx+', 0o600);
  const [wanted, present] = [Buffer.alloc(BLOCK_BYTES), Buffer.alloc(BLOCK_BYTES)];
  const { size } = await source.stat();
  await target.truncate(size);
  for (let at = 0; at < size; at += BLOCK_BYTES) {
    const bytesRead = await readFully(source, wanted, at);
    const there = await target.read(present, 0, BLOCK_BYTES, at);
    const block = wanted.subarray(0, bytesRead);
    if (block.equals(present.subarray(0, there.bytesRead))) continue;
    for (let done = 0; done < bytesRead;)
      done += (await target.write(block, done, bytesRead - done, at + done)).bytesWritten;
  }
  await target.sync();
}

/** Writes to both directories, until another peer has the content too. */
class TwoDisks implements LogDisk {
  readonly #first: LogDisk;
  readonly #second: LogDisk;
  readonly #need: { readonly isWanted: () => boolean; readonly look: () => Promise<void> };
  /** Files that are being made, opened or removed in the second directory. */
  readonly #underWay = new Set<Promise<unknown>>();
  #isGivenUp = false;
  #removed: Promise<void> | undefined;

  /** `need.look` is awaited before files are made: is there space for two? */
  constructor(
    first: LogDisk,
    second: LogDisk,
    need: { readonly isWanted: () => boolean; readonly look: () => Promise<void> },
  ) {
    this.#first = first;
    this.#second = second;
    this.#need = need;
  }

  get place(): string {
    return this.#first.place;
  }

  /** Whether the second directory is to be written, too. If not, it is gone when this resolves. */
  async isDouble(): Promise<boolean> {
    return (await this.#inSecond(() => Promise.resolve(true))) ?? false;
  }

  /** Runs `act` on the second directory, which is not removed meanwhile. Undefined: it is gone, and `act` was not run. */
  async #inSecond<T>(act: (second: LogDisk) => Promise<T>): Promise<T | undefined> {
    this.#isGivenUp ||= !this.#need.isWanted();
    if (this.#isGivenUp) {
      this.#removed ??= this.#removeSecond();
      await this.#removed;
      return undefined;
    }
    const acting = act(this.#second);
    this.#underWay.add(acting);
    try {
      return await acting;
    } finally {
      this.#underWay.delete(acting);
    }
  }

  async #removeSecond(): Promise<void> {
    await Promise.allSettled(this.#underWay);
    try {
      await removeDurably(this.#second.place);
    } catch (error) {
      this.#removed = undefined; // the log waits for a full disk, and tries again
      throw error;
    }
  }

  list(): Promise<string[]> {
    return this.#first.list();
  }

  freeBytes(): Promise<number> {
    return this.#first.freeBytes();
  }

  async create(name: string, length: number): Promise<LogFile> {
    await this.#need.look();
    await this.isDouble(); // a copy that is not wanted any more frees space first
    const first = await this.#first.create(name, length);
    try {
      const second = await this.#inSecond((disk) => disk.create(name, length));
      return second === undefined ? first : new TwoFiles(this, first, second);
    } catch (error) {
      await first.close();
      await this.#first.remove(name);
      throw error;
    }
  }

  async open(name: string): Promise<LogFile> {
    const first = await this.#first.open(name);
    const second = await this.#inSecond((disk) => disk.open(name));
    return second === undefined ? first : new TwoFiles(this, first, second);
  }

  async remove(name: string): Promise<void> {
    await this.#inSecond((disk) => disk.remove(name));
    await this.#first.remove(name);
  }
}

/** A file and its second copy. */
class TwoFiles implements LogFile {
  readonly #disks: TwoDisks;
  readonly #first: LogFile;
  readonly #second: LogFile;

  constructor(disks: TwoDisks, first: LogFile, second: LogFile) {
    this.#disks = disks;
    this.#first = first;
    this.#second = second;
  }

  async write(parts: readonly Uint8Array[], position: number): Promise<void> {
    const files = (await this.#disks.isDouble()) ? [this.#first, this.#second] : [this.#first];
    await Promise.all(files.map((file) => file.write(parts, position)));
  }

  sync(): Promise<void> {
    return this.#first.sync();
  }

  async writeThrough(parts: readonly Uint8Array[], position: number): Promise<void> {
    const isDouble = await this.#disks.isDouble();
    await Promise.all([
      this.#first.writeThrough(parts, position),
      isDouble && this.#second.write(parts, position),
    ]);
  }

  read(position: number, length: number): Promise<Uint8Array> {
    return this.#first.read(position, length);
  }

  readSync(position: number, length: number): Uint8Array {
    return this.#first.readSync(position, length);
  }

  size(): Promise<number> {
    return this.#first.size();
  }

  async close(): Promise<void> {
    await Promise.all([this.#first.close(), this.#second.close()]);
  }
}
