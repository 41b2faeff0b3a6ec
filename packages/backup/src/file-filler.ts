/** Writes the content of restored files: what differs from what is there, and holes for zeros. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ByteRange, OnFilled, SinkFile } from '@holdfast/file-tree';
import { HoldfastError } from '@holdfast/protocol';
import { type StorageId, storageIdOf } from './format/ids.ts';
import type { TreeNode } from './format/tree.ts';
import { BACKUP_LIMITS } from './limits.ts';
import type { BlobReader } from './repository/blob-reader.ts';
import { dataRuns } from './tree/data-runs.ts';

/** Blobs of one file that are fetched before the oldest of them is written. */
const FETCH_AHEAD = 3;
/** Runs of one blob that are written at once: in a volume each waits for the peers. */
const WRITES_MAX = 8;
const ZERO_IDS_MAX = 10_000;

/** A range of a file that is no hole. Without `bytes` it is there already. */
interface Run extends ByteRange {
  readonly bytes?: Uint8Array;
}

/** Fills the files of one restore. */
export class FileFiller {
  readonly #reader: BlobReader;
  readonly #signal: AbortSignal;
  /** Blobs of nothing but zeros that were seen, so that a hole is not read again and again. */
  readonly #zeroIds = new Set<StorageId>();

  constructor(reader: BlobReader, signal: AbortSignal) {
    this.#reader = reader;
    this.#signal = signal;
  }

  /** Blob by blob; the next ones are fetched while one is written. CORRUPT. */
  async fill(file: SinkFile, node: TreeNode, onBlob: OnFilled): Promise<void> {
    const ahead: { length: number; runs: Promise<Run[]> }[] = [];
    let dataEnd = 0;
    /** A run, and the hole before it. Calls must begin in the order of the file. */
    const put = async ({ offset, length, bytes }: Run): Promise<number> => {
      const hole = { offset: dataEnd, length: offset - dataEnd };
      dataEnd = offset + length;
      if (hole.length > 0) await file.punch(hole);
      if (bytes !== undefined) await file.write(bytes, offset);
      return bytes?.length ?? 0;
    };
    const flush = async (): Promise<void> => {
      const next = ahead.shift();
      if (next === undefined) return;
      const runs = await next.runs;
      let written = 0;
      for (let at = 0; at < runs.length; at += WRITES_MAX) {
        const writes = runs.slice(at, at + WRITES_MAX).map(put);
        await Promise.allSettled(writes); // none may be under way when the file is given up
        for (const write of writes) written += await write;
      }
      onBlob(next.length, written);
    };
    let offset = 0;
    for (const [index, id] of node.content.entries()) {
      this.#signal.throwIfAborted();
      if ((index + 1) % BACKUP_LIMITS.turnBlobs === 0) await nextTurn();
      const length = this.#reader.lengthOf(id);
      if (length === undefined)
        throw new HoldfastError('CORRUPT', `no index lists the data blob ${id}`);
      const runs = this.#runs(file, id, { offset, length });
      runs.catch(() => {});
      ahead.push({ length, runs });
      offset += length;
      if (ahead.length > FETCH_AHEAD) await flush();
    }
    while (ahead.length > 0) await flush();
    if (offset !== node.size)
      throw new HoldfastError('CORRUPT', 'the blobs of a file do not add up to its size', {
        detail: { size: node.size, blobs: offset },
      });
    await put({ offset, length: 0 });
  }

  /** The data of a blob at its place in the file. */
  async #runs(file: SinkFile, id: StorageId, place: ByteRange): Promise<Run[]> {
    if (this.#zeroIds.has(id)) return [];
    const there = file.isNew ? undefined : await blobAt(file, id, place);
    const bytes = there ?? (await this.#reader.read(id, 'data'));
    const runs = dataRuns(bytes, place.offset);
    if (runs.length === 0 && this.#zeroIds.size < ZERO_IDS_MAX) this.#zeroIds.add(id);
    if (runs.length > 0 && there !== undefined) return [place];
    return runs.map((run) => {
      const from = run.offset - place.offset;
      return { ...run, bytes: bytes.subarray(from, from + run.length) };
    });
  }
}

/** What a file has at a place, if that is this blob. */
async function blobAt(
  file: SinkFile,
  id: StorageId,
  { offset, length }: ByteRange,
): Promise<Uint8Array | undefined> {
  const there = Buffer.allocUnsafe(length);
  const count = await file.read(there, offset);
  return count === length && storageIdOf(there) === id ? there : undefined;
}
