export * from './backups/backup-jobs.ts';
export * from './backups/backup-snapshots.ts';
export * from './backups/job-runs.ts';
export * from './backups/repositories.ts';
export * from './backups/restores.ts';
export { SEND_STREAM_MAGIC } from './backups/send-stream.ts';
export * from './cluster/authority.ts';
export type { BucketAccess, ChunkStub } from './cluster/bucket.ts';
export * from './cluster/builds.ts';
export * from './cluster/chunk-safety.ts';
export * from './cluster/clients.ts';
export * from './cluster/cluster.ts';
export type { CopyGoal, CopyProgress } from './cluster/copy-goal.ts';
export type { CopyOnDisk, PartOnDisk } from './cluster/copy-on-disk.ts';
export {
  DISK_CLASSES,
  DISK_STATES,
  type DiskClass,
  type DiskReport,
  type DiskState,
  isDiskOut,
  sumOfTiers,
  type TierBytes,
} from './cluster/disks.ts';
export * from './cluster/erasure.ts';
export * from './cluster/map-updates.ts';
export * from './cluster/peer-holdings.ts';
export * from './cluster/recovery.ts';
export { decode, decodeRequest, encode, encodeAfter, encodeBriefly } from './encoding/codec.ts';
export * from './encoding/field-checks.ts';
export { ownBytes } from './encoding/own-bytes.ts';
export { askAnew } from './errors/ask-anew.ts';
export * from './errors/errors.ts';
export * from './errors/shortage.ts';
export * from './file-system/access-times.ts';
export type { Attributes, FileKind } from './file-system/attributes.ts';
export * from './file-system/file-system.ts';
export type {
  AwaitedLock,
  LockAnswer,
  LockFamily,
  LockRequest,
} from './file-system/lock-request.ts';
export { nodeKey } from './file-system/node-key.ts';
export * from './file-system/posix-acl.ts';
export * from './file-system/shared-memory.ts';
export * from './ids.ts';
export { LIMITS, storableTime } from './limits.ts';
export { DELEGATION_TUNING } from './shard/delegation-tuning.ts';
export * from './shard/flatten.ts';
export * from './shard/no-cache.ts';
export * from './shard/operations.ts';
export * from './shard/owner-operations.ts';
export * from './shard/remote-clones.ts';
export * from './shard/session-notice.ts';
export * from './shard/views.ts';
export * from './shard/watch-views.ts';
export { hostPortForShell, parseHostPort } from './text/host-port.ts';
export { FILE_SYSTEM_TYPE, type MountEntry, parseMountinfo } from './text/mountinfo.ts';
export { parsePeriod, periodText } from './text/period.ts';
export { parseDuration, parseSize } from './text/quantities.ts';
export { bytesText, countText, durationText, nameBytes, nameText } from './text/texts.ts';
export * from './versions.ts';
export * from './volumes/block-volumes.ts';
export * from './volumes/clone-families.ts';
export * from './volumes/databases.ts';
export * from './volumes/default-schedules.ts';
export type * from './volumes/fsck.ts';
export * from './volumes/groups.ts';
export {
  HOOK_FAILURE_MAX,
  HOOK_TIMES,
  type HookOrder,
  type HookProgress,
  type HookReport,
  type HookRun,
  type HookWish,
} from './volumes/hooks.ts';
export * from './volumes/image-geometry.ts';
export * from './volumes/image-trouble.ts';
export {
  FREEZE_MS_MAX,
  type FreezeRequest,
  type ImageNews,
  type ImageReport,
} from './volumes/image-upkeep.ts';
export * from './volumes/mirrors.ts';
export * from './volumes/name-patterns.ts';
export * from './volumes/own-snapshots.ts';
export * from './volumes/projects.ts';
export * from './volumes/single-host.ts';
export * from './volumes/snapshot-names.ts';
export * from './volumes/trash.ts';
export {
  checkVolumeName,
  keptNameOf,
  type MeantVolume,
  nameAndNumber,
  replacedText,
} from './volumes/volume-names.ts';
export * from './volumes/volume-policy.ts';
export * from './volumes/volume-rights.ts';
export * from './volumes/with-trash.ts';
