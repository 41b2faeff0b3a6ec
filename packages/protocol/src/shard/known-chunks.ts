import type { ChunkId } from '../ids.ts';

/** What a shard knows of some chunks. */
export interface KnownChunks {
  /**
   * The chunks that it has a record of. A chunk that was made before `gcWatermark` and is not
   * listed will never be accepted.
   */
  readonly known: readonly ChunkId[];
  /** Those of `known` that have not been freed. */
  readonly inUse: readonly ChunkId[];
  /** The GC watermark, in Unix seconds. */
  readonly gcWatermark: number;
}
