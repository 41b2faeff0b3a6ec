export { chunkRules } from './chunk-rules.ts';
export { type FsckObserver, type FsckParts, fsck } from './fsck/fsck.ts';
export { serveFsck } from './fsck/service.ts';
export { FreedChunkReview } from './gc/freed-chunk-review.ts';
export { Orphans } from './gc/orphan-chunks.ts';
export { OrphanMetrics, RepairMetrics, type RepairStatus } from './metrics.ts';
export { surveyChunks } from './parts/coverage.ts';
export { wholeChunk } from './parts/rebuilding.ts';
export {
  type AbsentData,
  absentDataFinder,
  absentText,
  type FindAbsentData,
} from './peer-removal/absent-data.ts';
export { refuseJoiningOver, refuseLosingLogs } from './peer-removal/rejoining.ts';
export { ChunkPeers, type ChunkPeersOptions, chunkPeersOf, type PeerCall } from './peers.ts';
export { ChangedCopies } from './rebalance/changed-copies.ts';
export { Repair } from './repair.ts';
