/** The status of a cluster, and what it is made from. */
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import type { HostPart } from '@holdfast/api/shapes/peer';
import type { RatedReason, StatusReason } from '@holdfast/api/status/reason';
import type {
  HiddenOnHost,
  RefusedOnHost,
  TroubleOnHost,
  WorkerOnHost,
} from '@holdfast/history/reports/report';
import type {
  ClusterMap,
  HoldfastError,
  PeerHoldings,
  PeerNumber,
  PeerRecord,
  RunningBuild,
} from '@holdfast/protocol';
import type { AbsentData } from '@holdfast/repair';
import type { BlockedVolume } from '@holdfast/shard/sessions/blocked-volumes';
import type { RepositoryStatus } from '../jobs/job-status.ts';
import type { BackupStatus } from '../jobs/overdue-backups.ts';
import type { ScheduleStatus } from '../jobs/schedule-metrics.ts';
import type { ForgottenSnapshots } from '../jobs/snapshot-expiry.ts';
import type { TrashStatus } from '../jobs/trash-metrics.ts';
import type { ClosedPort } from './closed-ports.ts';
import type { KnownVolume } from './concerned-volumes.ts';
import type { CopyChange } from './copy-changes.ts';
import type { LeftVolume } from './left-volumes-watch.ts';
import type { HaltedReplica, LevelStatus, ReplicaLevel } from './levels.ts';
import type { GoneBackup } from './missing-backups.ts';
import type { LateMember, PeerCondition, ShardStatus } from './peer-answer.ts';
import type { Silences } from './reachability.ts';
import type { RestoreStatus } from './restore-status.ts';
import type { RunningWork } from './work.ts';

/** A peer with what is known of it now; what nobody could tell is absent. */
export interface PeerStatus extends PeerRecord, Partial<PeerCondition> {
  /** Milliseconds since its last heartbeat to the leader of the system shard. */
  readonly silentMs?: number;
  /** It does not answer in time, or counts as down, but its process is there. */
  readonly isSlow?: true;
  /** While it is emptied, and after that: what it still has that others are to get. */
  readonly left?: PeerHoldings;
  /** The mount and the volume driver of its host, as far as `holdfast run` is to run them there; and other mounts that fail. */
  readonly parts?: readonly HostPart[];
}

/** ok: all promises hold with all copies; warning: they hold; error: some operations fail. */
export type Health = 'ok' | 'warning' | 'error';

/** The whole of it. */
export interface ClusterStatus {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly health: Health;
  readonly reasons: readonly RatedReason[];
  /** What is left to do of an upgrade, volumes without a backup, and refused database servers. They do not count for the health, which an upgrade waits for between two hosts. */
  readonly reminders: readonly RatedReason[];
  /** Of all peers that answer, and of all clients that are connected to them. */
  readonly builds: readonly RunningBuild[];
  readonly work: readonly RunningWork[];
  readonly level: LevelStatus;
  readonly epoch: number;
  /** The peer that answers. */
  readonly answeredBy: PeerNumber;
  readonly nodes: readonly PeerStatus[];
  readonly shards: readonly ShardStatus[];
  readonly partitions: { readonly settled: number; readonly moving: number };
  /** Absent if no replica of the registry answers. */
  readonly volumes?: number;
  /** Snapshot schedules, late ones first, the first of them; none while nobody leads. */
  readonly schedules: readonly ScheduleStatus[];
  /** Volumes that have a backup or should, overdue ones first, the first of them; none while nobody leads. */
  readonly backups: readonly BackupStatus[];
  /** Repositories known by name, the first of them; none while nobody leads. */
  readonly repositories: readonly RepositoryStatus[];
  /** Volumes that are being filled from a backup, failed ones first, the first of them; none while nobody leads. */
  readonly restores: readonly RestoreStatus[];
  /** Absent if there are none. */
  readonly mirrors?: readonly MirrorStatus[];
  /** Volumes that the last search found left incomplete; at most 256 from each peer. */
  readonly leftVolumes: readonly LeftVolume[];
  /** Volumes whose data does not have the number of copies yet that was asked for, the first of them. */
  readonly copyChanges: readonly CopyChange[];
  /** Removed volumes that can be brought back; absent while nobody leads. */
  readonly trash?: TrashStatus;
}

/** What describeCluster looks at. */
export interface StatusInput extends Silences {
  readonly clusterName: string;
  readonly map: ClusterMap;
  readonly peers: readonly PeerStatus[];
  readonly volumes: number | undefined;
  readonly schedules: readonly ScheduleStatus[];
  readonly backups: readonly BackupStatus[];
  readonly repositories: readonly RepositoryStatus[];
  readonly restores: readonly RestoreStatus[];
  readonly copyChanges: readonly CopyChange[];
  readonly trash?: TrashStatus | undefined;
  readonly forgottenSnapshots?: readonly ForgottenSnapshots[];
  readonly mirrors?: readonly MirrorStatus[] | undefined;
  readonly leftVolumes?: readonly LeftVolume[];
  readonly blockedVolumes?: readonly BlockedVolume[];
  readonly absentData?: readonly AbsentData[];
  /** Whether no search for absent data has ended since peers have come or gone. */
  readonly isDataUnchecked?: boolean;
  readonly knownVolumes?: readonly KnownVolume[];
  readonly goneBackups?: readonly GoneBackup[];
  readonly hiddenVolumes?: readonly HiddenOnHost[];
  readonly troubledImages?: readonly TroubleOnHost[];
  readonly reportedWorkers?: readonly WorkerOnHost[];
  readonly refusedServers?: readonly RefusedOnHost[];
  readonly behind?: readonly LateMember[];
  readonly tooFewPeers?: readonly StatusReason[];
  readonly lostVolumes?: readonly StatusReason[];
  readonly conflicts?: readonly RatedReason[];
  readonly closedPorts?: readonly ClosedPort[];
  readonly builds?: readonly RunningBuild[];
  readonly levels?: readonly ReplicaLevel[];
  readonly halted?: readonly HaltedReplica[];
  /** What the others say who refuse this peer. */
  readonly refusal?: HoldfastError | undefined;
}
