/**
 * Checksums of a dirty chunk. The change log and the peers share them, so the bytes are read once.
 */
import { crc32 } from 'node:zlib';
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import { type ChunkId, LIMITS } from '@holdfast/protocol';

const BLOCK_BYTES = LIMITS.checksumBlockBytes;

/** The change log's record of a dirty chunk, with which the next mount daemon checks its file. */
export interface ChunkNote {
  readonly chunk: ChunkId;
  /** Bytes from its start that `checksum` covers. */
  readonly length: number;
  /** See {@link checksumOf}. */
  readonly checksum: number;
}

/** Combines the checksums of all blocks into one. */
export function checksumOf(blocks: readonly number[]): number {
  return crc32(Uint32Array.from(blocks));
}

/** Whether `bytes` begin with the bytes that the note describes. */
export function isAsNoted(bytes: Uint8Array, { length, checksum }: ChunkNote): boolean {
  return (
    bytes.length >= length && checksumOf(blockChecksums(bytes.subarray(0, length))) === checksum
  );
}

/** `blockChecksums` of a chunk that grows. */
export class GrowingChecksums {
  #blocks: number[] = [];
  #length = 0;

  /**
   * The checksums of `bytes`, valid until the next call. The bytes must extend those of the last
   * call, or be fewer.
   */
  of(bytes: Uint8Array): readonly number[] {
    if (bytes.length < this.#length) [this.#blocks, this.#length] = [[], 0];
    while (this.#length < bytes.length) {
      const block = Math.floor(this.#length / BLOCK_BYTES);
      const part = bytes.subarray(this.#length, (block + 1) * BLOCK_BYTES);
      this.#blocks[block] = crc32(part, this.#blocks[block]);
      this.#length += part.length;
    }
    return this.#blocks;
  }
}
