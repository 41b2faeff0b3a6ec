import { ignoreMissing, unlessBadSector } from '@holdfast/durable';
import { type ChunkId, type ChunkPart, HoldfastError, isWithheld } from '@holdfast/protocol';
import type { ChunkPlace } from './chunk-index.ts';
import { codedError, partOf, rangeInPart, stripeInPart } from './parts/part-records.ts';
import { decodeHead, ownBytesOf, RECORD_ALIGNMENT } from './record.ts';
import type { SegmentFiles } from './segment-files.ts';
import { readPlain, readStored } from './stored-bytes.ts';
import { archivedError } from './stubs.ts';

/** See RecordReader.range. */
export interface WantedRange {
  readonly offset: number;
  readonly length: number;
  readonly isStripe: boolean;
}

/** What a read has found. */
export interface ChunkBytes {
  readonly bytes: Uint8Array;
  readonly chunkLength: number;
  readonly copies: number;
  /** Present if the record is a part. */
  readonly part?: ChunkPart;
}

/** Reads records where the index says that they are, and checks them. Throws OVERLOADED when the host withholds the file (isWithheld). */
export class RecordReader {
  readonly #files: SegmentFiles;

  constructor(files: SegmentFiles) {
    this.#files = files;
  }

  /** Bytes [offset, offset + length) of a chunk, when all blocks that they touch match their checksums. */
  async bytes(place: ChunkPlace, offset: number, length: number): Promise<Uint8Array | undefined> {
    try {
      return await this.#files.read(place.segment, (file) =>
        readPlain(file, place, { offset, length }),
      );
    } catch (error) {
      refuseWithheld(error);
      return undefined; // a bad sector, or a segment that compaction has removed
    }
  }

  /**
   * What a record gives for a range of its chunk. A part gives its stripe if `isStripe`. Undefined as {@link bytes}. Throws ARCHIVED, and
   * ERASURE_CODED for a range that a part does not have.
   */
  async range(
    chunk: ChunkId,
    place: ChunkPlace,
    { offset, length, isStripe }: WantedRange,
  ): Promise<ChunkBytes | undefined> {
    if (place.isStub) throw archivedError(chunk, place);
    const part = partOf(place);
    const span = part && (isStripe ? stripeInPart : rangeInPart)(part, { offset, length });
    if (part !== undefined && span === undefined) throw codedError(chunk, part);
    const bytes = await this.bytes(
      ownBytesOf(place),
      span?.offset ?? offset,
      span?.length ?? length,
    );
    return (
      bytes && { bytes, chunkLength: place.length, copies: place.copies, ...(part && { part }) }
    );
  }

  /** All bytes of a record as they are stored, when they are whole. */
  async stored(place: ChunkPlace): Promise<Uint8Array | undefined> {
    try {
      return await this.#files.read(place.segment, (file) => readStored(file, place));
    } catch (error) {
      refuseWithheld(error);
      return undefined;
    }
  }

  /** A whole chunk, or a whole part; undefined only when it is lost for good. Throws as unlessBadSector does. */
  async unlessLost(place: ChunkPlace, witness: string): Promise<Uint8Array | undefined> {
    const own = ownBytesOf(place);
    const all = { offset: 0, length: own.length };
    const read = () => this.#files.read(place.segment, (file) => readPlain(file, own, all));
    const bytes = await unlessBadSector(read, witness).catch((error) => {
      refuseWithheld(error);
      return ignoreMissing(error);
    });
    return bytes === 'bad-sector' ? undefined : bytes;
  }

  /** Whether the whole record is sound: its bytes, and the head from which a lost index is made anew. */
  async isSound(chunk: ChunkId, place: ChunkPlace): Promise<boolean> {
    const head = Buffer.alloc(RECORD_ALIGNMENT);
    try {
      await this.#files.read(place.segment, (file) =>
        file.read(head, 0, RECORD_ALIGNMENT, place.offset),
      );
    } catch (error) {
      refuseWithheld(error);
      return false;
    }
    if (decodeHead(head)?.chunk !== chunk) return false;
    const own = ownBytesOf(place);
    return place.isStub === true || (await this.bytes(own, 0, own.length)) !== undefined;
  }
}

function refuseWithheld(cause: unknown): void {
  if (isWithheld(cause))
    throw new HoldfastError('OVERLOADED', `reading a chunk failed: ${String(cause)}`, { cause });
}
