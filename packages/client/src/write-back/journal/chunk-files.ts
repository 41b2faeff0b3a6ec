/** The files, on tmpfs, in which chunks wait until they are stored. The next mount daemon finds them when this one is killed. */
import {
  closeSync,
  constants,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import type { CopyPolicy } from '@holdfast/chunks';
import { type ChunkId, isChunkId } from '@holdfast/protocol';
import { type ChunkNote, isAsNoted } from '../data/chunk-checksums.ts';

/** Bytes of chunks whose files are used again: new pages cost the kernel more than filling them does. */
const REUSED_BYTES_MIN = 2 ** 19;
const REUSED_BYTES_MAX = 2 ** 20;
/** Files that are kept for the next chunks, and milliseconds after the last chunk until they are removed. */
const SPARES_MAX = 16;
const SPARE_MS = 2_000;

/** A chunk as its file has it. */
export interface WaitingChunk {
  readonly chunk: ChunkId;
  readonly bytes: Uint8Array;
  readonly policy: CopyPolicy;
}

/** In a name, in place of a length. */
const GROWING = 'growing';

/** The file of a chunk whose length is not known yet. */
export interface GrowingFile {
  /** False: there is no room. */
  write(bytes: Uint8Array, position: number): boolean;
  /** The chunk has these bytes, and its file is like any other from now on. Without bytes it is removed. */
  close(bytes: Uint8Array): void;
}

/** A file for each chunk. Its name and the change log have all else that a successor needs. */
export class ChunkFiles {
  readonly #directory: string;
  readonly #spares: string[] = [];
  #trim: NodeJS.Timeout | undefined;

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
  }

  /**
   * What an earlier process has left. `notes`: from its change log. A damaged file stays, since this process may be killed
   * too. All other files are removed.
   */
  *found(
    notes: ReadonlyMap<ChunkId, ChunkNote>,
  ): Generator<WaitingChunk | { readonly damaged: string }> {
    for (const name of readdirSync(this.#directory)) {
      const path = join(this.#directory, name);
      const [chunk, replicas, minReplicas, last] = name.split('.');
      const note = notes.get(chunk as ChunkId);
      const length = last === GROWING ? note?.length : Number(last);
      // A file that was used before may be longer.
      const bytes = bytesAt(path)?.subarray(0, length);
      const policy = { replicas: Number(replicas), minReplicas: Number(minReplicas) };
      const isWhole = bytes !== undefined && bytes.length === length;
      if (note !== undefined && bytes !== undefined && !(isWhole && isAsNoted(bytes, note)))
        yield { damaged: path };
      // What the end of the process has cut short no program was told of.
      else if (isChunkId(chunk) && isWhole) {
        if (last === GROWING) renameSync(path, this.#pathOf({ chunk, bytes, policy }));
        yield { chunk, bytes, policy };
      } else rmSync(path, { force: true });
    }
  }

  /** A file for a chunk that gets its bytes by and by. Undefined: there is no room. */
  grow(chunk: ChunkId, policy: CopyPolicy): GrowingFile | undefined {
    const path = this.#pathWith(chunk, policy, GROWING);
    const spare = this.#spares.pop();
    let descriptor: number;
    try {
      if (spare !== undefined) renameSync(spare, path);
      descriptor = openSync(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
    } catch {
      rmSync(path, { force: true });
      return undefined;
    }
    return {
      write: (bytes, position) => isWritten(descriptor, bytes, position),
      close: (bytes) => {
        const noted = { chunk, bytes, policy };
        if (!isReused(noted)) ftruncateSync(descriptor, bytes.length);
        closeSync(descriptor);
        if (bytes.length === 0) rmSync(path, { force: true });
        else renameQuietly(path, this.#pathOf(noted));
      },
    };
  }

  /** True: on return a killed daemon's successor will find the chunk. False: there is no room. */
  add(noted: WaitingChunk): boolean {
    const path = this.#pathOf(noted);
    const spare = isReused(noted) ? this.#spares.pop() : undefined;
    try {
      // A spare gets its name last: until then it has bytes of another chunk.
      writeFileSync(spare ?? path, noted.bytes, {
        mode: 0o600,
        flag: spare === undefined ? 'w' : 'r+',
      });
      if (spare !== undefined) renameSync(spare, path);
      return true;
    } catch {
      rmSync(spare ?? path, { force: true });
      return false;
    }
  }

  /** The chunk is stored, or not needed any more. It need not have been added. */
  remove(noted: WaitingChunk): void {
    const path = this.#pathOf(noted);
    if (!isReused(noted) || !this.#isKept(path)) rmSync(path, { force: true });
  }

  #isKept(path: string): boolean {
    if (this.#spares.length >= SPARES_MAX) return false;
    const spare = join(this.#directory, `spare-${this.#spares.length}`);
    if (!renameQuietly(path, spare)) return false;
    this.#spares.push(spare);
    this.#trim ??= setTimeout(() => {
      for (const unused of this.#spares.splice(0)) rmSync(unused, { force: true });
    }, SPARE_MS).unref();
    this.#trim.refresh();
    return true;
  }

  #pathOf({ chunk, bytes, policy }: WaitingChunk): string {
    return this.#pathWith(chunk, policy, bytes.length);
  }

  #pathWith(chunk: ChunkId, policy: CopyPolicy, length: number | typeof GROWING): string {
    return join(this.#directory, [chunk, policy.replicas, policy.minReplicas, length].join('.'));
  }
}

/** False: the file has kept its name, or is gone. */
function renameQuietly(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch {
    return false;
  }
}

function isWritten(descriptor: number, bytes: Uint8Array, position: number): boolean {
  try {
    return writeSync(descriptor, bytes, 0, bytes.length, position) === bytes.length;
  } catch {
    return false;
  }
}

function isReused({ bytes: { length } }: WaitingChunk): boolean {
  return length >= REUSED_BYTES_MIN && length <= REUSED_BYTES_MAX;
}

/** Undefined: it was stored and removed a moment ago. */
function bytesAt(path: string): Uint8Array | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    // It may be the only copy: the next process tries again.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return undefined;
  }
}
