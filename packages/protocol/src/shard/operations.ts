/** Every change of a volume's metadata: an Operation, carried by a Command in the log of its shard. */

import type { AccessOperation } from '../file-system/access-times.ts';
import type { Attributes, FileKind } from '../file-system/attributes.ts';
import type {
  AwaitedLock,
  LockAnswer,
  LockFamily,
  LockRequest,
} from '../file-system/lock-request.ts';
import type { ChunkId, InodeNumber, PeerNumber, SessionId, ShardId, VolumeNumber } from '../ids.ts';
import type { UseOperation } from '../volumes/single-host.ts';
import type { TrashOperation } from '../volumes/trash.ts';
import type { FlattenOperation } from './flatten.ts';
import type { NoCacheOperation } from './no-cache.ts';
import type { OwnerOperation } from './owner-operations.ts';
import type { HeldSnapshot, RemoteCloneOperation } from './remote-clones.ts';

/** Where the bytes of a written range are. */
export type ExtentSource =
  /** Bytes that are stored in the log itself, at most LIMITS.inlineBytesMax. */
  | { readonly kind: 'inline'; readonly bytes: Uint8Array }
  /** Part of a chunk that is already durable on min_replicas peers. */
  | {
      readonly kind: 'chunk';
      readonly chunk: ChunkId;
      readonly chunkOffset: number;
      /** Whole length of the chunk in bytes, for accounting and collection. */
      readonly chunkLength: number;
    }
  /** Reads as zeros; `allocated` tells fallocate'd space from a hole. */
  | { readonly kind: 'zero'; readonly allocated: boolean };

/** A written range: bytes [offset, offset + length) of the file. */
export interface ExtentWrite {
  readonly offset: number;
  readonly length: number;
  readonly source: ExtentSource;
}

/** A range as a reader sees it; ranges of one answer are sorted and cover [from, to) without gaps. */
export type Extent = ExtentWrite;

/** A change of one volume's metadata. Names are bytes as text in latin1 ("binary") so that any byte survives. */
export type Operation =
  /** Creates an empty volume whose root has the given owner and mode. Idempotent. */
  | {
      readonly op: 'init-volume';
      readonly name: string;
      readonly mode: number;
      readonly uid: number;
      readonly gid: number;
      readonly quotaBytes: number;
      readonly quotaInodes: number;
    }
  /**
   * 0 means no limit. `revision` is the registry's revision, counted from 0. A command that arrives
   * after one with a higher revision has no effect.
   */
  | {
      readonly op: 'set-quota';
      readonly quotaBytes: number;
      readonly quotaInodes: number;
      readonly revision?: number;
    }
  /**
   * Removes the volume, whose space is then freed incrementally. Refused with ENOTEMPTY if it has
   * content, unless `force` is set. For `revision`, see {@link TrashOperation}.
   */
  | { readonly op: 'destroy-volume'; readonly force: boolean; readonly revision?: number }
  | TrashOperation
  /**
   * Pins the volume as it is now under a name, in constant time. Names are like those of volumes:
   * a letter or digit, then letters, digits, '_', '.', '-', at most 255. EINVAL, ENAMETOOLONG; EEXIST;
   * ENOSPC above LIMITS.snapshotsMax. `origin`: see {@link Snapshot}.
   */
  | {
      readonly op: 'create-snapshot';
      readonly name: string;
      readonly origin?: string;
      /**
       * Refused with CONFLICT if a snapshot of this generation or a later one was removed, because
       * an earlier attempt may have created that one.
       */
      readonly since?: number;
      /** CONFLICT while somebody has the lock at RESTORES_AT. */
      readonly unlessRestoring?: boolean;
    }
  /**
   * Takes the snapshot that keeps the volume's last state with two copies, once for each `outage` (ClusterMap.singleSince).
   * It recalls nothing, because what holders would write back may have one copy. Since feature level 4.
   */
  | { readonly op: 'snapshot-before-outage'; readonly outage: number }
  /**
   * Removes a snapshot. Space that only it used is freed incrementally. Refused with ENOENT if the
   * name is unknown or belongs to another `generation`, so that a late retry cannot remove a newer
   * snapshot.
   */
  | {
      readonly op: 'remove-snapshot';
      readonly name: string;
      readonly generation?: number;
      /** CONFLICT for one that is kept. Since feature level 4. */
      readonly unlessKept?: boolean;
    }
  /** Sets {@link Snapshot.isKept}. ENOENT as for remove-snapshot. Since feature level 4. */
  | { readonly op: 'keep-snapshot'; readonly name: string; readonly generation: number }
  /**
   * Creates the command's volume as a clone of a snapshot of another volume in this shard, in
   * constant time. The clone pins the snapshot's generation until it is flattened: removing the
   * snapshot or its volume only removes the name and defers the rest. Idempotent. Errors: ENOENT (as
   * for remove-snapshot), and OVERLOADED while flattening is far behind.
   */
  | {
      readonly op: 'clone-volume';
      readonly name: string;
      readonly from: VolumeNumber;
      readonly snapshot: string;
      readonly generation?: number;
      readonly quotaBytes: number;
      readonly quotaInodes: number;
    }
  | RemoteCloneOperation
  | FlattenOperation
  /**
   * Rolls the volume back to one of its snapshots, in a time independent of its size. The current
   * state is kept as a snapshot named `keep`, and all other snapshots stay. Open handles become
   * stale: see ROLLED_BACK. Idempotent for the same `keep` and time. Errors: ENOENT (as for
   * remove-snapshot), EEXIST and the others of create-snapshot, and OVERLOADED as for clone-volume.
   */
  | {
      readonly op: 'rollback-volume';
      readonly snapshot: string;
      readonly generation?: number;
      readonly keep: string;
      /** CONFLICT after a rollback in this generation or a later one. */
      readonly since?: number;
    }
  /**
   * The session confirms that it has dropped its open files after the volume was rolled back or
   * given to another host. Its later commands refer to the new state. Those with an earlier
   * sequence number are refused for ever.
   */
  | { readonly op: 'acknowledge-rollback' }
  /**
   * Creates an inode of any kind under a name. If the name exists, the result is EEXIST, except
   * that without `exclusive` an existing regular file is returned (`created: false`). A set-gid
   * parent passes on its gid, and to directories also its set-gid bit. A parent's default ACL is
   * inherited, and replaces the umask.
   */
  | {
      readonly op: 'create';
      readonly parent: InodeNumber;
      readonly name: string;
      readonly kind: FileKind;
      readonly mode: number;
      /** The mode before the umask, for a parent with a default ACL; default: `mode`. */
      readonly unmaskedMode?: number;
      /** Set-group-id is left out unless the file gets this group. */
      readonly setGroupOf?: number;
      readonly uid: number;
      readonly gid: number;
      readonly rdev: number;
      /** Target of a symlink in latin1, else ''. */
      readonly target: string;
      readonly exclusive: boolean;
      /**
       * O_TMPFILE: `kind` is 'file', `name` is '', and the parent gets no entry. The file is an orphan that only this session
       * holds, until the session links or releases it. The answer has no `orphan`, since other sessions need not hear of it.
       */
      readonly unnamed?: boolean;
    }
  | {
      readonly op: 'link';
      readonly ino: InodeNumber;
      readonly parent: InodeNumber;
      readonly name: string;
    }
  | OwnerOperation
  /**
   * Publishes written ranges in the given order, all or none. Sets mtime and ctime, and grows the
   * size as needed, but never shrinks it. With `append`, offsets are relative to the current end of
   * file. `keepSize` is for writes through a mapping: it drops whatever lies beyond the end of
   * file, and keeps the file's capabilities (security.capability), which are otherwise removed.
   *
   * Takes at most LIMITS.writeExtentsMax ranges and LIMITS.allocateBytesMax bytes. A chunk must not
   * have been freed or be rejected by the GC watermark (CHUNK_FREED, see gcWatermarkOf), and no other
   * volume may use it.
   */
  | {
      readonly op: 'write-extents';
      readonly ino: InodeNumber;
      readonly extents: readonly ExtentWrite[];
      readonly append: boolean;
      readonly keepSize?: boolean;
      /** Allocates the holes before each range too, back to a multiple of LIMITS.claimedBlockBytes. */
      readonly claimsBlocks?: boolean;
      readonly killPrivileges: boolean;
    }
  /**
   * fallocate(2). 'allocate' grows the size unless keepSize; 'punch' and 'zero' as in the man page.
   * 'allocate' and 'zero' take at most LIMITS.allocateBytesMax at a time: the caller goes on in steps.
   */
  | {
      readonly op: 'fallocate';
      readonly ino: InodeNumber;
      readonly mode: 'allocate' | 'punch' | 'zero';
      readonly keepSize: boolean;
      readonly offset: number;
      readonly length: number;
      readonly killPrivileges?: boolean;
    }
  /**
   * Moves bytes into chunks without changing them. Within the given ranges it replaces inline bytes
   * that are not newer than `contentVersion`, other extents in any 1 MiB region that has not
   * changed since then, and whatever still matches `seen`. Other holes stay holes. A chunk that
   * ends up unused is queued for garbage collection.
   */
  | {
      readonly op: 'move-inline';
      readonly ino: InodeNumber;
      /** The inode's content version at which the mover read the bytes. */
      readonly contentVersion: number;
      readonly extents: readonly ExtentWrite[];
      /**
       * What the new chunk contains besides inline bytes, as the mover saw it: parts of other
       * chunks, and zeros. Holes among these are filled regardless of the quota, because saving a
       * block is not worth the fragmentation.
       */
      readonly seen?: readonly ExtentWrite[];
    }
  /**
   * Says that `chunk` has copies of ranges of other chunks. A region's record and its older versions refer to the copies from now on,
   * so snapshots keep sharing these bytes. Versions that a clone inherits stay as they are. Chunks never change, so this needs no
   * condition. ENOENT if nothing refers to the ranges. Since feature level 4.
   */
  | {
      readonly op: 'repack';
      /** The number of a file's content, and which MiB of it. */
      readonly content: number;
      readonly region: number;
      /** Only versions that lived in the generations [from, to) are looked at. Without `to`, up to the present. */
      readonly from: number;
      readonly to?: number;
      readonly chunk: ChunkId;
      readonly chunkLength: number;
      /** `at`: where the copy is in `chunk`. */
      readonly copies: readonly {
        readonly chunk: ChunkId;
        readonly offset: number;
        readonly length: number;
        readonly at: number;
      }[];
    }
  | AccessOperation
  | UseOperation
  | NoCacheOperation
  /**
   * Never waits. A conflict is refused with EAGAIN, whose detail has the holder (`session`,
   * `lock`), and `isOnOtherHost` if another session uses this shared memory file. As in flock(2), a
   * refused conversion of a flock releases the previous lock.
   */
  | { readonly op: 'set-lock'; readonly ino: InodeNumber; readonly lock: LockRequest }
  /** Drops all locks that (session, owner) holds on the inode: close(2), process exit. */
  | {
      readonly op: 'release-locks';
      readonly ino: InodeNumber;
      readonly family: LockFamily;
      readonly owner: string;
    }
  /**
   * The session holds none of these orphans open (any more). `of` is internal: the leader releases
   * them for a restricted client that may not see the volume.
   */
  | {
      readonly op: 'release-orphans';
      readonly inos: readonly InodeNumber[];
      readonly of?: SessionId;
    }
  /**
   * Opens a session. Idempotent while the session is open. Ids are never reused: once it has ended,
   * this is refused with SESSION_EXPIRED. Like all session operations it applies to the whole
   * shard, so `volume` is 0.
   */
  | {
      readonly op: 'open-session';
      readonly host: string;
      /** The client's first session, from which it may still have open files. Default: this one. */
      readonly origin?: SessionId;
      /**
       * The boot id of the host's kernel. A new one means that the previous kernel's state is gone.
       */
      readonly boot?: string;
      /** The certificate that opens it, the only one that may write its intent logs. The leader sets it, whatever was sent. */
      readonly owner?: string;
    }
  /** Ends a session: locks, delegations and orphans that only it held go with it. */
  | { readonly op: 'close-session' }
  /**
   * Internal: records for the next leader that the session's process has ended while its host is
   * up, or that a new process has resumed the session. `isUpgrading`: its host is being upgraded.
   */
  | {
      readonly op: 'note-absence';
      readonly of: SessionId;
      readonly isAway: boolean;
      readonly isUpgrading?: boolean;
    }
  /**
   * The leader expires a session, whose later commands are refused with SESSION_EXPIRED. `intents`
   * is the epoch of the intent logs that were replayed first, or 0 for none. Refused with CONFLICT
   * if the session has started other logs since.
   */
  | { readonly op: 'expire-session'; readonly expired: SessionId; readonly intents?: number }
  | IntentOperation
  /**
   * Acquires a delegation, or answers that it is not granted.
   *
   * A read delegation is the right to cache the volume, and up to delegationHoldersMax sessions have
   * one. While another session does, any operation that changes cacheable state is refused with
   * DELEGATED, whose detail lists the conflicting `sessions`.
   *
   * A write delegation is the right to apply changes locally and write them back later (see
   * 'batch'). That of the whole volume is granted only to a session that is alone in it. None is
   * granted while a clone is being copied from another shard.
   */
  | {
      readonly op: 'acquire-delegation';
      readonly mode: 'read' | 'write';
      /**
       * Limits a write delegation to the subtrees of these directories or files, at most
       * delegatedDirectoriesMax. They are tried in order, and those that overlap another session's
       * are left out. Naming one that the session has renews its inode numbers and quota grant.
       */
      readonly directories?: readonly InodeNumber[];
    }
  /** Turns the session's write delegation of the whole volume, if any, into a read delegation. */
  | { readonly op: 'downgrade-delegation' }
  /**
   * Writes back the changes made under a write delegation, in order, all or none. The session has
   * already validated each step, so a refusal means that its state has diverged from the shard's.
   * Besides the steps' own errors, CONFLICT says that it lacks the delegation or numbers inodes
   * differently.
   */
  | {
      readonly op: 'batch';
      readonly steps: readonly BatchStep[];
      /** The volume's next inode number afterwards. Programs have already seen the lower ones. */
      readonly nextInode: number;
    }
  /**
   * Returns the session's delegation, or with `directories` only those subtrees. `of` is
   * internal: the leader revokes the delegation of a session that has been silent for a whole
   * lease. `intents` is as in 'expire-session'.
   */
  | {
      readonly op: 'return-delegation';
      readonly of?: SessionId;
      readonly intents?: number;
      /** At most delegatedDirectoriesMax. */
      readonly directories?: readonly InodeNumber[];
      /**
       * Ends only the volume's write delegation, whose unsent changes are lost. Their inode numbers
       * are skipped.
       */
      readonly isLost?: boolean;
    }
  /**
   * Issued by the leader: deletes keys that a scan found to be garbage (planReclaim in
   * packages/metadata). Each key is checked again first, so a stale scan does no harm.
   */
  | { readonly op: 'reclaim'; readonly keys: readonly Uint8Array[] }
  /**
   * Issued by the leader: all replicas have deleted the chunks at these positions in the list of
   * freed chunks.
   */
  | { readonly op: 'chunks-collected'; readonly places: readonly number[] }
  /** Internal: the first step to a higher feature level. No write delegation is granted until 'raise-level'. */
  | { readonly op: 'prepare-level'; readonly level: number }
  /** Internal: changes nothing, but is refused with DELEGATED until the volume has no delegations. */
  | { readonly op: 'recall-delegations' }
  /** Internal: later entries are applied at this feature level. A lower one has no effect. CONFLICT if it was not prepared. */
  | { readonly op: 'raise-level'; readonly level: number }
  /**
   * Internal: raises the GC watermark. From now on, unknown chunks that were made before this
   * second (see madeAtOf) are refused with CHUNK_FREED. A lower value has no effect.
   */
  | { readonly op: 'raise-gc-watermark'; readonly before: number }
  /**
   * Issued by the leader after a recovery, when it has ended all sessions (else CONFLICT). Each of
   * the shard's `volumes` skips the inode numbers and generations that the lost hosts may have given
   * out. It has no effect if the shard has entered that incarnation of the cluster before.
   */
  | {
      readonly op: 'enter-incarnation';
      readonly incarnation: number;
      readonly volumes: readonly VolumeNumber[];
    };

export type OperationName = Operation['op'];

/**
 * Operations that change nothing that a delegation caches. No delegation blocks them, and they are
 * no reason to acquire one.
 */
export const BESIDE_DELEGATION: ReadonlySet<OperationName> = new Set<OperationName>([
  'leave-volume',
  'use-alone',
  'acquire-delegation',
  'downgrade-delegation',
  'return-delegation',
  'acknowledge-rollback',
  'release-orphans',
  'release-locks',
  'set-lock',
]);

const DELEGATED_OPERATIONS: ReadonlySet<OperationName> = new Set<OperationName>([
  'create',
  'link',
  'unlink',
  'rmdir',
  'rename',
  'set-attributes',
  'write-extents',
  'fallocate',
  'set-xattr',
  'remove-xattr',
  'note-accesses',
  'release-orphans',
  'set-lock',
  'release-locks',
]);

/**
 * Whether the holder of a write delegation may apply an operation locally and write it back later.
 */
export function mayBeSentLater(operation: Operation): boolean {
  return DELEGATED_OPERATIONS.has(operation.op);
}

/** An operation that {@link mayBeSentLater}, with the time at which it was done. */
export interface BatchStep {
  readonly timeNs: bigint;
  readonly operation: Operation;
}

/** One entry of a volume shard's log. */
export interface Command {
  /** Version of this layout; 1. */
  readonly v: 1;
  readonly session: SessionId;
  /**
   * Number of the request within its session, unique, 1 … 2^53-1; a repeated (session, sequence)
   * gets the first answer again. Requests of a session may arrive in any order.
   */
  readonly sequence: number;
  /**
   * The session has received all of this shard's replies below this number, so they can be dropped.
   */
  readonly answeredBelow: number;
  /**
   * Which of the session's processes sends it: absent for the first, higher for each later one.
   * Once the shard has accepted a command of a later process, it refuses earlier ones (CONFLICT).
   */
  readonly process?: number;
  /** Nanoseconds since the epoch at the caller: the 'now' of this command. */
  readonly timeNs: bigint;
  readonly volume: VolumeNumber;
  readonly operation: Operation;
}

/** The scope for a write delegation: the whole volume, or `directories` as in 'acquire-delegation'. */
export type DelegationOffer = 'volume' | readonly InodeNumber[];

/** The reply to an operation that succeeded. Unused fields are absent. */
export interface OperationAnswer extends LockAnswer {
  /** Of the inode made, changed, moved or unlinked, after the change. */
  readonly attributes?: Attributes;
  readonly created?: boolean;
  /** Offset at which an append landed. */
  readonly offset?: number;
  /** An inode that lost its last name with this operation and lives on as an orphan. */
  readonly orphan?: InodeNumber;
  /** rename: the attributes of the replaced inode, or of the other inode in an exchange. */
  readonly replaced?: Attributes;
  /** rename: of the whiteout that has the old name now. */
  readonly whiteout?: Attributes;
  /** create, link, unlink, rmdir, rename: the directories whose names changed, after the change. */
  readonly directories?: readonly Attributes[];
  readonly delegation?: {
    readonly granted: boolean;
    /** All of the session's subtrees. Absent for a delegation of the whole volume. */
    readonly directories?: readonly InodeNumber[];
    /** Added by the leader: other sessions have one too. */
    readonly isShared?: boolean;
    /**
     * Added by the leader: the locks that other sessions wait for within the new write delegation.
     */
    readonly awaited?: readonly AwaitedLock[];
    /** The volume has no-cache subtrees, so replies may say `isNoCache` despite the delegation. */
    readonly hasNoCache?: boolean;
  };
  /** Added by the leader to a change or a batch: the write delegation that is worth acquiring. */
  readonly offer?: DelegationOffer;
  /** Added by the leader to a batch: the roots of the volume's no-cache subtrees. */
  readonly noCache?: readonly InodeNumber[];
  /** leave-volume: see there. */
  readonly isUsed?: boolean;
  /** use-alone: see there. */
  readonly isAlone?: boolean;
  /** create-snapshot, remove-snapshot: the snapshot. rollback-volume: the one of the old state. */
  readonly snapshot?: Snapshot;
  /** destroy-volume (absent on a retry), trash-volume: how many snapshots went with the volume. */
  readonly snapshots?: number;
  /** hold-snapshot. */
  readonly held?: HeldSnapshot;
  /** replay-intents: why a batch was refused. It and all later batches are lost. */
  readonly refused?: string;
}

/** A snapshot of a volume. */
export interface Snapshot {
  readonly name: string;
  /**
   * The generation that it pins, which identifies it in queries. Grows, and is never reused in the
   * volume.
   */
  readonly generation: number;
  readonly timeNs: bigint;
  /** Volumes that were cloned from it and exist. */
  readonly clones: number;
  /** The volume's usage at that time, without unlinked files that were still open. */
  readonly usedBytes: number;
  readonly usedInodes: number;
  /**
   * For a received snapshot: a globally unique id of the snapshot that was sent, at most 128
   * characters. The shard stores it but never interprets it.
   */
  readonly origin?: string;
  /** A user wants it to stay, although Holdfast has taken it. Since feature level 4. */
  readonly isKept?: true;
}

/** Result of a command: an answer or a refusal, equal on every replica. */
export type CommandResult =
  | { readonly ok: true; readonly answer: OperationAnswer }
  | {
      readonly ok: false;
      readonly code: string;
      readonly message?: string;
      readonly detail?: Readonly<Record<string, unknown>>;
    };

/** Operations that belong to intent logs. */
type IntentOperation =
  /**
   * Registers intent logs. From now on, changes that the session has fsynced may exist only in the
   * logs of these peers, each of which has all of them. The peers are a majority of the shard's
   * voters, so one is reachable whenever the shard is. `epoch` is the logs' epoch. Everything in the
   * logs of earlier epochs has already reached the shard.
   */
  | { readonly op: 'keep-intents'; readonly peers: readonly PeerNumber[]; readonly epoch: number }
  /**
   * Issued by the leader: replays, in order, those batches from a silent session's intent logs that
   * the shard lacks, then revokes the session's delegations in the volume. Refused with CONFLICT if
   * `epoch` is not the epoch of its logs. If the session later sends one of these batches itself,
   * that is refused, because the batch may have grown since.
   */
  | {
      readonly op: 'replay-intents';
      readonly of: SessionId;
      readonly epoch: number;
      readonly batches: readonly IntendedBatch[];
      /** Revokes nothing, because the session is about to be ended. */
      readonly keepsDelegation?: boolean;
    };

/** The part of a batch that was fsynced. */
export type IntendedBatch = Omit<Intent, 'volume' | 'follows'>;

/** Identifies an intent log by shard, session and epoch. */
export interface IntentLogId {
  readonly shard: ShardId;
  readonly session: SessionId;
  readonly epoch: number;
}

/** An entry of an intent log: steps of the batch that the shard will get, or has got, under `sequence`. */
export interface Intent {
  readonly volume: VolumeNumber;
  readonly sequence: number;
  readonly steps: readonly BatchStep[];
  /** The volume's next inode number after these steps. */
  readonly nextInode: number;
  /**
   * What the steps build on. A recovery needs this, since the surviving log may end early. Without
   * it, the entry is not known to follow without a gap.
   */
  readonly follows?: {
    /** The sequence number of the last command in the volume that the shard had applied, if any. */
    readonly command?: number;
    /** The position in this log of the volume's oldest entry that the shard may not have had. */
    readonly entry: number;
  };
}
