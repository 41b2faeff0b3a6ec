export type { RetentionPolicy } from '@holdfast/schedule';
export {
  type BackupCounts,
  type BackupOptions,
  type BackupResult,
  backup,
  type ExtraFile,
} from './backup.ts';
export { SCRYPT_COST, type ScryptCost } from './format/key-slot.ts';
export type { BackupSnapshot } from './format/snapshot.ts';
export type { TreeNode } from './format/tree.ts';
export { lifeOf, pastStore } from './object-lock/past-store.ts';
export { probeObjectLock } from './object-lock/probe.ts';
export {
  GO_BACK,
  holdAllVersions,
  mayBeIntrusion,
  type ObjectLockWork,
  renewObjectLocks,
  setObjectLock,
} from './object-lock/renewal.ts';
export { type PastRepository, type RevertResult, revert } from './object-lock/revert.ts';
export { sweepVersions } from './object-lock/sweep.ts';
export {
  type ForgetOptions,
  type ForgottenBackup,
  forget,
  forgetChosen,
  forgetNamed,
} from './repository/forget.ts';
export { type LockFacts, listLocks, removeLocks, withLock } from './repository/locks.ts';
export { type PruneOptions, type PruneResult, prune } from './repository/prune.ts';
export { type RepairResult, type RepositoryRepairOptions, repair } from './repository/repair.ts';
export {
  initRepository,
  openRepository,
  type Repository,
  type RepositoryOptions,
} from './repository/repository.ts';
export {
  findSnapshot,
  listSnapshots,
  type ReportDamaged,
  readSnapshot,
} from './repository/snapshots.ts';
export { ownSurroundings, type Surroundings } from './repository/surroundings.ts';
export { type VerifyOptions, type VerifyResult, verify } from './repository/verify.ts';
export {
  noneRestored,
  type RestoreCounts,
  type RestoreOptions,
  restore,
} from './restore.ts';
export { SnapshotContent } from './snapshot-content.ts';
export { PathFilter } from './tree/patterns.ts';
