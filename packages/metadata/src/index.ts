export { type AppliedStep, apply, type Outcome, outcomeOf } from './apply.ts';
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
} from './background.ts';
export { check } from './check.ts';
export {
  type ChunkUse,
  chunkUses,
  liveBytesOf,
  pinnedUpTo,
  type RegionUse,
  regionUses,
  treeAfter,
} from './content/chunk-use.ts';
export { REGION_BYTES } from './content/content-editor.ts';
export {
  type InlineFile,
  type InlinePiece,
  type InlineRegion,
  inlineFile,
  inlineRegion,
  nextInlineRegion,
} from './content/inline-look.ts';
export { DecodedRecords } from './decoded-records.ts';
export type { DirectoryHold } from './held/held-directories.ts';
export { HeldVolume, isLookHere, type OwnUse } from './held/held-volume.ts';
export { holdingsOfSession } from './held/holdings.ts';
export { keyFromText, keyText } from './key-text.ts';
export { MemoryState } from './memory-state.ts';
export {
  hasEnded,
  hostOfSession,
  intentLogsOf,
  ownerOfSession,
  repeatedBatch,
} from './open-sessions.ts';
export type { LockHolder } from './operations/locks.ts';
export {
  BaseMemory,
  type BaseOrigin,
  type LookAtBase,
  nextCopy,
  type PartialClonesParts,
  partialRemoteBases,
  planAdoption,
  viewWithBase,
} from './partial-clones.ts';
export {
  blockingHolds,
  cachingSessions,
  changesUncached,
  inodeNamed,
  type Position,
  positionOf,
  uncachedPartsOf,
} from './positions.ts';
export { ReclaimPlaces } from './reclaim-places.ts';
export { reclaimSteps } from './reclaim-steps.ts';
export { SortedKeys } from './sorted-keys.ts';
export type { StateReader, StateScanner, StateSource, StateWriter } from './state.ts';
export { homeOf, treeShownBy } from './trees.ts';
export { checkCommand, checkOperation, checkView, parseIntent } from './validate.ts';
export type { ViewRequest } from './view-request.ts';
export {
  delegationsOf,
  exclusiveHolderOf,
  holdsInTheWay,
  lockHolders,
  view,
  writerToAsk,
} from './views.ts';
