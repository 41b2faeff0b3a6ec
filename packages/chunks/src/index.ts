export { type ChunkRange, chunkRangesOf } from './chunk-ranges.ts';
export type { ChunkAccess, ChunkCluster, ChunkConnection } from './cluster.ts';
export { ChunkReader } from './read.ts';
export { ReadReports } from './read-reports.ts';
export { memoryForSegment, SegmentCache } from './segment-cache.ts';
export { ChunkWriter, type CopyPolicy, rewritePolicy } from './write.ts';
export { writeQuorum } from './write-quorum.ts';
