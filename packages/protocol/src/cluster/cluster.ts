/** What the registry holds: peers, shards, volumes, tokens, and the map made of them. */

import type { JobRuns } from '../backups/job-runs.ts';
import type { LastVerification } from '../backups/repositories.ts';
import type { Epoch, PartitionId, PeerNumber, ShardId, VolumeNumber } from '../ids.ts';
import type { Database } from '../volumes/databases.ts';
import type { TrashRecord } from '../volumes/trash.ts';
import type { VolumePolicy } from '../volumes/volume-policy.ts';

/** up: lease alive; down: missed it; draining: is being emptied; out: holds no data any more. */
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
  /** Relative share of data, > 0; 0 while draining or out. */
  readonly weight: number;
  readonly state: PeerState;
  /** An administrator wants it to be emptied, and to stay empty. */
  readonly isDrained?: true;
  /** New with every data directory made: a peer that lost its disk has another one. */
  readonly incarnation: string;
}

/** Replicas of one Raft group. Peer numbers are the group's replica ids. */
export interface ShardRecord {
  readonly shard: ShardId;
  /** Members wanted by the cluster; the group's own log is the truth about its present membership. */
  readonly members: readonly PeerNumber[];
}

/** The last backup of a volume that succeeded. */
export interface LastBackup {
  /** Of the backup in its repository, 64 hexadecimal digits. */
  readonly id: string;
  /** The moment whose content it has, ISO 8601. */
  readonly at: string;
  /** Where it lies, without credentials. */
  readonly repository: string;
  readonly files: number;
  /** Bytes: of all files; read from the volume; sent to the repository. */
  readonly bytes: number;
  readonly bytesRead: number;
  readonly bytesSent: number;
  /** Milliseconds that it took. */
  readonly tookMs: number;
}

/** How far a volume's snapshot schedule is. Times are ISO 8601. */
export interface SnapshotRuns {
  /** When the schedule was set: what was due before is not made up. */
  readonly since: string;
  /** The newest time that was due whose snapshot is made; absent before the first. */
  readonly due?: string;
  /** When the last scheduled snapshot was made, by an earlier schedule of the volume too. */
  readonly madeAt?: string;
  /** Its name. */
  readonly made?: string;
}

/**
 * creating: its shard does not have it yet, or not back from the trash; ready; trashed: removed, but can be brought
 * back; removing: its shard is giving its space back.
 */
export type VolumeState = 'creating' | 'ready' | 'trashed' | 'removing';

/** The snapshot that a volume was cloned from. */
export interface VolumeOrigin {
  readonly volume: VolumeNumber;
  readonly volumeName: string;
  readonly snapshot: string;
  readonly generation: number;
  /** The shard of the snapshot, where the clone lies in another one. */
  readonly shard?: ShardId;
}

/** A backup of a volume, as users name it. */
export interface BackupSource {
  /** A repository that the cluster knows by name; on the command line also a place. */
  readonly repository: string;
  /** The volume as it was called when it was backed up. */
  readonly volume: string;
  /** `latest`, the name of a snapshot that was backed up, or the beginning of an id. */
  readonly backup: string;
  /**
   * Present when it is no backup, but the volume of Docker's own `local` driver on this host, which only that host can
   * read. Then `repository` and `backup` are ''.
   */
  readonly host?: string | undefined;
}

/** Who restores, and until when nobody else does. */
export interface RestoreClaim {
  /** Of one process: random. */
  readonly by: string;
  readonly host: string;
  /** ISO 8601; renewed while the process lives. */
  readonly until: string;
}

/** How far a restore is; what there is to do is unknown at first. */
export interface RestoreProgress {
  readonly files: number;
  readonly bytes: number;
  readonly filesExpected?: number;
  readonly bytesExpected?: number;
}

/** How a volume was filled, or is being filled: until it is done nobody attaches it. */
export interface VolumeRestore {
  readonly source: BackupSource;
  /** failed: until it is asked for once more, or removed. */
  readonly state: 'restoring' | 'failed' | 'done';
  /** ISO 8601; of this state. */
  readonly since: string;
  /** Whether the volume gets the policy that it had, but for what is asked for. */
  readonly withPolicy: boolean;
  readonly asked: Partial<VolumePolicy>;
  /** 64 hexadecimal digits: the backup that `source` meant when the first one began. */
  readonly backupId?: string;
  /** 64 hexadecimal digits that stand for the state in which a local volume was copied. */
  readonly sourceStamp?: string;
  readonly claim?: RestoreClaim;
  readonly progress?: RestoreProgress;
  /** All of it is there, and is only to be moved to its place. */
  readonly isComplete?: boolean;
  /** Why the last try failed. */
  readonly trouble?: string;
}

/** The right of one Mount to populate an empty volume from a container's image. */
export interface PopulateClaim {
  readonly host: string;
  /** A UUID that tells this claim from all others. */
  readonly token: string;
  /** Counts up while its holder lives, so that others need no common clock to find out that it has died. */
  readonly heartbeats: number;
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
  /** Of a clone: what it began as, and still shows where it was not changed. */
  readonly from?: VolumeOrigin;
  /** Of one that was made from a backup. */
  readonly restore?: VolumeRestore;
  /** Present once its number of copies, or that of a clone, was changed: see CopyGoal. */
  readonly copiesTurn?: number;
  /** The server whose files were recognized there, until somebody chooses the access. Access 'single' is then because of it. */
  readonly database?: Database;
  /** The host that keeps the volume when it gets access 'single' for a database. Present until its shard has been told. */
  readonly databaseHost?: string;
  /** Present while a container engine may be copying the files of an image into the volume. */
  readonly populating?: PopulateClaim;
  /** Present once a backup has succeeded. */
  readonly lastBackup?: LastBackup;
  /** Present once its repository has been verified since. */
  readonly lastVerification?: LastVerification;
  /** Present while the volume is in the trash, and until its shard has it back from there. */
  readonly trash?: TrashRecord;
}

/** Replicas of a partition, the first is preferred for nothing: all are equal. */
export interface PartitionPlacement {
  readonly replicas: readonly PeerNumber[];
  /** Replicas of the table before, still holding what new ones have not fetched yet; absent when settled. */
  readonly previous?: readonly PeerNumber[];
}

/** The table every peer of an epoch agrees on. */
export interface ClusterMap {
  readonly clusterId: string;
  readonly epoch: Epoch;
  readonly peers: readonly PeerRecord[];
  readonly shards: readonly ShardRecord[];
  /** Index is the PartitionId; length PARTITION_COUNT. Peers of maximal replica order; a volume takes its first `replicas`. */
  readonly partitions: readonly PartitionPlacement[];
  /** Serial numbers of revoked certificates, lower-case hexadecimal. */
  readonly revoked: readonly string[];
}

/**
 * The peers that vote in a shard, first those that live: whoever looks for its leader waits for each dead one that it asks.
 * None when the map does not have the shard, or there is no map. `order` sorts the living, and the dead, among themselves.
 */
export function membersOf(
  map: ClusterMap | undefined,
  shard: ShardId,
  order: (a: PeerNumber, b: PeerNumber) => number = () => 0,
): readonly PeerNumber[] {
  const members = map?.shards.find((record) => record.shard === shard)?.members ?? [];
  return members.toSorted((a, b) => Number(isDead(map, a)) - Number(isDead(map, b)) || order(a, b));
}

/** Whether the cluster takes a peer for dead. */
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
  /** Who joins with it takes the place of this peer: so it admits one host only. */
  readonly replaces?: PeerReplacement;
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

/** Whether a peer takes no data though nobody asked for that: it is away, or its disk has failed. */
export function hasPeerFailed({ state, isDrained }: PeerRecord): boolean {
  return state !== 'up' && isDrained !== true;
}

/** Whether chunks with this `minReplicas` can be written. A cluster with fewer peers than that needs all of them. */
export function hasEnoughPeers(peers: readonly PeerRecord[], minReplicas: number): boolean {
  const up = peers.filter(({ state }) => state === 'up');
  return up.length >= minReplicas || !peers.some(hasPeerFailed);
}

/** The order of the trash: the volume that was removed last comes first. */
export function lastRemovedFirst(a: VolumeRecord, b: VolumeRecord): number {
  const [first, second] = [a.trash?.removedAt ?? '', b.trash?.removedAt ?? ''];
  if (first === second) return b.number - a.number;
  return first < second ? 1 : -1;
}
