/** Reads chunks from the segment files of a stopped peer, without writing to them. */
import { type FileHandle, open } from 'node:fs/promises';
import { readAroundBadSectors } from '@holdfast/durable';
import { type ChunkId, type ChunkPart, isWithheld } from '@holdfast/protocol';
import { partOf, stripeInPart } from './parts/part-records.ts';
import {
  decodeGap,
  decodeHead,
  ownBytesOf,
  RECORD_ALIGNMENT,
  recordSize,
  type StoredHead,
} from './record.ts';
import { nextRecord } from './scan.ts';
import { SegmentFiles } from './segment-files.ts';
import { readPlain } from './stored-bytes.ts';

/** Where the head of a record lies. */
interface RecordPlace {
  readonly path: string;
  readonly offset: number;
}

/** A directory of segments. */
export interface StoppedDisk {
  readonly directory: string;
  /** A file on the same disk that is not empty: see unlessBadSector. */
  readonly witness: string;
}

/** What {@link StoppedStore.open} works with. */
export interface StoppedStoreOptions {
  /** Called after each segment with the number of those that were read, and of all. */
  readonly onProgress: (segments: number, all: number) => void;
  readonly signal: AbortSignal;
}

/**
 * The chunks on some disks, found by the heads of their records: the index may be behind or
 * damaged. Tombstones are ignored, because a chunk never changes and old bytes are still right.
 */
export class StoppedStore {
  readonly #places = new Map<ChunkId, RecordPlace[]>();

  private constructor() {}

  /** Passes over what cannot be read. Throws the signal's reason, and when the process lacks rights, memory or descriptors. */
  static async open(
    disks: readonly StoppedDisk[],
    options: StoppedStoreOptions,
  ): Promise<StoppedStore> {
    const store = new StoppedStore();
    const segments: { path: string; witness: string }[] = [];
    for (const { directory, witness } of disks) {
      const files = new SegmentFiles(directory, 0);
      for (const segment of (await files.list().catch(unreadable)) ?? [])
        segments.push({ path: files.path(segment), witness });
    }
    for (const [at, { path, witness }] of segments.entries()) {
      options.signal.throwIfAborted();
      await store.#scan(path, witness).catch(unreadable);
      options.onProgress(at + 1, segments.length);
    }
    return store;
  }

  async #scan(path: string, witness: string): Promise<void> {
    await using file = await open(path, 'r');
    const { size } = await file.stat();
    const bytes = Buffer.alloc(RECORD_ALIGNMENT);
    for (let offset = 0; offset + RECORD_ALIGNMENT <= size;) {
      await readAroundBadSectors(file, bytes, offset, witness);
      const head = decodeHead(bytes);
      if (head?.kind === 'chunk')
        this.#places.set(head.chunk, [{ path, offset }, ...(this.#places.get(head.chunk) ?? [])]);
      const length = head === undefined ? decodeGap(bytes) : recordSize(head);
      if (length !== undefined) offset += length;
      else offset = (await nextRecord(file, offset + RECORD_ALIGNMENT, witness)) ?? size;
    }
  }

  /** Bytes [offset, offset + length) of a chunk, from any record in which they match their checksums. */
  async read(chunk: ChunkId, offset: number, length: number): Promise<Uint8Array | undefined> {
    for (const place of this.#places.get(chunk) ?? []) {
      const bytes = await withRecord(place, (file, record) =>
        readPlain(file, record, { offset, length }),
      ).catch(unreadable);
      if (bytes?.length === length) return bytes;
    }
    return undefined;
  }

  /** What the parts of a chunk here give for rebuilding a range of it. Older records count too, so there may be several. */
  async *stripes(
    chunk: ChunkId,
    range: { readonly offset: number; readonly length: number },
  ): AsyncGenerator<{ part: ChunkPart; bytes: Uint8Array }> {
    for (const place of this.#places.get(chunk) ?? []) {
      const found = await withRecord(place, async (file, record) => {
        const part = partOf(record);
        const bytes =
          part && (await readPlain(file, ownBytesOf(record), stripeInPart(part, range)));
        return part && bytes && { part, bytes };
      }).catch(unreadable);
      if (found !== undefined) yield found;
    }
  }
}

async function withRecord<T>(
  { path, offset }: RecordPlace,
  read: (file: FileHandle, record: StoredHead & { readonly offset: number }) => Promise<T>,
): Promise<T | undefined> {
  await using file: FileHandle = await open(path, 'r');
  const bytes = Buffer.alloc(RECORD_ALIGNMENT);
  await file.read(bytes, 0, RECORD_ALIGNMENT, offset);
  const head = decodeHead(bytes);
  return head && (await read(file, { ...head, offset }));
}

/** A failing disk must not keep the rest from being read. A shortage or a lack of rights says nothing about the data. */
function unreadable(error: unknown): undefined {
  if (isWithheld(error)) throw error;
}
