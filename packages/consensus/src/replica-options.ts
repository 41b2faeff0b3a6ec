/** What a replica is given by the driver. */
import type { PeerNumber, ShardId } from '@holdfast/protocol';
import type { Forgotten, InstallSnapshot, Message } from '@holdfast/raft';
import type { GroupLog } from './group-log.ts';
import type { CompactionLimits } from './log-compaction.ts';
import type { LeaderChange, StateMachine } from './shard-host.ts';
import type { Wal } from './wal.ts';

/** What one replica works with; shared by all of a process. */
export interface ReplicaOptions {
  readonly shard: ShardId;
  readonly self: PeerNumber;
  readonly log: GroupLog;
  readonly machine: StateMachine;
  readonly wal: Wal;
  readonly forgotten: Forgotten | undefined;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly firstTick: number;
  /** See DriverOptions.mayIdle. */
  readonly mayIdle: () => boolean;
  readonly leaseReads: boolean;
  readonly random: () => number;
  readonly compaction: CompactionLimits;
  readonly proposalsMax: number;
  readonly waitMs: number;
  readonly now: () => number;
  readonly send: (message: Message) => void;
  readonly sendState: (message: InstallSnapshot) => void;
  readonly onLeader: (change: LeaderChange) => void;
  /** See DriverOptions.isReluctant. */
  readonly isReluctant: () => boolean;
  /** See DriverOptions.isLeaving. */
  readonly isLeaving: (shard: ShardId) => boolean;
  /** See DriverOptions.needsFullFollower. */
  readonly needsFullFollower: (shard: ShardId) => boolean;
  /** See DriverOptions.onSlowDisk. */
  readonly onSlowDisk: (shard: ShardId, to: PeerNumber) => void;
  /** See DriverOptions.onHalted. */
  readonly onHalted: (shard: ShardId, index: number) => void;
  /** A message was dropped because it cannot be true. */
  readonly onRefused: (from: PeerNumber, reason: string) => void;
  /** There is something to do: `turn` should be called soon. */
  readonly wake: () => void;
  readonly onFatal: (error: unknown) => void;
  readonly onApplied: (entries: number, seconds: number) => void;
}
