/** Checksums of a chunk that waits on this host. The same ones serve the change log and the peers, so its bytes are read once. */
import { crc32 } from 'node:zlib';
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import { type ChunkId, LIMITS } from '@holdfast/protocol';

const BLOCK_BYTES = LIMITS.checksumBlockBytes;

/** What the change log says of a waiting chunk, so that the next mount daemon can check its file. */
export interface ChunkNote {
  readonly chunk: ChunkId;
  /** Bytes from its start that `checksum` covers. */
  readonly length: number;
  /** See {@link checksumOf}. */
  readonly checksum: number;
}

/** One number for the checksums of all blocks. */
export function checksumOf(blocks: readonly number[]): number {
  return crc32(Uint32Array.from(blocks));
}

/** Whether bytes begin with those that were noted. */
export function isAsNoted(bytes: Uint8Array, { length, checksum }: ChunkNote): boolean {
  return (
    bytes.length >= length && checksumOf(blockChecksums(bytes.subarray(0, length))) === checksum
  );
}

/** `blockChecksums` of a chunk that grows. */
export class GrowingChecksums {
  #blocks: number[] = [];
  #length = 0;

  /** Of these bytes, until the next call. They begin with those of the last call, or are fewer. */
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
