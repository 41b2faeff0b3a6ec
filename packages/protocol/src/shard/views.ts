/** Every linearizable query of a volume shard (a View), and its reply. */
import type { ChunkTickets } from '../cluster/clients.ts';
import type { Attributes } from '../file-system/attributes.ts';
import type { LockRequest, LockView } from '../file-system/lock-request.ts';
import type { SharedMemoryUse, SharedMemoryView } from '../file-system/shared-memory.ts';
import type { ChunkId, InodeNumber, SessionId } from '../ids.ts';
import type { KnownChunks } from './known-chunks.ts';
import type { Extent, Operation, Snapshot } from './operations.ts';
import type { BaseRecords, BaseView } from './remote-clones.ts';
import type { WatchAnswers, WatchView } from './watch-views.ts';

/** One name in a directory. Cookies are above 0 and ascend; a listing resumes after one. */
export interface DirectoryEntry {
  readonly name: string;
  readonly cookie: number;
  readonly attributes: Attributes;
  /**
   * Only with `leavesDelegations`: the inode is write-delegated. Its number and kind are correct, but its
   * other attributes may be stale.
   */
  readonly isDelegated?: true;
}

/**
 * A linearizable query of one volume's current state, or with `at` of the snapshot of that
 * generation. Throws ESTALE if there is no such snapshot.
 */
export type View = ViewQuery & { readonly at?: number };

type ViewQuery =
  | { readonly view: 'lookup'; readonly parent: InodeNumber; readonly name: string }
  /**
   * With `volumeName`: throws ENOENT unless the volume has that name. A volume can be restored from
   * the trash under another name.
   */
  | { readonly view: 'attributes'; readonly ino: InodeNumber; readonly volumeName?: string }
  | {
      readonly view: 'read-directory';
      readonly ino: InodeNumber;
      readonly after: number;
      readonly count: number;
      /** The query is a prefetch. If it would need a recall, the page is empty and not the last. */
      readonly isAhead?: boolean;
      /**
       * Write-delegated entries are marked with `isDelegated` instead of being recalled. A delegation of
       * the directory itself is still recalled.
       */
      readonly leavesDelegations?: boolean;
    }
  | { readonly view: 'read-link'; readonly ino: InodeNumber }
  | { readonly view: 'xattr'; readonly ino: InodeNumber; readonly name: string }
  | { readonly view: 'xattr-names'; readonly ino: InodeNumber }
  /**
   * Extents of [offset, offset + length), cut at the end of file; inline bytes included.
   * EINVAL when length is above LIMITS.extentsViewBytesMax.
   */
  | {
      readonly view: 'extents';
      readonly ino: InodeNumber;
      readonly offset: number;
      readonly length: number;
    }
  | {
      readonly view: 'seek';
      readonly ino: InodeNumber;
      readonly offset: number;
      readonly whence: 'data' | 'hole';
    }
  /** The parts of a range that have data, exact to the byte. 'seek' works in blocks. */
  | {
      readonly view: 'data-ranges';
      readonly ino: InodeNumber;
      readonly offset: number;
      readonly length: number;
    }
  | LockView
  | SharedMemoryView
  | WatchView
  | { readonly view: 'space' }
  /** The bytes that deleting the volume and its snapshots would free. Linear in its chunks. */
  | { readonly view: 'stored-bytes' }
  | { readonly view: 'parent'; readonly ino: InodeNumber }
  /** Snapshots in the order in which they were made, after a generation (0: from the first). */
  | { readonly view: 'snapshots'; readonly after: number; readonly count: number }
  /** The generation that the next snapshot gets. */
  | { readonly view: 'generation' }
  /** The space that removing the snapshot `at` would free. */
  | { readonly view: 'snapshot-space' }
  /**
   * The inodes that differ between the snapshot `from` and `at` (or the live volume). Inodes that
   * existed in `from` come first, ordered by the generation of their first change and then by
   * number. Newer inodes follow, by number. `after` is `next` of the previous reply, or '' at
   * first. A comparison with the live volume may miss concurrent changes.
   */
  | {
      readonly view: 'difference';
      readonly from: number;
      readonly after: string;
      readonly count: number;
    }
  /** Ranges of a file that may differ between the snapshot `from` and `at` (or now), from `offset` on. */
  | {
      readonly view: 'changed-ranges';
      readonly ino: InodeNumber;
      readonly from: number;
      readonly offset: number;
      readonly count: number;
    }
  /** Internal, of the whole shard (`volume` is 0): which of these chunks it knows. At most knownChunksMax. */
  | { readonly view: 'known-chunks'; readonly chunks: readonly ChunkId[] }
  /** Internal, of the whole shard (`volume` is 0): which of these sessions are not open. At most sessionsMax. */
  | { readonly view: 'ended-sessions'; readonly sessions: readonly SessionId[] }
  /**
   * Internal: the chunks that a volume and its snapshots own, ordered by id. `after` is `next` of
   * the previous reply, or '' at first.
   */
  | { readonly view: 'chunks'; readonly after: ChunkId | ''; readonly count: number }
  /**
   * Internal: the ranges of files that refer to chunks, in the volume or in any of its snapshots.
   * Some may be overwritten or deleted already. What a clone inherits is listed for its origin.
   * `after` is `next` of the previous reply, or '' at first.
   */
  | { readonly view: 'chunk-users'; readonly after: string }
  | BaseView
  /**
   * The volume's raw records from a key on, for the holder of a write delegation. Other sessions
   * get CONFLICT.
   */
  | {
      readonly view: 'records';
      readonly from: Uint8Array;
      readonly count: number;
      /**
       * {@link KnownRecords.applied} of an earlier reply. Any state at least that new will do, so
       * the query needs no quorum.
       */
      readonly since?: number;
    };

/** Answers of {@link View}, by name. Refusals are thrown as HoldfastError (ENOENT, ESTALE, ENOTDIR, EINVAL, ENODATA, ENXIO). */
export interface ViewAnswers extends WatchAnswers {
  lookup: { readonly attributes: Attributes };
  attributes: { readonly attributes: Attributes };
  'read-directory': {
    readonly entries: readonly DirectoryEntry[];
    readonly end: boolean;
    /** See ListedPage. */
    readonly nextCookie?: number;
  };
  'read-link': { readonly target: string };
  xattr: { readonly value: Uint8Array };
  'xattr-names': { readonly names: readonly string[] };
  extents: {
    readonly attributes: Attributes;
    readonly extents: readonly Extent[];
    readonly contentVersion: number;
    /** Added by the leader for a restricted client. */
    readonly tickets?: ChunkTickets;
  };
  seek: { readonly offset: number };
  /** Ascending. If there is more, `next` is the offset to resume at, which may split a range. */
  'data-ranges': {
    readonly ranges: readonly { readonly offset: number; readonly length: number }[];
    readonly next?: number;
  };
  'test-lock': {
    readonly conflict?: LockRequest;
    /** All conflicting locks belong to the session that asks. */
    readonly isOwn?: boolean;
    /** All sessions with a conflicting lock may be dead. */
    readonly isSilent?: boolean;
    /** Another session uses this shared memory file. The conflict is then a write lock on the whole file. */
    readonly isOnOtherHost?: boolean;
  };
  /** `isFree`: another try is worth it. */
  'wait-for-lock': { readonly isFree: boolean };
  'shared-memory': { readonly files: readonly SharedMemoryUse[] };
  space: VolumeSpace;
  'stored-bytes': { readonly bytes: number };
  parent: { readonly parent: InodeNumber };
  snapshots: { readonly snapshots: readonly Snapshot[]; readonly end: boolean };
  /** `depth`: the number of its bases. */
  generation: { readonly generation: number; readonly depth: number };
  'snapshot-space': {
    /** Bytes of chunks that only this snapshot uses. */
    readonly chunkBytes: number;
    /** Inline bytes in the metadata that only this snapshot uses. */
    readonly inlineBytes: number;
    /** False until the leader has processed earlier removals. The figures may still grow. */
    readonly isSettled: boolean;
  };
  /** `next` is absent at the end. */
  difference: { readonly changes: readonly InodeDifference[]; readonly next?: string };
  /** Ascending; `next` is the offset to go on at, absent at the end. */
  'changed-ranges': {
    readonly ranges: readonly { readonly offset: number; readonly length: number }[];
    readonly next?: number;
  };
  'known-chunks': KnownChunks;
  'ended-sessions': { readonly ended: readonly SessionId[] };
  /** `next` is absent at the end. A page may be empty and not the last. */
  chunks: {
    readonly chunks: readonly {
      readonly chunk: ChunkId;
      readonly length: number;
      /** Any volume of its family may show it too. */
      readonly isShared?: true;
    }[];
    readonly next?: ChunkId;
  };
  /** `next` is absent at the end. A range may appear several times. */
  'chunk-users': {
    readonly users: readonly {
      readonly ino: InodeNumber;
      readonly offset: number;
      readonly length: number;
      readonly chunks: readonly ChunkId[];
    }[];
    readonly next?: string;
  };
  'base-records': BaseRecords;
  'base-range': BaseRecords;
  records: KnownRecords;
}

/** All records of a shard from the requested key up to `to`, without gaps. */
export interface KnownRecords {
  readonly records: readonly (readonly [key: Uint8Array, value: Uint8Array])[];
  /** Exclusive. */
  readonly to: Uint8Array;
  /** Earlier replies are consistent with this one only if this count is equal: see VolumeRecord. */
  readonly finishedCuts: number;
  /** The index of the log up to which the peer had applied. No record here is newer. */
  readonly applied?: number;
}

/** How an inode differs between two snapshots. */
export type InodeDifference =
  | {
      readonly kind: 'created';
      readonly ino: InodeNumber;
      readonly after: Attributes;
      readonly parent?: InodeNumber;
    }
  | { readonly kind: 'removed'; readonly ino: InodeNumber; readonly before: Attributes }
  | {
      readonly kind: 'changed';
      readonly ino: InodeNumber;
      readonly before: Attributes;
      readonly after: Attributes;
      /** Its parent directory in the later state. Absent if unknown: it may have several names. */
      readonly parent?: InodeNumber;
      /** Its bytes may differ; else only attributes, names or extended attributes do. */
      readonly content: boolean;
    };

/** The usage and quotas of one volume. */
export interface VolumeSpace {
  readonly usedBytes: number;
  readonly usedInodes: number;
  /** 0: no limit. */
  readonly quotaBytes: number;
  readonly quotaInodes: number;
  /** Truncated parts of files are being freed, and still count against the quota. */
  readonly isShrinking?: true;
}

/** The inode that an operation or query refers to, or the parent if it refers to a name. */
export function placeOf(what: Operation | View): InodeNumber | undefined {
  if ('parent' in what) return what.parent;
  return 'ino' in what ? what.ino : undefined;
}
