export { Attachments, type AttachmentsOptions } from './attachments.ts';
export { type AttachedVolume, ClusterUses, type UsesInCluster } from './cluster-uses.ts';
export { COMMAND_USER } from './host-volume.ts';
export type { EngineView } from './reconcile.ts';
export type { LocalUse } from './use-records.ts';
export type { OwnContainers } from './watch.ts';
