export { type AppliedStep, apply, dryRun, type Outcome, outcomeOf } from './apply.ts';
export { check } from './check/check.ts';
export { nextLoanRequest } from './clones/loans.ts';
export {
  BaseMemory,
  nextCopy,
  type PartialClonesParts,
  partialRemoteBases,
  planAdoption,
  type QueryBase,
  viewWithBase,
} from './clones/partial-clones.ts';
export type { BaseOrigin } from './clones/remote-bases.ts';
export {
  checkCommand,
  checkOperation,
  checkView,
  hasItsBytes,
  parseIntent,
  shardForms,
} from './commands/validate.ts';
export {
  type ChunkUse,
  chunkUses,
  liveBytesOf,
  pinnedUpTo,
  type RegionUse,
  regionUses,
  treeAfter,
  usedBytesOf,
} from './content/chunk-use.ts';
export { REGION_BYTES } from './content/content-editor.ts';
export { type HeldRange, heldRanges, pinsText } from './content/held-ranges.ts';
export {
  type InlineFile,
  type InlinePiece,
  type InlineRegion,
  inlineFile,
  inlineRegion,
  nextInlineRegion,
} from './content/inline-search.ts';
export type { SubtreeDelegation } from './delegation/delegated-directories.ts';
export {
  DelegatedVolume,
  isLocalQuery,
  type OwnUse,
  type StepHooks,
} from './delegation/delegated-volume.ts';
export { holdingsOfSession } from './delegation/holdings.ts';
export { ownRecords } from './delegation/own-records.ts';
export {
  cachingSessions,
  changesNoCache,
  inodeNamed,
  noCacheSubtreesOf,
  type Position,
  positionOf,
  type Standing,
  standingOf,
  subtreesBelow,
} from './delegation/positions.ts';
export { FlattenPlanner } from './flatten/flatten-planner.ts';
export { keyFromText, keyText } from './format/key-text.ts';
export {
  type ChunkContents,
  chunkContents,
  type VolumeUsage,
  volumeUsage,
} from './free-space/volume-usage.ts';
export {
  type FreedChunk,
  type FreedPlace,
  filesWithInline,
  freedChunks,
  type InodeOfShard,
  isFreedHere,
  type OpenSession,
  openSessions,
  orphansToAnnounce,
  planReclaim,
} from './gc/background.ts';
export { ReclaimPlaces } from './gc/reclaim-places.ts';
export { reclaimSteps } from './gc/reclaim-steps.ts';
export { incarnationOf, volumesIn } from './operations/incarnation.ts';
export { shardLevel } from './operations/levels.ts';
export type { LockHolder } from './operations/locks.ts';
export { type KnownOutage, needsOutageSnapshot } from './operations/outage-snapshot.ts';
export {
  hasEnded,
  hostOfSession,
  includesCommand,
  intentLogsOf,
  ownerOfSession,
  ownersOfSessions,
  repeatedBatch,
} from './sessions/open-sessions.ts';
export { homeOf, nameOfVolume, treeShownBy } from './snapshots/trees.ts';
export { type VolumeOfShard, volumesOfShard } from './snapshots/volume-list.ts';
export { DecodedRecords } from './state/decoded-records.ts';
export { MemoryState } from './state/memory-state.ts';
export { SortedKeys } from './state/sorted-keys.ts';
export type { StateReader, StateScanner, StateSource, StateWriter } from './state/state.ts';
export type { ViewRequest } from './view-request.ts';
export {
  conflictingDelegations,
  delegationsOf,
  exclusiveHolderOf,
  lockHolders,
  view,
  writerToAsk,
} from './views.ts';
