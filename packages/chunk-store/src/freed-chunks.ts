/** Reads and undeletes chunks that were deleted, while their bytes are still on the disk. */
import { type ChunkId, HoldfastError } from '@holdfast/protocol';
import type { ChunkIndex } from './chunk-index.ts';
import type { ChunkBytes, RecordReader, WantedRange } from './record-reader.ts';
import { migrationMarker, type SegmentWriter } from './segment-writer.ts';
import { stubRecord } from './stubs.ts';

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
  async read(chunk: ChunkId, range: WantedRange): Promise<ChunkBytes> {
    const { index, reader, onRead } = this.#parts;
    const place = index.marker(chunk)?.place;
    const isWithin = place && range.offset >= 0 && range.offset + range.length <= place.length;
    if (isWithin && place.isStub) onRead(chunk);
    const found = isWithin ? await reader.range(chunk, place, range) : undefined;
    if (found === undefined) throw new HoldfastError('CHUNK_MISSING', `chunk ${chunk} is not here`);
    onRead(chunk);
    return found;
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
    const { length, copies, blocks, part } = place;
    const head = { kind: 'chunk', chunk, length, copies, blocks, ...(part && { part }) } as const;
    await writer.append({ head, bytes });
    onUndeleted();
  }
}
