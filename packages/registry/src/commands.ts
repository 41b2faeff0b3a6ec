/** The commands of the registry: every change of the cluster goes through one of them. */
import type {
  BackupSource,
  BucketAccess,
  ClientRecord,
  Database,
  DefaultSchedule,
  Epoch,
  ErrorCode,
  JobName,
  KubernetesClaim,
  LastBackup,
  LastVerification,
  MemberEnd,
  MirrorRecord,
  PartitionId,
  PeerNumber,
  PeerRecord,
  PeerReplacement,
  PeerState,
  RepositoryRecord,
  RepositorySecrets,
  RestoreProgress,
  ScheduleKind,
  ShardId,
  TokenRecord,
  UnsettledGroup,
  VolumeNumber,
  VolumeOrigin,
  VolumePolicy,
  VolumeRecord,
} from '@holdfast/protocol';
import type { AuthorityChange } from './authority-change.ts';
import type { RecoveryChange } from './recovery-change.ts';
import type { Removal } from './removal.ts';
import type { TrashChange } from './trash-change.ts';

/** What a peer says of itself when it joins. Addresses are host:port, discovery a libp2p multiaddr or ''. */
export type PeerFacts = Pick<
  PeerRecord,
  | 'name'
  | 'grpcAddress'
  | 'wireAddress'
  | 'adminAddress'
  | 'discoveryAddress'
  | 'zone'
  | 'weight'
  | 'incarnation'
  | 'isWitness'
>;

/** What of {@link PeerFacts} may change in a peer's life. */
export type PeerChanges = Partial<Omit<PeerFacts, 'name' | 'incarnation' | 'isWitness'>>;

/** A repository as it is told to the registry. */
export type KnownRepository = Pick<
  RepositoryRecord,
  | 'name'
  | 'place'
  | 'id'
  | 'hosts'
  | 'holdsAllSecrets'
  | 'lockDays'
  | 'region'
  | 'ca'
  | 'pathStyle'
  | 'endpoint'
  | 'sendBytesPerSecond'
  | 'fetchBytesPerSecond'
>;

/** When a repository is pruned and verified. */
export type Upkeep = Partial<
  Pick<RepositoryRecord, 'pruneSchedule' | 'verifySchedule' | 'verifyParts'>
>;

/** A change of the registry. Each is idempotent by the id of its command and, as far as it says, by itself. */
export type RegistryChange =
  /** The first entry of a cluster: peer 1, shards 0 … volumeShards with it as the only member. Again with the same clusterId: no change. */
  | {
      readonly op: 'init-cluster';
      readonly clusterId: string;
      readonly name: string;
      readonly volumeShards: number;
      /** See TABLE_VERSION; absent: 1. */
      readonly tableVersion?: number;
      /** The feature level at which the cluster begins; absent: 1. */
      readonly level?: number;
      readonly peer: PeerFacts;
      readonly serial: string;
    }
  /** Raises the feature level, which `peers` were found to support. CONFLICT when there is another peer. A lower level: no change. */
  | { readonly op: 'raise-level'; readonly level: number; readonly peers: readonly PeerNumber[] }
  /**
   * Gives a peer its number. The same incarnation again: the same number. The name of a peer that is
   * not up, with another incarnation: a new number, the old peer is removed and its certificates are
   * revoked (it lost its disk). The name of a peer that is up: CONFLICT.
   * `replaces`: that peer is removed in the same step, and its host uses no volume any more. CONFLICT when it lives,
   * or when data may be lost with it, unless that is forced.
   */
  | {
      readonly op: 'register-peer';
      readonly peer: PeerFacts;
      readonly serial: string;
      readonly replaces?: PeerReplacement;
      /** Its public key: see AuthorityChange. Since feature level 3. */
      readonly key?: string;
    }
  /** Notes a renewed certificate, so that removing the peer revokes it too. */
  | { readonly op: 'note-certificate'; readonly peer: PeerNumber; readonly serial: string }
  /** `from`: only when the present state is one of these; else no change. */
  | {
      readonly op: 'set-peer-state';
      readonly peer: PeerNumber;
      readonly state: PeerState;
      readonly from?: readonly PeerState[];
    }
  /** CONFLICT when the incarnation is not the recorded one. */
  | {
      readonly op: 'update-peer';
      readonly peer: PeerNumber;
      readonly incarnation: string;
      readonly changes: PeerChanges;
    }
  /**
   * Has a peer emptied: its data and its place in shards go to others, and it gets nothing new until it is activated.
   * Unless it is forced, CONFLICT when too few others would be left, or one of them is down. Again: no change.
   */
  | { readonly op: 'drain-peer'; readonly peer: PeerNumber; readonly force: boolean }
  /** Gives a drained peer data again. */
  | { readonly op: 'activate-peer'; readonly peer: PeerNumber }
  /**
   * Forgets a peer, where its host uses volumes, and revokes its certificates. CONFLICT when it is the last one, and,
   * unless it is forced, while it is up, or is drained and not empty yet.
   */
  | { readonly op: 'remove-peer'; readonly peer: PeerNumber; readonly force: boolean }
  /**
   * Gives number and shard. Same name, policy and origin again: the existing volume; others: CONFLICT.
   * A clone (`from`) lies in the shard of the volume that it comes from and has its policy but for
   * what is asked; the owner and mode of its root are the snapshot's: BAD_REQUEST when asked for.
   * One to be filled from a backup (`restore`) is closed to attachments until it is; asked for again
   * when that has failed, it is tried again.
   */
  | {
      readonly op: 'create-volume';
      readonly name: string;
      readonly policy: Partial<VolumePolicy>;
      readonly from?: Omit<VolumeOrigin, 'volumeName' | 'shard' | 'ancestor'>;
      /** A size that holds the image of that snapshot, where its block volume is larger by now. Since feature level 3. */
      readonly snapshotBytes?: number;
      readonly restore?: { readonly source: BackupSource; readonly withPolicy: boolean };
      /** It takes the place of a lost cluster's volume, and gets a higher number than `numberAbove`. Since feature level 4. */
      readonly rebuilt?: { readonly numberAbove: number; readonly hasBackup: boolean };
      /** Which shard keeps it; chosen when absent. */
      readonly shard?: ShardId;
      /** The id of the restricted token whose client asks: see token-shares.ts. Since feature level 3. */
      readonly token?: string;
      /** CONFLICT when the name is free, but was a volume's in this revision or later: late-changes.ts. */
      readonly since?: number;
    }
  /** The shard refused to make it: its name is free again. No change when it is ready. */
  | { readonly op: 'cancel-create'; readonly volume: VolumeNumber }
  /** The volume's shard has it now. `revision`: of its return from the trash, 0 for its making; without effect when that is over. */
  | { readonly op: 'volume-ready'; readonly volume: VolumeNumber; readonly revision?: number }
  /**
   * Closes the volume to new attachments; it stays visible until `volume-destroyed`, since its shard
   * may still refuse (ENOTEMPTY). CONFLICT while a host has it attached. It
   * goes to the trash if its policy says so; else, and if it is `forGood`, it is deleted at once. Below feature level 4,
   * that is refused with EBUSY while it has clones.
   */
  | {
      readonly op: 'begin-remove';
      readonly name: string;
      /** NOT_FOUND unless this is the volume that has the name. */
      readonly number?: VolumeNumber;
      readonly force: boolean;
      readonly forGood?: boolean;
      /** NOT_FOUND when the volume was made or brought back in this revision or later: late-changes.ts. */
      readonly since?: number;
    }
  | TrashChange
  | AuthorityChange
  | RecoveryChange
  /** The shard refused: the volume is as before. `revision`: of the removal; without effect when that is over. */
  | { readonly op: 'cancel-remove'; readonly volume: VolumeNumber; readonly revision?: number }
  /** The shard has dropped what the volume held: its name is free again, its space is being given back. */
  | { readonly op: 'volume-destroyed'; readonly volume: VolumeNumber }
  /** Nothing of the volume is left. Its number is never used again. */
  | { readonly op: 'finish-remove'; readonly volume: VolumeNumber }
  /**
   * Notes that a host's engine has the volume mounted; answers `use`, a number that only grows. CONFLICT when a later
   * `attempt` of the same process has come first, whether it was detached since or not: nobody waits for this one.
   */
  | {
      readonly op: 'attach';
      readonly name: string;
      readonly host: string;
      readonly attempt?: AttachAttempt;
    }
  /**
   * The end of what the attach that answered `use` began. Without effect when the host has attached the volume
   * again since: a detach whose caller gave up waiting may come late. Without `use` it ends whatever there is.
   */
  | {
      readonly op: 'detach';
      readonly name: string;
      readonly host: string;
      readonly use?: number;
    }
  /**
   * A detach in the name of a host that is gone. CONFLICT, unless `force`, when that host is a peer
   * that is up or draining, or no peer at all; NOT_FOUND when it does not use the volume, or has attached it `since`.
   */
  | {
      readonly op: 'release';
      readonly name: string;
      readonly host: string;
      readonly force: boolean;
      readonly since?: number;
    }
  /** Answers `revision`. When anything has changed, the volume's shard is in doubt from then on, until `policy-told`. */
  | {
      readonly op: 'set-policy';
      readonly name: string;
      /** NOT_FOUND unless this is the volume that has the name. */
      readonly number?: VolumeNumber;
      readonly policy: Partial<VolumePolicy>;
      /** Refused when it would undo what was done from this revision on: late-changes.ts. */
      readonly since?: number;
    }
  /** The volume's shard may have another policy, or is about to get one. Answers the volume and `revision`. NOT_FOUND. */
  | {
      readonly op: 'doubt-policy';
      readonly volume: VolumeNumber;
      /** Of a change of access that the shard is to hear of first: refused as that will be. */
      readonly since?: number;
    }
  /** The shard has the policy of that revision. Without effect when there is a later doubt. */
  | { readonly op: 'policy-told'; readonly volume: VolumeNumber; readonly revision: number }
  /**
   * The snapshot that was due at `due` (ISO 8601) is made; `schedule` is the one that asked for it.
   * No change when the volume has another by now, or a later run is done.
   */
  | {
      readonly op: 'note-snapshot-run';
      readonly volume: VolumeNumber;
      readonly schedule: string;
      readonly due: string;
      readonly snapshot: string;
    }
  /**
   * One process (`by`, random) fills a volume from its backup, until `until` (ISO 8601), by its host.
   * CONFLICT while another does, and when the volume is not to be filled.
   */
  | {
      readonly op: 'claim-restore';
      readonly volume: VolumeNumber;
      readonly by: string;
      readonly host: string;
      readonly until: string;
    }
  /** Keeps the claim and tells how far it is; what is absent stays. CONFLICT when the claim is lost. */
  | {
      readonly op: 'note-restore';
      readonly volume: VolumeNumber;
      readonly by: string;
      readonly until: string;
      readonly backupId?: string;
      readonly sourceStamp?: string;
      readonly progress?: RestoreProgress;
      readonly isComplete?: boolean;
      /** Why it does not go on for now; '': it does again. */
      readonly trouble?: string;
    }
  /** Gives the claim back. done: the volume is open; failed: for good; left: somebody else may go on. */
  | {
      readonly op: 'end-restore';
      readonly volume: VolumeNumber;
      readonly by: string;
      readonly outcome: 'done' | 'failed' | 'left';
      readonly trouble?: string;
    }
  /** A backup of the volume has succeeded. No change when one of a later moment is known. */
  | { readonly op: 'note-backup'; readonly volume: VolumeNumber; readonly backup: LastBackup }
  /**
   * The files of a database were recognized in the volume. Unless somebody has chosen its access, it gets access 'single', and
   * the answer has the `revision` in which to tell its shard. `runsOn`: the host on which the server runs, which keeps the volume.
   * Without that, a volume that several hosts have attached only gets the note. Answers the volume.
   */
  | {
      readonly op: 'note-database';
      readonly name: string;
      readonly database: Database;
      readonly runsOn?: string;
    }
  /** Takes or renews the claim to populate the volume, unless another token has it. Answers the volume, which shows who has. */
  | {
      readonly op: 'claim-populate';
      readonly name: string;
      readonly host: string;
      readonly token: string;
    }
  /** Ends that claim. No change when the volume has another one, or none. */
  | { readonly op: 'release-populate'; readonly name: string; readonly token: string }
  /** The last backup of a volume is gone from its repository. No change if the volume has another one by now. */
  | { readonly op: 'forget-backup'; readonly volume: VolumeNumber; readonly backupId: string }
  /** A repository was looked through: noted at every volume whose last backup it has. */
  | {
      readonly op: 'note-verification';
      readonly repository: string;
      readonly verification: LastVerification;
    }
  /** Has the cluster know a repository by name. EEXIST when it knows one, unless `replace`. */
  | {
      readonly op: 'put-repository';
      readonly repository: KnownRepository;
      readonly secrets: RepositorySecrets;
      readonly replace: boolean;
    }
  /** The locks of the repository with that name and place were renewed. No change if the cluster has no such one under Object Lock. */
  | {
      readonly op: 'note-lock';
      readonly name: string;
      readonly place: string;
      readonly lockedUntil: string;
    }
  /** When a repository is pruned and verified; '' as a schedule takes it away. What is absent stays. NOT_FOUND. */
  | { readonly op: 'set-upkeep'; readonly name: string; readonly upkeep: Upkeep }
  /**
   * A worker takes the run of a job that was due then. CONFLICT when another has the job or the run is
   * done; NOT_FOUND when the schedule is gone. No change when the worker has it.
   */
  | {
      readonly op: 'begin-job';
      readonly job: JobName;
      readonly due: string;
      readonly worker: string;
      readonly host: string;
    }
  /** The run is done or, with a reason, is not, or its time has not come. CONFLICT when it is the worker's no more. */
  | {
      readonly op: 'end-job';
      readonly job: JobName;
      readonly due: string;
      readonly worker: string;
      readonly failure?: string;
      /** Given back as if it had not begun: no failure. */
      readonly waits?: boolean;
      /** The other volumes of its group that were due. */
      readonly others?: readonly MemberEnd[];
    }
  /** The worker fell silent: another may take the run. No change when it is not the worker's. */
  | {
      readonly op: 'revoke-claim';
      readonly job: JobName;
      readonly due: string;
      readonly worker: string;
    }
  /** The job is due now. NOT_FOUND without a schedule. */
  | { readonly op: 'ask-job'; readonly job: JobName }
  /** Forgets a repository and what opens it; what is in it stays. NOT_FOUND, EBUSY while volumes are backed up into it or filled from it. */
  | {
      readonly op: 'remove-repository';
      readonly name: string;
      /** Adds it to ClusterRecord.removedRepositories, unless it has another name too. Since feature level 4. */
      readonly isNoted?: boolean;
    }
  /** CONFLICT when the peer that it `replaces` must not be replaced now. */
  | { readonly op: 'create-token'; readonly token: Omit<TokenRecord, 'revoked' | 'createdAt'> }
  /** A restricted token takes the certificates of its clients with it. */
  | { readonly op: 'revoke-token'; readonly id: string }
  /**
   * Gives a name to a client that joins with the token of this id. A host may take the place of one that has the same token,
   * or that is unrestricted like itself. The answer then has that one's serial number. CONFLICT for any other, BAD_TOKEN.
   */
  | {
      readonly op: 'register-client';
      readonly name: string;
      readonly token: string;
      readonly serial: string;
      /** As for a peer. */
      readonly key?: string;
    }
  /** Revokes a client's certificate, and frees its name. NOT_FOUND. */
  | { readonly op: 'remove-client'; readonly name: string }
  /** Sets the bucket, in place of any other. Its caller sees to it that archived chunks stay within reach. */
  | { readonly op: 'set-bucket'; readonly bucket: BucketAccess }
  /** NOT_FOUND; EBUSY while a volume archives, also one in the trash. */
  | { readonly op: 'remove-bucket' }
  /** Sets the default schedule of a pattern, and gives it to the volumes that follow it. Fields that are absent stay. */
  | ({ readonly op: 'set-default-schedule' } & DefaultSchedule)
  /** NOT_FOUND. */
  | ({ readonly op: 'remove-default-schedule' } & Omit<DefaultSchedule, 'policy'>)
  /** Has a volume follow the default schedules again. NOT_FOUND. */
  | { readonly op: 'reset-schedule'; readonly name: string; readonly kind: ScheduleKind }
  /** A group snapshot is about to be taken. CONFLICT if too many are. */
  | ({ readonly op: 'begin-group' } & UnsettledGroup)
  /** All members of that group have its snapshot, or none has. */
  | { readonly op: 'end-group'; readonly id: string }
  /** All of the volume was restored from the backup of this id. NOT_FOUND. */
  | { readonly op: 'note-restored'; readonly volume: VolumeNumber; readonly backupId: string }
  /** A restore is about to overwrite files: see IncompleteMark. NOT_FOUND. */
  | {
      readonly op: 'mark-incomplete';
      readonly volume: VolumeNumber;
      readonly restore: string;
      readonly kept: string;
    }
  /** That restore has finished. Without one, the whole mark goes. NOT_FOUND. */
  | { readonly op: 'unmark-incomplete'; readonly volume: VolumeNumber; readonly restore?: string }
  /** Replaces what is known of the hooks of a volume's containers. NOT_FOUND. */
  | {
      readonly op: 'note-hooks';
      readonly volume: VolumeNumber;
      readonly hosts: readonly string[];
      readonly failure?: string;
    }
  /**
   * Makes or replaces a mirror, if its revision is the next one; else CONFLICT with `stale` in the detail. Also CONFLICT for a volume
   * of another mirror, and for one in use that would become read-only.
   */
  | { readonly op: 'put-mirror'; readonly mirror: MirrorRecord }
  /** Its volumes become writable. NOT_FOUND. */
  | { readonly op: 'remove-mirror'; readonly name: string }
  /** A volume that is bound stays so. NOT_FOUND, and CONFLICT when it is another claim's. */
  | ({ readonly op: 'note-kubernetes-claim'; readonly volume: VolumeNumber } & KubernetesClaim)
  /** Adds to the projects of a volume. NOT_FOUND, BAD_REQUEST. */
  | { readonly op: 'note-projects'; readonly name: string; readonly projects: readonly string[] }
  /** A scheduled run has taken these volumes at one instant or, with a reason, has not. */
  | {
      readonly op: 'note-group-run';
      readonly kind: ScheduleKind;
      readonly volumes: readonly VolumeNumber[];
      readonly failure?: string;
    }
  /** '' removes it. */
  | { readonly op: 'set-webhook'; readonly url: string }
  /** Serial in hexadecimal. */
  | { readonly op: 'revoke-certificate'; readonly serial: string }
  | {
      readonly op: 'set-shard-members';
      readonly shard: ShardId;
      readonly members: readonly PeerNumber[];
    }
  /** Adds a volume shard, which takes no volumes until `open-shard`. CONFLICT unless `shard` is the next number. */
  | { readonly op: 'add-shard'; readonly shard: ShardId; readonly members: readonly PeerNumber[] }
  /** The shard has reached the feature level and the GC watermark of the others, and takes volumes from now on. */
  | { readonly op: 'open-shard'; readonly shard: ShardId }
  /**
   * The peer holds all that is to be held of these partitions as they stand in the map of `epoch`. A
   * partition that has moved since is passed over; one that all its replicas hold forgets `previous`.
   */
  | {
      readonly op: 'partitions-synced';
      readonly peer: PeerNumber;
      readonly epoch: Epoch;
      readonly partitions: readonly PartitionId[];
    };

/** One entry of the system shard's log. */
export interface RegistryCommand {
  /** Version of this layout; 1. */
  readonly v: 1;
  /** Chosen at random by the proposer; a repeated id gets the first answer again. */
  readonly id: string;
  /** The proposer's clock, ISO 8601: the 'now' of this command. */
  readonly time: string;
  readonly change: RegistryChange;
}

/** Tells which of two tries to attach a volume was sent later. */
export interface AttachAttempt {
  /** Names the process that sent it. */
  readonly by: string;
  /** Grows with each try of that process. */
  readonly count: number;
}

/** What a change answers when it is not refused. Unused fields are absent. */
export interface RegistryAnswer {
  readonly peer?: PeerRecord;
  readonly volume?: VolumeRecord;
  /** Of an attach. */
  readonly use?: number;
  /** Of set-policy, doubt-policy, detach and release: when the volume was as answered. Counted like `use`. */
  readonly revision?: number;
  /** Of begin-remove and delete-trash: the removal that is under way. */
  readonly removal?: Removal;
  readonly token?: TokenRecord;
  readonly client?: ClientRecord;
  readonly repository?: RepositoryRecord;
  /** Whether this command changed anything. */
  readonly changed: boolean;
}

/** Result of a command, equal on every replica. */
export type RegistryResult =
  | { readonly ok: true; readonly answer: RegistryAnswer }
  | {
      readonly ok: false;
      readonly code: ErrorCode;
      readonly message: string;
      readonly detail?: Readonly<Record<string, unknown>>;
    };

/** Bounds of the registry, each with its reason. */
export const REGISTRY_LIMITS = {
  /** Peers of a cluster: the map travels whole. */
  peersMax: 4_096,
  /** Volumes that exist at once: all are held in memory by each replica of the system shard. */
  volumesMax: 100_000,
  /** Volumes that the clients of one restricted token have made and that exist at once, in the trash too. */
  tokenVolumesMax: 10_000,
  /** Tokens kept, revoked and expired ones too. */
  tokensMax: 10_000,
  /** Clients of one restricted token, and unrestricted clients whose names are kept. */
  clientsMax: 4_096,
  /** Repositories known by name: all are held in memory, with what opens them. */
  repositoriesMax: 1_000,
  /** Default schedules: each change of one compares every volume's name with all of them. */
  defaultSchedulesMax: 64,
  /** Group snapshots under way: they are part of the record that every command writes. */
  unsettledGroupsMax: 64,
  /** Mirrors: each has a connection to another cluster, and asks it every few seconds. */
  mirrorsMax: 64,
  /** Revoked certificates: the list is part of the map. */
  revokedMax: 10_000,
  /** Hosts that have one volume attached. */
  attachmentsMax: 4_096,
  /** Hosts whose last try to attach a volume is remembered: a late try is seconds behind, not many hosts. */
  attemptsMax: 16,
  /** Volume shards of a cluster. */
  volumeShardsMax: 64,
  /** A clone leaves the shard of its snapshot when that has more volumes than this many times those of the emptiest, and this many more. */
  crowdedTimes: 2,
  crowdedVolumes: 16,
  /** Answers kept for repeated commands. */
  answersMax: 1_024,
  /** Bytes of a peer's, zone's or host's name (HOST_NAME_MAX is 64, a DNS name 253). */
  nameBytesMax: 253,
  /** Largest share of data relative to a peer of weight 1. */
  weightMax: 1_000_000,
} as const;

/** A change by its name. */
export type ChangeOf<Op extends RegistryChange['op']> = Extract<RegistryChange, { op: Op }>;
