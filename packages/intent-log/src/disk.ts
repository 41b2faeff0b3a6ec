/** The files of the intent logs. All calls block, since they are made on a thread that does nothing else. */
import {
  closeSync,
  constants,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statfsSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { DirectMemory } from '@holdfast/durable/direct-memory';

/** Writes begin and end at multiples of this, so none touches a block that holds acknowledged entries. */
export const BLOCK_BYTES = 4096;

/** What the store needs of a directory. Errors are those of node:fs. */
export interface IntentDisk {
  /** The names of the segments. */
  list(): readonly string[];
  /** Bytes that may still be used. */
  freeBytes(): number;
  /** Makes a segment of zeros, durably; none if that fails. */
  create(name: string, bytes: number): void;
  /** Fewer bytes if the segment ends earlier. */
  read(name: string, at: number, bytes: number): Buffer;
  /** Durable when it returns. */
  write(name: string, at: number, bytes: Uint8Array): void;
  /** Durable when it returns: the numbers of its logs may be given again. */
  remove(name: string): void;
  /** The file of ends.ts; empty if there is none. */
  readEnds(): Buffer;
  /** Outlives the process when it returns, and a power cut a moment later. */
  writeEnd(at: number, bytes: Uint8Array): void;
}

const SEGMENT_FILE = /^([0-9a-f]{16})\.log$/;
const NEW_FILE = 'segment.new';
const ENDS_FILE = 'ends';
/** Milliseconds for which the ends may be only in the page cache. A second flush for each `fsync` would double its time. */
const ENDS_FLUSH_MS = 100;
const ZEROS_BYTES = 256 * 1024;
const { O_CREAT, O_DIRECT, O_DSYNC, O_TRUNC, O_WRONLY } = constants;

/** A real directory, which is made when it gets its first segment. */
export class IntentDirectory implements IntentDisk {
  readonly #path: string;
  readonly #memory = new DirectMemory();
  /** The page cache would cost processor time, and only a replay reads. 0 once the file system has refused. */
  #direct = O_DIRECT;
  #written: { readonly name: string; readonly descriptor: number } | undefined;
  #ends: number | undefined;
  #isEndsFlushDue = false;

  constructor(path: string) {
    this.#path = path;
  }

  list(): readonly string[] {
    try {
      return readdirSync(this.#path).flatMap((file) => SEGMENT_FILE.exec(file)?.[1] ?? []);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }

  freeBytes(): number {
    const { bavail, bsize } = statfsSync(dirname(this.#path));
    return bavail * bsize;
  }

  create(name: string, bytes: number): void {
    mkdirSync(this.#path, { recursive: true, mode: 0o700 });
    syncDirectory(dirname(this.#path));
    const path = join(this.#path, NEW_FILE);
    try {
      this.#directly(() => this.#fill(path, bytes));
      renameSync(path, this.#pathOf(name));
    } finally {
      rmSync(path, { force: true });
    }
    syncDirectory(this.#path);
  }

  /** Zeros are written, not only reserved: a flush then has no block to convert or allocate. */
  #fill(path: string, bytes: number): void {
    const descriptor = openSync(path, O_WRONLY | O_CREAT | O_TRUNC | this.#direct, 0o600);
    try {
      const zeros = new Uint8Array(ZEROS_BYTES);
      for (let at = 0; at < bytes; at += zeros.length)
        this.#writeAll(descriptor, at, zeros.subarray(0, bytes - at));
      fdatasyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  read(name: string, at: number, bytes: number): Buffer {
    const descriptor = openSync(this.#pathOf(name), 'r');
    try {
      const buffer = Buffer.allocUnsafeSlow(bytes);
      return buffer.subarray(0, readSync(descriptor, buffer, 0, bytes, at));
    } finally {
      closeSync(descriptor);
    }
  }

  write(name: string, at: number, bytes: Uint8Array): void {
    this.#directly(() => {
      if (this.#written?.name !== name) {
        this.close();
        const descriptor = openSync(this.#pathOf(name), O_WRONLY | O_DSYNC | this.#direct);
        this.#written = { name, descriptor };
      }
      this.#writeAll(this.#written.descriptor, at, bytes);
    });
  }

  #writeAll(descriptor: number, at: number, bytes: Uint8Array): void {
    const aligned = this.#memory.joined([bytes], at);
    if (writeSync(descriptor, aligned, 0, aligned.length, at) < bytes.length)
      throw Object.assign(new RangeError('the disk took fewer bytes'), { code: 'ENOSPC' });
  }

  /** Runs `write` again through the page cache if the file system has no direct I/O. */
  #directly(write: () => void): void {
    try {
      write();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EINVAL' || this.#direct === 0) throw error;
      this.#direct = 0;
      this.close();
      write();
    }
  }

  remove(name: string): void {
    if (this.#written?.name === name) this.close();
    rmSync(this.#pathOf(name), { force: true });
    syncDirectory(this.#path);
  }

  readEnds(): Buffer {
    const path = join(this.#path, ENDS_FILE);
    return existsSync(path) ? readFileSync(path) : Buffer.alloc(0);
  }

  writeEnd(at: number, bytes: Uint8Array): void {
    if (this.#ends === undefined) {
      this.#ends = openSync(join(this.#path, ENDS_FILE), O_WRONLY | O_CREAT, 0o600);
      syncDirectory(this.#path);
    }
    const ends = this.#ends;
    writeSync(ends, bytes, 0, bytes.length, at);
    if (this.#isEndsFlushDue) return;
    this.#isEndsFlushDue = true;
    setTimeout(() => {
      this.#isEndsFlushDue = false;
      // No entry depends on this flush, and a disk that fails it fails the next entry too.
      fdatasync(ends, () => {});
    }, ENDS_FLUSH_MS).unref();
  }

  /** Closes the segment that was written last. */
  close(): void {
    const written = this.#written;
    this.#written = undefined;
    if (written !== undefined) closeSync(written.descriptor);
  }

  #pathOf(name: string): string {
    return join(this.#path, `${name}.log`);
  }
}

function syncDirectory(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
