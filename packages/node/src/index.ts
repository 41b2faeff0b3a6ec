export { type ConfigSources, loadConfig, nearest, type PeerConfig } from './config.ts';
export type { RunningPeer } from './daemon.ts';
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
export { startPeer } from './start.ts';
