/** Where the chunks of a test are: all replicas in one. */
import { type ChunkId, HoldfastError, makeChunkId, type PartitionId } from '@holdfast/protocol';
import type { Random } from '../../simulation/random.ts';
import { pause } from './virtual-time.ts';

/** Milliseconds to write or read a chunk, at most. */
const CHUNK_MS_MAX = 20;

/** Writes, reads and deletes chunks. */
export class ModelChunks {
  readonly #random: Random;
  readonly #chunks = new Map<ChunkId, Uint8Array>();
  #counter = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  readonly isShort = false;

  newChunk = (): ChunkId => {
    this.#counter += 1;
    const madeAt = Math.floor(Date.now() / 1000);
    return makeChunkId(0 as PartitionId, 'a'.repeat(12), this.#counter, madeAt);
  };

  hasAmpleSpace = (): boolean => true;

  fenced = (): void => {};

  write = async (bytes: Uint8Array): Promise<{ chunk: ChunkId; chunkLength: number }> => {
    const chunk = await this.store(bytes);
    return { chunk, chunkLength: bytes.length };
  };

  store = async (
    bytes: Uint8Array,
    _policy?: unknown,
    { chunk = this.newChunk() }: { readonly chunk?: ChunkId } = {},
  ): Promise<ChunkId> => {
    const own = Uint8Array.from(bytes);
    await pause(this.#random.between(0, CHUNK_MS_MAX));
    this.#chunks.set(chunk, own);
    return chunk;
  };

  read = async (
    chunk: ChunkId,
    _chunkLength: number,
    offset: number,
    length: number,
  ): Promise<readonly Uint8Array[]> => {
    await pause(this.#random.between(0, CHUNK_MS_MAX));
    const bytes = this.#chunks.get(chunk);
    if (bytes === undefined) throw new HoldfastError('NO_REPLICA');
    return [bytes.subarray(offset, offset + length)];
  };

  ahead = (): void => {};

  delete(chunks: readonly ChunkId[]): void {
    for (const chunk of chunks) this.#chunks.delete(chunk);
  }
}
