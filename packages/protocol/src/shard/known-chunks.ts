import type { ChunkId } from '../ids.ts';

/** What a shard knows of some chunks. */
export interface KnownChunks {
  /** Those that it has a record of. What was made before `fencedBefore` and is not here never will be. */
  readonly known: readonly ChunkId[];
  /** Those of `known` that were not given up. */
  readonly inUse: readonly ChunkId[];
  /** Second. */
  readonly fencedBefore: number;
}
