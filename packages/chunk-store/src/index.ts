export type { CopyCondition } from './copy-check.ts';
export { type CopiesDigest, type Digest, mixed } from './digests.ts';
export type { StoreDisk, StoreSpace } from './free-space.ts';
export { ChunkMetrics } from './metrics.ts';
export { recordBytes } from './record.ts';
export { isSegmentName } from './segment-files.ts';
export {
  type ChunkRules,
  type DigestAnswer,
  type DigestRequest,
  serveChunks,
  type Verified,
} from './service.ts';
export type { ReservationLimits } from './space-reservations.ts';
export { StoppedStore, type StoppedStoreOptions } from './stopped-store.ts';
export { ChunkStore, type ListedChunk } from './store.ts';
