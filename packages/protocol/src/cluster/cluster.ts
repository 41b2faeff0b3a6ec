/** What the registry holds: peers, shards, volumes, tokens, and the map made of them. */

import type { JobRuns } from '../backups/job-runs.ts';
import type { LastVerification } from '../backups/repositories.ts';
import type { Epoch, PartitionId, PeerNumber, ShardId, VolumeNumber } from '../ids.ts';
import type { Database } from '../volumes/databases.ts';
import type { ScheduleKind, ScheduleOrigin } from '../volumes/default-schedules.ts';
import type { GroupFailure } from '../volumes/groups.ts';
import type { VolumeHooks } from '../volumes/hooks.ts';
import type { TrashRecord } from '../volumes/trash.ts';
import type { VolumePolicy } from '../volumes/volume-policy.ts';
import type { ClusterAuthority } from './authority.ts';
import type { ClusterRecovery } from './recovery.ts';

/**
 * up: its lease is valid; down: its lease has expired; draining: it is being emptied; out: it holds
 * no data any more.
 */
export type PeerState = 'up' | 'down' | 'draining' | 'out';

/** A peer as the map shows it. */
export interface PeerRecord {
  readonly number: PeerNumber;
  /** Host name by default; unique in the cluster. */
  readonly name: string;
  /** host:port of gRPC, of the framed protocol (chunks, metadata sessions), of the admin API, and the libp2p multiaddr. */
  readonly grpcAddress: string;
  readonly wireAddress: string;
  readonly adminAddress: string;
  readonly discoveryAddress: string;
  /** Failure domain; the peer's name by default. */
  readonly zone: string;
  /** Relative share of data, > 0; 0 while draining or out, and for a witness. */
  readonly weight: number;
  readonly state: PeerState;
  /** An administrator wants it to be emptied, and to stay empty. */
  readonly isDrained?: true;
  /** It votes and keeps metadata, but no chunks. It leads only while no other peer can. */
  readonly isWitness?: true;
  /** Changes with each new data directory, which reveals a peer that has lost its disk. */
  readonly incarnation: string;
}

/** Replicas of one Raft group. Peer numbers are the group's replica ids. */
export interface ShardRecord {
  readonly shard: ShardId;
  /** Members wanted by the cluster; the group's own log is the truth about its present membership. */
  readonly members: readonly PeerNumber[];
  /** Of a shard that was added later: the voters with which its log begins on each of them. It never changes. */
  readonly founders?: readonly PeerNumber[];
  /** It was added, and takes no volumes yet. */
  readonly isOpening?: true;
}

/** The last backup of a volume that succeeded. */
export interface LastBackup {
  /** Of the backup in its repository, 64 hexadecimal digits. */
  readonly id: string;
  /** The point in time that it captures, ISO 8601. */
  readonly at: string;
  /** The repository's location, without credentials. */
  readonly repository: string;
  readonly files: number;
  /** Bytes: of all files; read from the volume; sent to the repository. */
  readonly bytes: number;
  readonly bytesRead: number;
  readonly bytesSent: number;
  /** Milliseconds that it took. */
  readonly tookMs: number;
}

/** The state of a volume's snapshot schedule. Times are ISO 8601. */
export interface SnapshotRuns {
  /** When the schedule was set. Snapshots that were due earlier are skipped. */
  readonly since: string;
  /** The due time of the latest snapshot that was made; absent before the first. */
  readonly due?: string;
  /** When the last scheduled snapshot was made, by an earlier schedule of the volume too. */
  readonly madeAt?: string;
  /** Its name. */
  readonly made?: string;
}

/**
 * - creating: its shard has not yet created it, or not yet restored it from the trash
 * - ready: it can be used
 * - trashed: it was removed, but can be restored
 * - removing: its shard is freeing its space
 */
export type VolumeState = 'creating' | 'ready' | 'trashed' | 'removing';

/** The snapshot that a volume was cloned from. */
export interface VolumeOrigin {
  readonly volume: VolumeNumber;
  readonly volumeName: string;
  readonly snapshot: string;
  readonly generation: number;
  /** The snapshot's shard, if the clone is in a different one. */
  readonly shard?: ShardId;
  /** Present once `volume` has been deleted for good: see parentOf. Since feature level 4. */
  readonly ancestor?: VolumeNumber;
}

/** A backup of a volume, as users name it. */
export interface BackupSource {
  /** The name of a registered repository. The command line also accepts a location. */
  readonly repository: string;
  /** The volume as it was called when it was backed up. */
  readonly volume: string;
  /** `latest`, the name of a snapshot that was backed up, or the beginning of an id. */
  readonly backup: string;
  /**
   * Present if the source is not a backup but a volume of Docker's `local` driver. Only this host
   * can read it, and `repository` and `backup` are ''.
   */
  readonly host?: string | undefined;
}

/** A process's exclusive, expiring claim on a restore. */
export interface RestoreClaim {
  /** A random id of the process. */
  readonly by: string;
  readonly host: string;
  /** ISO 8601; renewed while the process lives. */
  readonly until: string;
}

/** The progress of a restore. The totals are unknown at first. */
export interface RestoreProgress {
  readonly files: number;
  readonly bytes: number;
  readonly filesExpected?: number;
  readonly bytesExpected?: number;
}

/** The restore that filled a volume, or is filling it. The volume cannot be attached meanwhile. */
export interface VolumeRestore {
  readonly source: BackupSource;
  /** A failed restore stays failed until it is requested again, or the volume is removed. */
  readonly state: 'restoring' | 'failed' | 'done';
  /** When it entered this state, ISO 8601. */
  readonly since: string;
  /** Whether the volume gets the backed-up policy. Fields in `asked` override it. */
  readonly withPolicy: boolean;
  readonly asked: Partial<VolumePolicy>;
  /** 64 hexadecimal digits: the backup that `source` resolved to in the first attempt. */
  readonly backupId?: string;
  /** 64 hexadecimal digits that identify the state in which a local volume was copied. */
  readonly sourceStamp?: string;
  readonly claim?: RestoreClaim;
  readonly progress?: RestoreProgress;
  /** All content is restored, and only has to be moved into place. */
  readonly isComplete?: boolean;
  /** Why the last try failed. */
  readonly trouble?: string;
}

/** Why a volume's files cannot be trusted. No container starts on it, and it gets no snapshots or backups. */
export interface IncompleteMark {
  /** A rebuild has made it empty. */
  readonly hasNoBackup?: true;
  /** The restores that have begun to overwrite it and have not finished, each by a digest of what it does. */
  readonly restores: readonly string[];
  /** The snapshot of what it was before the first of them. */
  readonly kept?: string;
}

/** The right of one Mount to populate an empty volume from a container's image. */
export interface PopulateClaim {
  readonly host: string;
  /** A UUID that identifies this claim. */
  readonly token: string;
  /** A heartbeat counter, so that others can detect the holder's death without a common clock. */
  readonly heartbeats: number;
}

/** The PersistentVolumeClaim that a volume is for. */
export interface KubernetesClaim {
  /** NAMESPACE/NAME. */
  readonly name: string;
  /** The name of its PersistentVolume. Absent: a rebuild has brought the volume back, and the next claim of that name gets it. */
  readonly boundAs?: string;
}

export interface VolumeRecord {
  readonly number: VolumeNumber;
  readonly name: string;
  readonly shard: ShardId;
  readonly policy: VolumePolicy;
  readonly state: VolumeState;
  /** ISO 8601. */
  readonly createdAt: string;
  /** Hosts whose container engine has it mounted. */
  readonly attachedTo: readonly string[];
  /** Present while the volume has a snapshot schedule. */
  readonly snapshotRuns?: SnapshotRuns;
  /** Present while the volume has a backup schedule. */
  readonly backupRuns?: JobRuns;
  /** Absent for a schedule that is the volume's own, and where no default fits. Since feature level 3. */
  readonly scheduleOrigins?: Readonly<Partial<Record<ScheduleKind, ScheduleOrigin>>>;
  /** The id of the backup that a command has last restored into the whole volume. Since feature level 3. */
  readonly restoredBackup?: string;
  /** Present if its containers had hooks at the last scheduled snapshot. Since feature level 3. */
  readonly hooks?: VolumeHooks;
  /** It is a mirror's read-only copy. False once it has been one. Since feature level 3. */
  readonly isStandby?: boolean;
  /** Since feature level 3. */
  readonly kubernetesClaim?: KubernetesClaim;
  /** The Compose projects and Swarm stacks that an engine has seen use it. Since feature level 4. */
  readonly projects?: readonly string[];
  /** Present where the last scheduled run has not held the instant of its group. Since feature level 4. */
  readonly groupFailures?: Readonly<Partial<Record<ScheduleKind, GroupFailure>>>;
  /** The last few names that it had before a user renamed it, the newest last. Since feature level 4. */
  readonly formerNames?: readonly string[];
  /** For a clone: its snapshot, which still provides whatever the clone has not changed. */
  readonly from?: VolumeOrigin;
  /** Present if the volume was made from a backup. */
  readonly restore?: VolumeRestore;
  /** Since feature level 4. */
  readonly mark?: IncompleteMark;
  /** Present once its number of copies, or that of a clone, was changed: see CopyGoal. */
  readonly copiesRevision?: number;
  /**
   * The database server whose files were detected, which is then why the access is 'single'.
   * Cleared when somebody chooses the access.
   */
  readonly database?: Database;
  /**
   * The host that keeps the volume when a database makes its access 'single'. Present until the
   * shard has been notified.
   */
  readonly databaseHost?: string;
  /** Present while a container engine may be copying the files of an image into the volume. */
  readonly populating?: PopulateClaim;
  /** Present once a backup has succeeded. */
  readonly lastBackup?: LastBackup;
  /** The last one in each of a few other repositories, the newest first. Since feature level 4. */
  readonly otherBackups?: readonly LastBackup[];
  /** Present once its repository has been verified since. */
  readonly lastVerification?: LastVerification;
  /** Present while the volume is in the trash, and until its shard has restored it. */
  readonly trash?: TrashRecord;
  /** Only hosts that are gone had its metadata. It can be removed, but not used. */
  readonly isLost?: true;
}

/** The replicas of a partition. All are equal: the first is not a primary. */
export interface PartitionPlacement {
  readonly replicas: readonly PeerNumber[];
  /**
   * The previous table's replicas, which still hold data that the new ones have not fetched. Absent
   * once rebalancing is complete.
   */
  readonly previous?: readonly PeerNumber[];
}

/** The table every peer of an epoch agrees on. */
export interface ClusterMap {
  readonly clusterId: string;
  readonly epoch: Epoch;
  /** The feature level in force; absent: 1. See levelOf. */
  readonly level?: number;
  readonly peers: readonly PeerRecord[];
  readonly shards: readonly ShardRecord[];
  /**
   * Indexed by PartitionId; the length is PARTITION_COUNT. Each lists its peers in order, enough
   * for the most copies. A volume uses the first `replicas` of them.
   */
  readonly partitions: readonly PartitionPlacement[];
  /** Serial numbers of revoked certificates, and ids of revoked restricted tokens: see isSerialRevoked. */
  readonly revoked: readonly string[];
  /** Absent if the cluster never had one. */
  readonly recovery?: ClusterRecovery;
  /** Absent if the certificate authority was never replaced. Since feature level 3. */
  readonly authority?: ClusterAuthority;
  /**
   * The epoch in which a {@link lonePeer} began to write alone. It names that outage, and is absent again when all that
   * can be copied has its second copy. Since feature level 4.
   */
  readonly singleSince?: Epoch;
  /** The fewest parity parts that a volume has ever asked for. Absent: no chunk has parts. Since feature level 4. */
  readonly parityMin?: number;
}

/**
 * The voters of a shard. Live ones come first, because a search for the leader waits for each dead
 * peer that it asks. Empty if there is no map, or the shard is not in it. `order` sorts within the
 * live peers and within the dead ones.
 */
export function membersOf(
  map: ClusterMap | undefined,
  shard: ShardId,
  order: (a: PeerNumber, b: PeerNumber) => number = () => 0,
): readonly PeerNumber[] {
  const members = map?.shards.find((record) => record.shard === shard)?.members ?? [];
  return members.toSorted((a, b) => Number(isDead(map, a)) - Number(isDead(map, b)) || order(a, b));
}

/** Whether the cluster considers a peer dead. */
export function isDead(map: ClusterMap | undefined, peer: PeerNumber): boolean {
  const state = map?.peers.find((record) => record.number === peer)?.state;
  return state === 'down' || state === 'out';
}

export type TokenRole = 'node' | 'client' | 'admin';

/** The peer whose place a new one takes. */
export interface PeerReplacement {
  readonly peer: PeerNumber;
  /** Even when data may be lost with it. */
  readonly force: boolean;
}

/** A join or access token as stored: its secret only as a digest. */
export interface TokenRecord {
  readonly id: string;
  readonly role: TokenRole;
  /** The host that joins with this token replaces this peer, so the token admits only one. */
  readonly replaces?: PeerReplacement;
  /** Of a restricted token for clients: its grants, see VolumeRights. Absent: all rights to all volumes. */
  readonly volumes?: readonly string[];
  /** For people: whom or what it was made for. Since feature level 3. */
  readonly label?: string;
  /** SHA-256 of the secret, hexadecimal. */
  readonly secretDigest: string;
  /** ISO 8601; '' never. */
  readonly expiresAt: string;
  readonly revoked: boolean;
  readonly createdAt: string;
}

/** Placement of one partition in a map; throws RangeError outside 0 … PARTITION_COUNT-1. */
export function placementOf(map: ClusterMap, partition: PartitionId): PartitionPlacement {
  const placement = map.partitions[partition];
  if (placement === undefined) throw new RangeError(`no partition ${partition}`);
  return placement;
}

/** Whether a peer takes no data although it was not drained: it is away, or its disk failed. */
export function hasPeerFailed({ state, isDrained, isWitness }: PeerRecord): boolean {
  return state !== 'up' && isDrained !== true && isWitness !== true;
}

/** Whether a peer takes new chunks: it is up, and no witness. */
export function takesData({ state, isWitness }: Pick<PeerRecord, 'state' | 'isWitness'>): boolean {
  return state === 'up' && isWitness !== true;
}

/** The peers that are meant to keep data, whether they run or not. */
export function dataPeers<Peer extends Pick<PeerRecord, 'isDrained' | 'isWitness'>>(
  peers: readonly Peer[],
): Peer[] {
  return peers.filter(({ isDrained, isWitness }) => isDrained !== true && isWitness !== true);
}

/** Whether the cluster has a witness that is to stay. */
export function hasWitness(peers: readonly Pick<PeerRecord, 'isWitness' | 'isDrained'>[]): boolean {
  return peers.some(({ isWitness, isDrained }) => isWitness === true && isDrained !== true);
}

/**
 * The peer whose copy of a new chunk is enough by itself, which is the exception to P1 (decision 55). There is one if the
 * cluster has a witness, and all other peers that keep data have failed. Volumes that ask for more than two copies get no exception.
 */
export function lonePeer(peers: readonly PeerRecord[], minReplicas = 2): PeerRecord | undefined {
  if (minReplicas !== 2 || !hasWitness(peers) || !peers.some(hasPeerFailed)) return undefined;
  const up = peers.filter(takesData);
  return up.length === 1 ? up[0] : undefined;
}

/** Whether chunks with this `minReplicas` can be written. A cluster with fewer peers than that needs all of them. */
export function hasEnoughPeers(peers: readonly PeerRecord[], minReplicas: number): boolean {
  if (peers.filter(takesData).length >= minReplicas || !peers.some(hasPeerFailed)) return true;
  return lonePeer(peers, minReplicas) !== undefined;
}

/** The order of the trash: the volume that was removed last comes first. */
export function lastRemovedFirst(a: VolumeRecord, b: VolumeRecord): number {
  const [first, second] = [a.trash?.removedAt ?? '', b.trash?.removedAt ?? ''];
  if (first === second) return b.number - a.number;
  return first < second ? 1 : -1;
}
