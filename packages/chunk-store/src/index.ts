export { type CopiesDigest, type Digest, mixed } from './digests.ts';
export type { StoreSpace } from './free-space.ts';
export { ChunkMetrics } from './metrics.ts';
export {
  type ChunkRules,
  type DigestAnswer,
  type DigestRequest,
  serveChunks,
  type Verified,
} from './service.ts';
export type { ReservationLimits } from './space-reservations.ts';
export { ChunkStore, type ListedChunk } from './store.ts';
