export { Attachments, type AttachmentsOptions, COMMAND_USER } from './attachments.ts';
export { type AttachedVolume, ClusterUses, type UsesInCluster } from './cluster-uses.ts';
export type { LocalUse } from './use-records.ts';
export type { OwnContainers } from './watch.ts';
