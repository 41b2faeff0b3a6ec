/** Tells in which condition this store's copies of chunks are. */
import type { ChunkId, PartLabel } from '@holdfast/protocol';
import type { ChunkIndex, ChunkPlace } from './chunk-index.ts';
import type { NoteDamage } from './damaged-chunks.ts';
import { labelOf } from './parts/part-records.ts';
import { recordSize } from './record.ts';
import type { RecordReader } from './record-reader.ts';
import type { SegmentFiles } from './segment-files.ts';
import type { SegmentWriter } from './segment-writer.ts';

/** One copy of a chunk. `copies`: how many the chunk is to have; 0: one on every replica. Of a stub, only the record is checked. */
export type CopyCondition =
  | { readonly condition: 'missing' }
  | {
      readonly condition: 'good' | 'damaged';
      readonly copies: number;
      readonly isStub?: true;
      readonly part?: PartLabel;
    };

/** What {@link CopyCheck} works with. */
export interface CopyCheckParts {
  readonly index: ChunkIndex;
  readonly files: SegmentFiles;
  readonly reader: RecordReader;
  readonly writer: Pick<SegmentWriter, 'abandon'>;
  readonly damaged: ReadonlySet<ChunkId>;
  readonly noteDamage: NoteDamage;
}

/** Checks copies on request. Damage that it finds is noted for repair. */
export class CopyCheck {
  readonly #parts: CopyCheckParts;

  constructor(parts: CopyCheckParts) {
    this.#parts = parts;
  }

  /**
   * The condition of each chunk's copy, in the same order. Its segment file must exist and reach to
   * the record's end. With `readData` the record is also read and compared with its checksums.
   * Throws OVERLOADED when the host withholds a file.
   */
  async of(chunks: readonly ChunkId[], readData: boolean): Promise<CopyCondition[]> {
    const sizes = new Map<number, number>();
    const conditions: CopyCondition[] = [];
    for (const chunk of chunks) conditions.push(await this.#condition(chunk, readData, sizes));
    return conditions;
  }

  async #condition(
    chunk: ChunkId,
    readData: boolean,
    sizes: Map<number, number>,
  ): Promise<CopyCondition> {
    const { index, reader, damaged, noteDamage } = this.#parts;
    for (;;) {
      const place = index.get(chunk);
      if (place === undefined) return { condition: 'missing' };
      const { copies, isStub, part } = place;
      const facts = { copies, ...(isStub && { isStub }), ...(part && { part: labelOf(part) }) };
      const isGood =
        (await this.isInFile(place, sizes)) &&
        (readData ? await reader.isSound(chunk, place) : !damaged.has(chunk));
      if (isGood) return { condition: 'good', ...facts };
      // Compaction or repair may have moved the record meanwhile: then check it there.
      if (noteDamage(chunk, place)) return { condition: 'damaged', ...facts };
    }
  }

  /**
   * Whether a record lies within a file that has its name. A deleted segment can be read while it is
   * open, but is gone at the next start. `sizes` caches the sizes of segments.
   */
  async isInFile(place: ChunkPlace, sizes = new Map<number, number>()): Promise<boolean> {
    const { segment } = place;
    const end = place.offset + recordSize(place);
    if ((sizes.get(segment) ?? 0) >= end) return true;
    const size = await this.#parts.files.sizeOf(segment);
    if (size === undefined) this.#parts.writer.abandon(segment);
    else sizes.set(segment, size);
    return (size ?? 0) >= end;
  }
}
