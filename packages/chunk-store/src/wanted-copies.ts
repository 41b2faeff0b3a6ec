/** How many copies each chunk should have. The number is written with the chunk, and changes with its volume's `replicas`. */
import type { ChunkId } from '@holdfast/protocol';
import type { ChunkIndex } from './chunk-index.ts';
import type { NoteDamage } from './damaged-chunks.ts';
import type { PartitionDigests } from './digests.ts';
import type { RecordReader } from './record-reader.ts';

/**
 * Only the index has a changed number. An index that is made again from the segments has the old ones, so repair checks
 * the numbers after each start (`repair/src/rebalance/changed-copies.ts`).
 */
export class WantedCopies {
  readonly #index: ChunkIndex;
  readonly #digests: PartitionDigests;
  readonly #reader: RecordReader;
  readonly #noteDamage: NoteDamage;

  constructor(
    index: ChunkIndex,
    digests: PartitionDigests,
    reader: RecordReader,
    noteDamage: NoteDamage,
  ) {
    this.#index = index;
    this.#digests = digests;
    this.#reader = reader;
    this.#noteDamage = noteDamage;
  }

  /** Ignores chunks that are not here, and parts. */
  async set(chunks: readonly ChunkId[], copies: number): Promise<void> {
    const isOther = (chunk: ChunkId): boolean => {
      const place = this.#index.get(chunk);
      return place !== undefined && place.part === undefined && place.copies !== copies;
    };
    const others = chunks.filter(isOther);
    if (others.length === 0) return;
    for (const [chunk, before] of await this.#index.setCopies(others, copies))
      this.#digests.changed(chunk, before, copies);
  }

  /** Reads the whole chunk, and returns the number if it is sound; undefined if it is damaged or not here. */
  async verified(chunk: ChunkId): Promise<number | undefined> {
    const place = this.#index.get(chunk);
    if (place === undefined) return undefined;
    if (await this.#reader.isSound(chunk, place)) return this.#index.get(chunk)?.copies;
    this.#noteDamage(chunk, place);
    return undefined;
  }
}
