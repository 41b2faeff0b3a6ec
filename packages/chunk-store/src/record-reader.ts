import { ignoreMissing, unlessBadSector } from '@holdfast/durable';
import { type ChunkId, HoldfastError, isWithheld } from '@holdfast/protocol';
import type { ChunkPlace } from './chunk-index.ts';
import { decodeHead, RECORD_ALIGNMENT } from './record.ts';
import type { SegmentFiles } from './segment-files.ts';
import { readPlain, readStored } from './stored-bytes.ts';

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

  /** All bytes of a record as they are stored, when they are whole. */
  async stored(place: ChunkPlace): Promise<Uint8Array | undefined> {
    try {
      return await this.#files.read(place.segment, (file) => readStored(file, place));
    } catch (error) {
      refuseWithheld(error);
      return undefined;
    }
  }

  /** A whole chunk; undefined only when it is lost for good. Throws as unlessBadSector does. */
  async unlessLost(place: ChunkPlace, witness: string): Promise<Uint8Array | undefined> {
    const all = { offset: 0, length: place.length };
    const read = () => this.#files.read(place.segment, (file) => readPlain(file, place, all));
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
    return place.isStub === true || (await this.bytes(place, 0, place.length)) !== undefined;
  }
}

function refuseWithheld(cause: unknown): void {
  if (isWithheld(cause))
    throw new HoldfastError('OVERLOADED', `reading a chunk failed: ${String(cause)}`, { cause });
}
