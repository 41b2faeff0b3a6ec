export type { ChunkPlace, ListedChunk } from './chunk-index.ts';
export type { CopyCondition } from './copy-check.ts';
export { type CopiesDigest, type Digest, mixed } from './digests.ts';
export { readDiskList } from './disks/disk-list.ts';
export { markerPath, segmentsPath } from './disks/disk-marker.ts';
export { DiskSet } from './disks/disk-set.ts';
export type { SendChunk } from './forwarder.ts';
export type { StoreDisk, StoreSpace } from './free-space.ts';
export { ChunkMetrics } from './metrics.ts';
export { serveConversions } from './parts/conversion-service.ts';
export { partIn } from './parts/part-records.ts';
export type { PeerStore } from './peer-store.ts';
export { recordBytes, recordSize } from './record.ts';
export { isSegmentName } from './segment-files.ts';
export {
  type ChunkRules,
  type DigestAnswer,
  type DigestRequest,
  type KeptAnswer,
  serveChunks,
  type Verified,
} from './service.ts';
export type { ReservationLimits } from './space-reservations.ts';
export { type StoppedDisk, StoppedStore, type StoppedStoreOptions } from './stopped-store.ts';
export { ChunkStore } from './store.ts';
export { stubIn } from './stubs.ts';
export { type ArchiveTask, isDueForArchive } from './tiers/archiving.ts';
export { type TierPolicy, warmth } from './tiers/heat.ts';
