export type { ShownBucket } from './bucket/bucket-settings.ts';
export { type ConfigSources, loadConfig, nearest, type PeerConfig } from './config.ts';
export type { RunningPeer } from './daemon.ts';
export type { JobStatus } from './jobs/job-status.ts';
export { noteMembership, refuseLostMember } from './membership/empty-disk-guard.ts';
export { readGenerationNote } from './membership/generation-note.ts';
export { mendIdentity } from './membership/identity.ts';
export { whyLeftBehind } from './membership/incarnation.ts';
export {
  type InitOptions,
  type InitResult,
  initCluster,
  type PeerOptions,
} from './membership/init.ts';
export { type JoinOptions, type JoinResult, joinCluster } from './membership/join.ts';
export { addressWarning } from './membership/own-address.ts';
export { renewClient } from './membership/renewal.ts';
export { createLog, type EventFields, type Log } from './process/log.ts';
export type { RecoveryReport } from './recovery/report.ts';
export type { DividedSpace, SpaceBreakdown, SpaceParts } from './space/breakdown.ts';
export type { UsedVolume } from './space/space-survey.ts';
export type { VolumeTierBytes } from './space/volume-tiers.ts';
export { startPeer } from './start.ts';
export { downParts, type HostPart } from './status/host-parts.ts';
export type { ShardStatus } from './status/peer-answer.ts';
export type { StatusReason } from './status/reason.ts';
export { rated } from './status/reason.ts';
export type { ShownPeer, ShownStatus } from './status/shown-status.ts';
export type { ClusterStatus, PeerStatus } from './status/status.ts';
export type { Forecast, VolumeFate } from './status/what-if.ts';
