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
import type { UncachedOperation } from './no-cache.ts';
import type { OwnerOperation } from './owner-operations.ts';
import type { HeldSnapshot, RemoteCloneOperation } from './remote-clones.ts';

/** Where the bytes of a written range are. */
export type ExtentSource =
  /** Bytes that ride in the log, at most LIMITS.inlineBytesMax. */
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
  /** Makes an empty volume whose root has the given owner and mode. Again with the same number: success, no change. */
  | {
      readonly op: 'init-volume';
      readonly name: string;
      readonly mode: number;
      readonly uid: number;
      readonly gid: number;
      readonly quotaBytes: number;
      readonly quotaInodes: number;
    }
  /** 0 means no limit. `turn` grows with the registry's changes, from 0: what comes after a later one changes nothing. */
  | {
      readonly op: 'set-quota';
      readonly quotaBytes: number;
      readonly quotaInodes: number;
      readonly turn?: number;
    }
  /**
   * Refuses ENOTEMPTY unless `force`; then the volume is gone and its space is given back in slices. `turn`: see
   * {@link TrashOperation}.
   */
  | { readonly op: 'destroy-volume'; readonly force: boolean; readonly turn?: number }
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
      /** CONFLICT when a snapshot of this generation or a later one was removed: an earlier try may have taken it. */
      readonly since?: number;
      /** CONFLICT while somebody has the lock at RESTORES_AT. */
      readonly unlessRestoring?: boolean;
    }
  /**
   * Gives a snapshot up; what nobody else shows is given back in slices. ENOENT, also when the name
   * is that of another snapshot than `generation`: so a late repetition cannot remove a younger one.
   */
  | { readonly op: 'remove-snapshot'; readonly name: string; readonly generation?: number }
  /**
   * Makes the volume of the command as a clone of a snapshot of another volume of this shard, in
   * constant time. While it exists the snapshot's generation stays pinned: removing the snapshot takes
   * its name away and is put off for the rest, destroying its volume is refused with EBUSY. Again with
   * the same number: success, no change. ENOENT (as with remove-snapshot), ENOSPC above LIMITS.clonesMax, EINVAL too deep.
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
  /**
   * Shows the volume as a snapshot of it again, in time that does not grow with what the volume holds.
   * What it was until now stays as a snapshot of the name `keep`; all its snapshots stay. Handles opened
   * before are void, see ROLLED_BACK. Again with the same `keep` and time: success, no change. ENOENT (as
   * with remove-snapshot), EEXIST and the rest as with create-snapshot, ENOSPC above LIMITS.clonesMax and
   * LIMITS.treesMax, EINVAL too deep.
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
   * The session has heard that the volume was rolled back, or given to another host, and given up what it had open there:
   * what it sends from now on is of the time after. What it sent before (by sequence) is refused for ever.
   */
  | { readonly op: 'acknowledge-rollback' }
  /**
   * Makes an inode of any kind under a name. `exclusive`: EEXIST when the name exists; else an
   * existing regular file is the answer (`created: false`), any other kind EEXIST.
   * A set-gid parent hands down its gid, to directories its set-gid bit too; one with a default ACL that
   * ACL, which then takes the umask's place.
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
   * Publishes written ranges in the order given, all or none. `append`: offsets are relative to the
   * end of file at this moment. Sets mtime and ctime; grows the size as needed, never shrinks it.
   * `keepSize`, for stores through a mapping: what lies beyond the end of file is left out instead, and
   * the file's capabilities (security.capability) stay, which are lost otherwise. At most LIMITS.writeExtentsMax
   * ranges and LIMITS.allocateBytesMax bytes. Only a chunk that was never given up and is not fenced
   * (CHUNK_FREED, see fenceOf), and that is used by no other volume, may be named.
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
   * Moves bytes into chunks without changing them. Within the given ranges, inline bytes that are
   * not newer than `contentVersion` are replaced; so are other extents of a region of 1 MiB that has
   * not changed since, and whatever is still as in `seen`. Other holes stay holes. A chunk of which
   * nothing is used is put up for collection.
   */
  | {
      readonly op: 'move-inline';
      readonly ino: InodeNumber;
      /** The inode's content version at which the mover read the bytes. */
      readonly contentVersion: number;
      readonly extents: readonly ExtentWrite[];
      /**
       * What the new chunk shows beside inline bytes, as the mover saw it: parts of other chunks, and
       * zeros. Holes among these are filled, whatever the quota: a block is not worth many pieces.
       */
      readonly seen?: readonly ExtentWrite[];
    }
  | AccessOperation
  | UseOperation
  | UncachedOperation
  /**
   * Never waits: EAGAIN with the holder in detail (`session`, `lock`) when it conflicts, and with
   * `isOnOtherHost` when another session uses this shared memory file. As in
   * flock(2), a refused conversion of a flock has given up the lock held before.
   */
  | { readonly op: 'set-lock'; readonly ino: InodeNumber; readonly lock: LockRequest }
  /** Drops all locks that (session, owner) holds on the inode: close(2), process exit. */
  | {
      readonly op: 'release-locks';
      readonly ino: InodeNumber;
      readonly family: LockFamily;
      readonly owner: string;
    }
  /** The session holds none of these orphans open (any more). */
  | { readonly op: 'release-orphans'; readonly inos: readonly InodeNumber[] }
  /**
   * Begins a session, or renews it under the same id: success, no change; SESSION_EXPIRED once it has
   * ended, an id is never used again. Of the whole shard, as are all session operations: `volume` is 0.
   */
  | {
      readonly op: 'open-session';
      readonly host: string;
      /** The first session of the client, of which it may still have files open; default: this one. */
      readonly origin?: SessionId;
      /** Of the host's kernel, another one after each boot: then nothing is left of what the kernel of before kept. */
      readonly boot?: string;
      /** The certificate that opens it, the only one that may write its intent logs. The leader sets it, whatever was sent. */
      readonly owner?: string;
    }
  /** Ends a session: locks, delegations and orphans that only it held go with it. */
  | { readonly op: 'close-session' }
  /** Internal: the session's process has ended on a host that lives, or another one goes on. For the next leader. */
  | { readonly op: 'note-absence'; readonly of: SessionId; readonly isAway: boolean }
  /**
   * The leader's verdict on another session; later commands of it are refused with SESSION_EXPIRED. `intents`: the turn
   * of its intent logs that was replayed before, 0 for none; CONFLICT when it has begun others since.
   */
  | { readonly op: 'expire-session'; readonly expired: SessionId; readonly intents?: number }
  | IntentOperation
  /**
   * The right to cache what was learned of the volume. Several sessions may hold one; while any
   * other does, an operation that changes what may be cached is refused with DELEGATED, whose detail
   * has the `sessions` that are in its way. Not granted when delegationHoldersMax hold it.
   */
  | {
      readonly op: 'acquire-delegation';
      /**
       * The right to change the volume without telling at once: see 'batch'. Granted to who is alone, and
       * not while a clone is copied from another shard.
       * Whatever another session asks of the volume waits until it was given back. False:
       * gives this right back, and keeps the delegation.
       */
      readonly exclusive?: boolean;
      /**
       * With `exclusive`: an inode. Only a directory in which it lies is held then: the highest that has nothing in
       * it of what others hold. `delegation.directories` are all that the session holds so. Others may use all else.
       */
      readonly around?: InodeNumber;
      /** With `around`: directories and files that others are known to use, heldDirectoriesMax at most. One beside or below them is preferred. */
      readonly shared?: readonly InodeNumber[];
      /** With `around`: that file by itself is held where its directory is not to be had, or is used by others. */
      readonly orFile?: boolean;
      /** With `around`: further directories and files, heldDirectoriesMax at most. They may exceed heldOnTrialMax. `shared` ones are left out. */
      readonly steady?: readonly InodeNumber[];
    }
  /**
   * What the session did to a volume that it holds exclusively, in order: all of it takes effect, or none. It
   * has judged each step itself, so that a refusal (CONFLICT besides) means that the two do not agree any more.
   */
  | {
      readonly op: 'batch';
      readonly steps: readonly BatchStep[];
      /** The volume's next number for an inode afterwards: the session has told programs of those below. */
      readonly nextInode: number;
    }
  /**
   * `directory`: only the right to change that one without telling. `of`: internal, by the leader, for another session
   * that was silent for as long as a lease; `intents` as of 'expire-session'.
   */
  | {
      readonly op: 'return-delegation';
      readonly of?: SessionId;
      readonly intents?: number;
      readonly directory?: InodeNumber;
      /** With `directory`: further ones, heldDirectoriesMax at most. */
      readonly also?: readonly InodeNumber[];
      /** Only an exclusive hold of the volume, whose unsent changes are lost: their inode numbers are skipped. */
      readonly isLost?: boolean;
    }
  /**
   * Internal, by the leader: keys of the shard's state that a look found to be garbage (planReclaim in
   * packages/metadata). Each is judged again before it is deleted, so that a stale look does no harm.
   */
  | { readonly op: 'reclaim'; readonly keys: readonly Uint8Array[] }
  /** Internal, by the leader: the chunks at these places of the list of freed chunks are gone from all replicas. */
  | { readonly op: 'chunks-collected'; readonly places: readonly number[] }
  /**
   * Internal: from here on, chunks that were made before a second (see madeAtOf) and that the shard does
   * not know are refused, CHUNK_FREED, whoever names them. A fence is never lowered: no change.
   */
  | { readonly op: 'fence-chunks'; readonly before: number };

export type OperationName = Operation['op'];

/** Operations that change nothing of what is cached under a delegation: none holds them up, and they are no reason for one. */
export const BESIDE_DELEGATION: ReadonlySet<OperationName> = new Set<OperationName>([
  'leave-volume',
  'use-alone',
  'acquire-delegation',
  'return-delegation',
  'acknowledge-rollback',
  'release-orphans',
  'release-locks',
  'set-lock',
]);

const HELD_OPERATIONS: ReadonlySet<OperationName> = new Set<OperationName>([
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

/** Whether the exclusive holder of a volume may do an operation by itself, and send it later. */
export function mayBeSentLater(operation: Operation): boolean {
  return HELD_OPERATIONS.has(operation.op);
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
  /** The session has received every answer of this shard below this number: those may be forgotten. */
  readonly answeredBelow: number;
  /**
   * Which of the session's processes sends it: higher for each later one, absent for the first. Once the shard has taken a
   * command of a later process, it refuses those of earlier ones (CONFLICT).
   */
  readonly process?: number;
  /** Nanoseconds since the epoch at the caller: the 'now' of this command. */
  readonly timeNs: bigint;
  readonly volume: VolumeNumber;
  readonly operation: Operation;
}

/** What an operation answers when it is not refused. Unused fields are absent. */
export interface OperationAnswer extends LockAnswer {
  /** Of the inode made, changed, moved or unlinked, after the change. */
  readonly attributes?: Attributes;
  readonly created?: boolean;
  /** Offset at which an append landed. */
  readonly offset?: number;
  /** An inode that lost its last name with this operation and lives on as an orphan. */
  readonly orphan?: InodeNumber;
  /** rename: attributes of what the new name named before, or (exchange) of the other inode. */
  readonly replaced?: Attributes;
  /** rename: of the whiteout that has the old name now. */
  readonly whiteout?: Attributes;
  /** create, link, unlink, rmdir, rename: the directories whose names changed, after the change. */
  readonly directories?: readonly Attributes[];
  readonly delegation?: {
    readonly granted: boolean;
    readonly directories?: readonly InodeNumber[];
    /** Added by the leader: other sessions have one too. */
    readonly isShared?: boolean;
    /** Added by the leader: locks in what is now held exclusively, for which other sessions wait. */
    readonly awaited?: readonly AwaitedLock[];
    /** The volume has uncached parts, so some answers may say `isUncached` while it lasts. */
    readonly hasUncached?: boolean;
  };
  /** Added by the leader to a change of files: the `placeOf` of what other sessions have changed just now. */
  readonly othersAt?: readonly InodeNumber[];
  /** Likewise: places of this change, or directories above them, that the session keeps changing while no other uses them. */
  readonly steady?: readonly InodeNumber[];
  /** Added by the leader to a batch: the tops of the volume's uncached parts. */
  readonly uncached?: readonly InodeNumber[];
  /** leave-volume: see there. */
  readonly isUsed?: boolean;
  /** use-alone: see there. */
  readonly isAlone?: boolean;
  /** create-snapshot, remove-snapshot; rollback-volume: what keeps the state of before. */
  readonly snapshot?: Snapshot;
  /** destroy-volume (absent when it was done before), trash-volume: how many snapshots went along. */
  readonly snapshots?: number;
  /** hold-snapshot. */
  readonly held?: HeldSnapshot;
  /** replay-intents: why a batch was refused. It is lost, and so are those behind it. */
  readonly refused?: string;
}

/** A snapshot of a volume. */
export interface Snapshot {
  readonly name: string;
  /** What it pins; its number in views, growing, never used again in the volume. */
  readonly generation: number;
  readonly timeNs: bigint;
  /** Volumes that were cloned from it and exist. */
  readonly clones: number;
  /** What the volume used then; files without names, still open somewhere, are not part of it. */
  readonly usedBytes: number;
  readonly usedInodes: number;
  /**
   * Of one that was received: what tells the snapshot that it was sent from everywhere, at most 128
   * characters. Kept, and never read, by the shard.
   */
  readonly origin?: string;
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
   * From now on, what the session has synced may lie in the intent logs of these peers and nowhere else: in each of
   * them. They are a majority of the shard's voters, so that one of them is there whenever the shard is. `turn`
   * tells these logs from those that the session had before: all that is in these has reached the shard.
   */
  | { readonly op: 'keep-intents'; readonly peers: readonly PeerNumber[]; readonly turn: number }
  /**
   * Internal, by the leader: takes back what a silent session holds of a volume, after all that it has synced there: the
   * batches from its intent logs, in order, as far as the shard does not have them. CONFLICT when `turn` is not that of its
   * logs. When the session sends one of these batches all the same it is refused: it may be longer by then.
   */
  | {
      readonly op: 'replay-intents';
      readonly of: SessionId;
      readonly turn: number;
      readonly batches: readonly IntendedBatch[];
      /** Nothing is taken back: the session is about to be ended. */
      readonly keepsHold?: boolean;
    };

/** A batch, as far as it was synced. */
export type IntendedBatch = Omit<Intent, 'volume'>;

/** Which intent log: that of a session with a shard, and which of those that it has had. */
export interface IntentLogId {
  readonly shard: ShardId;
  readonly session: SessionId;
  readonly turn: number;
}

/** An entry of an intent log: steps of the batch that the shard will get, or has got, under `sequence`. */
export interface Intent {
  readonly volume: VolumeNumber;
  readonly sequence: number;
  readonly steps: readonly BatchStep[];
  /** The volume's next number for an inode after them. */
  readonly nextInode: number;
}
