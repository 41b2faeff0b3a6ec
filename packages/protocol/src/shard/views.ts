/** Every linearizable look at a volume shard (a View), and what it answers. */
import type { Attributes } from '../file-system/attributes.ts';
import type { LockRequest, LockView } from '../file-system/lock-request.ts';
import type { SharedMemoryUse, SharedMemoryView } from '../file-system/shared-memory.ts';
import type { ChunkId, InodeNumber, SessionId } from '../ids.ts';
import type { KnownChunks } from './known-chunks.ts';
import type { Extent, Operation, Snapshot } from './operations.ts';
import type { BaseRecords, BaseView } from './remote-clones.ts';

/** One name in a directory. A listing goes on after its `cookie`, which is above 0 and above those before it. */
export interface DirectoryEntry {
  readonly name: string;
  readonly cookie: number;
  readonly attributes: Attributes;
  /** Only with `leavesHolds`: a session holds the inode. Its number and kind are right; its other attributes may be old. */
  readonly isHeld?: true;
}

/**
 * A linearizable look at one volume: as it is now, or, with `at`, as the snapshot of that generation
 * saw it. ESTALE when there is no such snapshot (any more).
 */
export type View = LookAt & { readonly at?: number };

type LookAt =
  | { readonly view: 'lookup'; readonly parent: InodeNumber; readonly name: string }
  /** With `volumeName`: ENOENT unless that is the volume's name. It can come out of the trash under another one. */
  | { readonly view: 'attributes'; readonly ino: InodeNumber; readonly volumeName?: string }
  | {
      readonly view: 'read-directory';
      readonly ino: InodeNumber;
      readonly after: number;
      readonly count: number;
      /** No program has asked for it. Where another session would have to give something back, the page is empty and not the last. */
      readonly isAhead?: boolean;
      /** Held entries are not recalled, but marked with `isHeld`. A hold of the directory itself is still recalled. */
      readonly leavesHolds?: boolean;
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
  /** Where a range has data, to the byte; 'seek' goes by blocks. */
  | {
      readonly view: 'data-ranges';
      readonly ino: InodeNumber;
      readonly offset: number;
      readonly length: number;
    }
  | LockView
  | SharedMemoryView
  | { readonly view: 'space' }
  /** What deleting the volume with all its snapshots would give back. Costs as much as it has chunks. */
  | { readonly view: 'stored-bytes' }
  | { readonly view: 'parent'; readonly ino: InodeNumber }
  /** Snapshots in the order in which they were made, after a generation (0: from the first). */
  | { readonly view: 'snapshots'; readonly after: number; readonly count: number }
  /** The generation that the next snapshot gets. */
  | { readonly view: 'generation' }
  /** What removing the snapshot `at` would give back. */
  | { readonly view: 'snapshot-space' }
  /**
   * Inodes that differ between the snapshot `from` and `at` (or now): first those that were there,
   * by the generation of their first change and number, then those made since, by number. Goes on
   * after `next` of the last answer; '' at first. Up to now, what changes meanwhile may be missed.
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
   * Internal: the chunks that a volume has of its own, for snapshots too, in order of their ids. Goes on after `next` of
   * the last answer; '' at first.
   */
  | { readonly view: 'chunks'; readonly after: ChunkId | ''; readonly count: number }
  | BaseView
  /**
   * For who holds the volume exclusively: its records as they are kept, from a key on. CONFLICT for others.
   */
  | {
      readonly view: 'records';
      readonly from: Uint8Array;
      readonly count: number;
      /** {@link KnownRecords.applied} of an earlier answer. Any state from then on will do, so no quorum is asked. */
      readonly since?: number;
    };

/** Answers of {@link View}, by name. Refusals are thrown as HoldfastError (ENOENT, ESTALE, ENOTDIR, EINVAL, ENODATA, ENXIO). */
export interface ViewAnswers {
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
  };
  seek: { readonly offset: number };
  /** Ascending. `next`: where to ask again, if this is not all; a range may go on there. */
  'data-ranges': {
    readonly ranges: readonly { readonly offset: number; readonly length: number }[];
    readonly next?: number;
  };
  'test-lock': {
    readonly conflict?: LockRequest;
    /** All locks in the way are those of the session that asks. */
    readonly isOwn?: boolean;
    /** All sessions with a lock in the way may be dead. */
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
  generation: { readonly generation: number };
  'snapshot-space': {
    /** Bytes of chunks that nobody else shows. */
    readonly chunkBytes: number;
    /** Inline bytes in the metadata that nobody else shows. */
    readonly inlineBytes: number;
    /** False while the leader has not gone through what came free before: it may be more. */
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
    readonly chunks: readonly { readonly chunk: ChunkId; readonly length: number }[];
    readonly next?: ChunkId;
  };
  'base-records': BaseRecords;
  'base-range': BaseRecords;
  records: KnownRecords;
}

/** All records of a shard from the key that was asked for up to another one: there are no more between them. */
export interface KnownRecords {
  readonly records: readonly (readonly [key: Uint8Array, value: Uint8Array])[];
  /** Exclusive. */
  readonly to: Uint8Array;
  /** What was told before goes with this only while it stays the same: see VolumeRecord. */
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
      /** The directory that holds it then; absent: not known, it may have several names. */
      readonly parent?: InodeNumber;
      /** Its bytes may differ; else only attributes, names or extended attributes do. */
      readonly content: boolean;
    };

/** Use and bounds of one volume. */
export interface VolumeSpace {
  readonly usedBytes: number;
  readonly usedInodes: number;
  /** 0: no limit. */
  readonly quotaBytes: number;
  readonly quotaInodes: number;
  /** Parts that were cut off files still count against the quota, and are being freed. */
  readonly isShrinking?: true;
}

/** An inode that an operation or a look is about, or the directory of its name. */
export function placeOf(what: Operation | View): InodeNumber | undefined {
  if ('parent' in what) return what.parent;
  return 'ino' in what ? what.ino : undefined;
}
