export { RaftBug } from './assert.ts';
export { RaftGroup } from './group.ts';
export {
  decodeMembership,
  EMPTY_MEMBERSHIP,
  encodeMembership,
  isJoint,
  isVoter,
  type Membership,
  type MembershipTarget,
  membershipOf,
  membersOf,
} from './membership.ts';
export { refuseMessage } from './message-form.ts';
export type { Append, Heartbeat, InstallSnapshot, Message, MessageKind } from './messages.ts';
export type { LogIndex, ReplicaId, Term } from './numbers.ts';
export {
  DEFAULT_LIMITS,
  type Forgotten,
  type GroupLimits,
  type GroupOptions,
  leaseTicksOf,
} from './options.ts';
export type { ProgressState, ProgressStatus } from './progress.ts';
export type { ReadState, Ready, Role, SoftState } from './ready.ts';
export type {
  MembershipRefusal,
  NotLeader,
  Overloaded,
  Proposed,
  TooLarge,
  TransferRefusal,
} from './refusals.ts';
export type { GroupStatus } from './status.ts';
export {
  ENTRY_OVERHEAD_BYTES,
  type Entry,
  entryBytes,
  type HardState,
  type LogStorage,
  type SnapshotMeta,
} from './storage.ts';
