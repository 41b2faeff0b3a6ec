/** Reads and undeletes chunks that were deleted, while their bytes are still on the disk. */
import { type ChunkId, HoldfastError } from '@holdfast/protocol';
import type { ChunkIndex } from './chunk-index.ts';
import type { RecordReader } from './record-reader.ts';
import { migrationMarker, type SegmentWriter } from './segment-writer.ts';
import { archivedError, stubRecord } from './stubs.ts';

/** What {@link FreedChunks} works with. */
export interface FreedChunksParts {
  readonly index: ChunkIndex;
  readonly reader: RecordReader;
  readonly writer: SegmentWriter;
  /** Throws ENOSPC when a chunk of so many bytes has no space. */
  readonly checkSpace: (length: number) => Promise<void>;
  readonly onRead: (chunk: ChunkId) => void;
  readonly onUndeleted: () => void;
}

/** Chunks that have a tombstone, and whose bytes may still be here: see Retention. */
export class FreedChunks {
  readonly #parts: FreedChunksParts;

  constructor(parts: FreedChunksParts) {
    this.#parts = parts;
  }

  /** As ChunkStore.read. */
  async read(
    chunk: ChunkId,
    offset: number,
    length: number,
  ): Promise<{ bytes: Uint8Array; chunkLength: number; copies: number }> {
    const { index, reader, onRead } = this.#parts;
    const place = index.marker(chunk)?.place;
    const isWithin = place !== undefined && offset >= 0 && offset + length <= place.length;
    if (isWithin && place.isStub) {
      onRead(chunk);
      throw archivedError(chunk, place);
    }
    const bytes = isWithin ? await reader.bytes(place, offset, length) : undefined;
    if (place === undefined || bytes === undefined)
      throw new HoldfastError('CHUNK_MISSING', `chunk ${chunk} is not here`);
    onRead(chunk);
    return { bytes, chunkLength: place.length, copies: place.copies };
  }

  /** As ChunkStore.undelete, for one. */
  async undelete(chunk: ChunkId): Promise<void> {
    const { index, reader, writer, checkSpace, onUndeleted } = this.#parts;
    const place = index.marker(chunk)?.place;
    const bytes = place && (await reader.unlessLost(place, index.witness));
    if (bytes !== undefined) await checkSpace(bytes.length);
    // Brought back by another call meanwhile.
    if (index.marker(chunk)?.kind !== 'tombstone') return;
    if (place?.isStub) {
      await writer.append(stubRecord(chunk, place));
      return onUndeleted();
    }
    if (place === undefined || bytes === undefined) {
      await writer.append(migrationMarker(chunk));
      return;
    }
    const { length, copies, blocks } = place;
    await writer.append({ head: { kind: 'chunk', chunk, length, copies, blocks }, bytes });
    onUndeleted();
  }
}
