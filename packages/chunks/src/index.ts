export { type ChunkRange, chunkRangesOf } from './chunk-ranges.ts';
export type { ChunkAccess, ChunkCluster, ChunkConnection } from './cluster.ts';
export { type ChunkShare, ShareCollector, splitChunk } from './parts/coding.ts';
export { gatherParts } from './parts/gather.ts';
export { ChunkReader } from './read.ts';
export { ReadReports } from './read-reports.ts';
export { memoryForSegment, SegmentCache } from './segment-cache.ts';
export { ChunkWriter, type CopyPolicy, rewritePolicy } from './write.ts';
export { writeQuorum } from './write-quorum.ts';
