export { TABLE_VERSION } from '@holdfast/placement';
export { OTHER_BACKUPS_MAX } from './backups.ts';
export {
  type AttachAttempt,
  type PeerChanges,
  type PeerFacts,
  REGISTRY_LIMITS,
  type RegistryAnswer,
  type RegistryChange,
  type RegistryCommand,
  type RegistryResult,
} from './commands.ts';
export { copyGoals } from './copy-goals.ts';
export { checkHostName } from './names.ts';
export { whyNameIsTaken } from './peers.ts';
export type { RecordChange, StoredVolume } from './records.ts';
export { RegistryState } from './registry.ts';
export type { Removal } from './removal.ts';
export { nextShardChange, volumeShardsFor } from './shard-growth.ts';
export { votersFor } from './shard-members.ts';
export { trashedVolumes } from './trash.ts';
export { checkRegistryCommand, registryForms } from './validate.ts';
