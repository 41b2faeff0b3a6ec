/**
 * The files, on tmpfs, of dirty chunks. If this mount daemon is killed, the next one finds them.
 */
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

/** Files of chunks in this size range are reused. Allocating pages costs more than filling them. */
const REUSED_BYTES_MIN = 2 ** 19;
const REUSED_BYTES_MAX = 2 ** 20;
/** Files that are kept for the next chunks, and milliseconds after the last chunk until they are removed. */
const SPARES_MAX = 16;
const SPARE_MS = 2_000;

/** A chunk as it is kept in its file. */
export interface WaitingChunk {
  readonly chunk: ChunkId;
  readonly bytes: Uint8Array;
  readonly policy: CopyPolicy;
}

/** Replaces the length in the file name of a growing chunk. */
const GROWING = 'growing';

/** The file of a chunk whose length is not known yet. */
export interface GrowingFile {
  /** Returns false if there is no space. */
  write(bytes: Uint8Array, position: number): boolean;
  /** Fixes the chunk's contents, and makes its file an ordinary one. An empty chunk is removed. */
  close(bytes: Uint8Array): void;
}

/** One file for each chunk. Its name and the change log have everything else a successor needs. */
export class ChunkFiles {
  readonly #directory: string;
  readonly #spares: string[] = [];
  #trim: NodeJS.Timeout | undefined;

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
  }

  /**
   * Yields the chunks that an earlier process has left, checked against the `notes` of its change
   * log. A damaged file stays, since this process may be killed too. Spare and incomplete files are
   * removed.
   */
  *found(
    notes: ReadonlyMap<ChunkId, ChunkNote>,
  ): Generator<WaitingChunk | { readonly damaged: string }> {
    for (const name of readdirSync(this.#directory)) {
      const path = join(this.#directory, name);
      const [chunk, replicas, minReplicas, last] = name.split('.');
      const note = notes.get(chunk as ChunkId);
      const length = last === GROWING ? note?.length : Number(last);
      // A reused file may be longer.
      const bytes = bytesAt(path)?.subarray(0, length);
      const policy = { replicas: Number(replicas), minReplicas: Number(minReplicas) };
      const isWhole = bytes !== undefined && bytes.length === length;
      if (note !== undefined && bytes !== undefined && !(isWhole && isAsNoted(bytes, note)))
        yield { damaged: path };
      // A file that was cut short by the end of the process was never acknowledged.
      else if (isChunkId(chunk) && isWhole) {
        if (last === GROWING) renameSync(path, this.#pathOf({ chunk, bytes, policy }));
        yield { chunk, bytes, policy };
      } else rmSync(path, { force: true });
    }
  }

  /** Creates the file of a growing chunk. Returns undefined if there is no space. */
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

  /**
   * Returns true if a killed daemon's successor would find the chunk, false if there is no space.
   */
  add(noted: WaitingChunk): boolean {
    const path = this.#pathOf(noted);
    const spare = isReused(noted) ? this.#spares.pop() : undefined;
    try {
      // Rename a spare last, because until then it has bytes of another chunk.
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

/** Returns false if the file has kept its name, or is gone. */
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

/** Returns undefined if the chunk has just been stored and its file removed. */
function bytesAt(path: string): Uint8Array | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    // It may be the only copy, so fail and let the next process try again.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return undefined;
  }
}
