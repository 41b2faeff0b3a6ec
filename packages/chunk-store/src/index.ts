export { type CopiesDigest, type Digest, mixed } from './digests.ts';
export { ChunkMetrics } from './metrics.ts';
export type { PromiseLimits } from './promised-room.ts';
export type { StoreSpace } from './room.ts';
export {
  type ChunkRules,
  type DigestAnswer,
  type DigestRequest,
  serveChunks,
  type Verified,
} from './service.ts';
export { ChunkStore, type ListedChunk } from './store.ts';
