/**
 * The seam between the mount (packages/fuse-mount) and the client library (packages/client): one
 * namespace whose root lists the volumes. All methods throw HoldfastError; errnoOf gives the errno.
 */

import type { InodeNumber, VolumeNumber } from '../ids.ts';
import type { Extent } from '../shard/operations.ts';
import type { RenameFlag, TimeStamp } from '../shard/owner-operations.ts';
import type { ViewAnswers } from '../shard/views.ts';
import type { Attributes, FileKind } from './attributes.ts';
import type { LockAnswer, LockFamily, LockRequest } from './lock-request.ts';

/**
 * An inode of the namespace. The list of volumes is volume 0, inode 1; a volume's root is inode 1 of
 * its number, its directory `.snapshots` is SNAPSHOTS_INODE. From SNAPSHOT_NUMBERS_FROM on `volume`
 * is the number of a snapshot, whose inodes have the numbers that they have in the volume.
 */
export interface NodeReference {
  readonly volume: VolumeNumber;
  readonly ino: InodeNumber;
}

/** The caller of a request. */
export interface RequestContext {
  /**
   * The owner of a new inode. Both ids are 2^32 - 1 if the request creates none. The kernel has
   * already checked permissions.
   */
  readonly uid: number;
  readonly gid: number;
  readonly pid: number;
  /**
   * Makes a change exactly-once: after a restart of the mount daemon, the same id gets the first
   * reply again. It is the kernel's `unique` without the resend bit, so it is unique for the life
   * of the mount. Call {@link FileSystem.answered} afterwards. 0: the request is never repeated.
   */
  readonly requestId: number;
  /**
   * An earlier mount daemon may have executed it. For changes that do not use {@link requestId}.
   */
  readonly isResent?: boolean | undefined;
  /** See OwnerOperation.asOwner. */
  readonly asOwner?: number | undefined;
  /**
   * For a listing: the caller does not need the attributes of write-delegated entries. See {@link
   * ListedEntry.isDelegated}.
   */
  readonly leavesDelegations?: boolean | undefined;
  /** Aborted when the kernel interrupts the request: the call then throws EINTR, unless it took effect already. */
  readonly signal?: AbortSignal;
  /**
   * Resolves when the caller has finished with the bytes that a read returned, so that their memory
   * can be reused. If absent, those bytes never change.
   */
  readonly doneReading?: Promise<void> | undefined;
}

/** Some entries of a directory. */
export interface ListedPage {
  readonly entries: readonly ListedEntry[];
  readonly end: boolean;
  /**
   * Set if more entries follow and the directory can change. Names created from now on get this
   * cookie or a higher one.
   */
  readonly nextCookie?: number;
}

/**
 * A node's attributes, and how long the kernel may cache them and its name (milliseconds; 0: not at
 * all). If the attributes say `isNoCache`, the time applies only to the name.
 */
export interface NodeAnswer {
  readonly node: NodeReference;
  readonly attributes: Attributes;
  readonly validMs: number;
  /** The `st_ino` of a file in a snapshot, where it is not made from `node`. */
  readonly shownInode?: bigint;
}

/** A directory entry with attributes, for READDIRPLUS. Names are latin1 text, one character a byte. */
export interface ListedEntry extends NodeAnswer {
  readonly name: string;
  /** Opaque, > 0. A later call resumes after it. */
  readonly cookie: number;
  /**
   * Only with {@link RequestContext.leavesDelegations}: the entry is write-delegated, so only its node
   * and kind are valid. A lookup returns the rest.
   */
  readonly isDelegated?: true | undefined;
}

export interface AttributeChange {
  readonly mode?: number;
  readonly uid?: number;
  readonly gid?: number;
  /** See OwnerOperation. */
  readonly ifGroup?: number;
  readonly size?: number;
  readonly atime?: TimeStamp;
  readonly mtime?: TimeStamp;
  readonly killPrivileges?: boolean;
}

/** What {@link FileSystem.create} makes. */
export interface CreateOptions {
  readonly kind: FileKind;
  /** The mode after the umask. */
  readonly mode: number;
  /** The mode before the umask, used if the parent has a default ACL. Default: `mode`. */
  readonly unmaskedMode?: number;
  /** Set-group-id is left out unless the file gets this group. */
  readonly setGroupOf?: number;
  readonly rdev: number;
  readonly target: string;
  readonly exclusive: boolean;
  /**
   * O_TMPFILE: a regular file in no directory, whose name is passed as ''. It behaves like an
   * unlinked file until {@link FileSystem.link} names it. The caller must open it next, in a
   * request that has an id.
   */
  readonly unnamed?: boolean;
}

/** What the two names of a rename lead to afterwards. */
export interface Renamed {
  readonly from?: Attributes | undefined;
  readonly to?: Attributes | undefined;
}

/** Options of {@link FileSystem.setXattr}. */
export interface XattrOptions {
  /** The flags of setxattr(2): none, XATTR_CREATE, XATTR_REPLACE. */
  readonly mode: 'set' | 'create' | 'replace';
  /** When setting an access ACL: also clears set-group-id. */
  readonly killSetGroup?: boolean;
}

/** statfs(2) in bytes. */
export interface SpaceAnswer {
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly totalInodes: number;
  readonly freeInodes: number;
}

/** Bytes and their place in a file. */
export interface PlacedBytes {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** How a file was opened. */
export interface Opened {
  /**
   * Only this file system changes the file until it is released or becomes stale. The kernel may
   * therefore serve reads from its page cache for as long as the attributes may be cached. Only set
   * for files that are opened for reading.
   */
  readonly isAlone: boolean;
  /**
   * Others may change the file, but its volume asks only that an open sees what was written before it
   * (`consistency=close-to-open`). Only set for files that are opened for reading.
   */
  readonly isCloseToOpen?: true;
  /** The file's size in bytes, where the open has found it out anyway. */
  readonly size?: number;
}

/** The inodes that the kernel has in memory. It refers to some without opening them: for a bind mount, O_PATH or a FIFO. */
export interface KernelInodes {
  /**
   * Whether the kernel has the inode, in use or merely cached. If so, {@link FileSystem.forgotten}
   * is called when the kernel drops it.
   */
  readonly has: (node: NodeReference) => boolean;
  /**
   * Asks the kernel to drop those of the inodes that are merely cached. Absent before Linux 6.18.
   */
  readonly prune?: (nodes: readonly NodeReference[]) => void;
}

export interface FileSystem {
  /**
   * Resolves a name. Throws ENOENT if it does not exist. The error's detail may have `validMs`, the
   * milliseconds for which the miss may be cached, like {@link NodeAnswer.validMs}.
   */
  lookup(parent: NodeReference, name: string, context: RequestContext): Promise<NodeAnswer>;
  getAttributes(node: NodeReference, context: RequestContext): Promise<NodeAnswer>;
  setAttributes(
    node: NodeReference,
    change: AttributeChange,
    context: RequestContext,
  ): Promise<NodeAnswer>;
  /** Up to `count` entries after `cookie` (0: from the start), without '.' and '..'; `end` when none follow. */
  readDirectory(
    node: NodeReference,
    cookie: number,
    count: number,
    context: RequestContext,
  ): Promise<ListedPage>;
  /** The parent of a directory. The root of the namespace is its own parent. */
  parentOf(node: NodeReference, context: RequestContext): Promise<NodeReference>;
  readLink(node: NodeReference, context: RequestContext): Promise<string>;
  /**
   * Creates an inode of any kind. Unless `exclusive` is set, an existing regular file is returned.
   * A mkdir in the list of volumes creates a volume.
   */
  create(
    parent: NodeReference,
    name: string,
    options: CreateOptions,
    context: RequestContext,
  ): Promise<NodeAnswer & { created: boolean }>;
  link(
    node: NodeReference,
    parent: NodeReference,
    name: string,
    context: RequestContext,
  ): Promise<NodeAnswer>;
  unlink(parent: NodeReference, name: string, context: RequestContext): Promise<void>;
  removeDirectory(parent: NodeReference, name: string, context: RequestContext): Promise<void>;
  rename(
    from: { parent: NodeReference; name: string },
    to: { parent: NodeReference; name: string },
    flag: RenameFlag,
    context: RequestContext,
  ): Promise<Renamed>;
  /**
   * Counts an open. An unlinked file stays readable until every open is released. Throws ESTALE if
   * the inode is gone. `truncate` is O_TRUNC; with `killPrivileges` it also clears the set-id bits.
   */
  open(
    node: NodeReference,
    options: { write: boolean; truncate: boolean; killPrivileges?: boolean },
    context: RequestContext,
  ): Promise<Opened>;
  /** After a restart of the daemon: counts an open that the kernel still holds, without asking the cluster. */
  reopen(node: NodeReference, options: { write: boolean } & Opened): void;
  /**
   * Counts an open directory, without asking the cluster. If it is removed, it remains as an empty
   * directory until every open is released.
   */
  openDirectory(node: NodeReference): void;
  release(node: NodeReference, options: { write: boolean }): Promise<void>;
  /**
   * The kernel has dropped `times` references to a node, which it got from {@link lookup}, {@link
   * create} and {@link link}. Until then, or for some seconds, the node can be opened even if it
   * has since been unlinked. That does not apply to requests without an id.
   */
  forgotten(node: NodeReference, times: number): void;
  /** From now on a removed file also stays for as long as this kernel refers to it. To be called once, before the first request. */
  keepReferenced(kernel: KernelInodes): void;
  /**
   * Reads up to `length` bytes (<= LIMITS.ioBytesMax) from `offset`; fewer only at the end of file.
   * Returns consecutive buffers, which may be shared and must not be modified.
   */
  read(
    node: NodeReference,
    offset: number,
    length: number,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]>;
  /**
   * Writes all bytes or fails, and resolves with their offset. `append` writes at the end of file,
   * atomically across hosts. The caller may reuse the buffer afterwards, unless `mayKeep` promises
   * that it never changes. Also removes the file's capabilities (`security.capability`): this is
   * the only call for which the kernel leaves that to us. `mayAppend` is for a caller that has relied on
   * a write delegation: it is asked if the write is not made under one after all, and true makes it an append.
   */
  write(
    node: NodeReference,
    offset: number,
    bytes: Uint8Array,
    options: {
      append: boolean;
      killPrivileges: boolean;
      mayKeep?: boolean;
      mayAppend?: () => Promise<boolean>;
    },
    context: RequestContext,
  ): Promise<number>;
  /**
   * Writes pages that were dirtied through mmap(2): all pieces or an error. As on a local disk,
   * this never grows the file, even if its size has changed meanwhile, and it keeps set-id bits and
   * capabilities. If `delegationEpoch` (from {@link delegationEpochOf}) is given, that same write delegation must still
   * be valid and accept the change. Otherwise the call writes nothing and throws EAGAIN.
   */
  writeBack(
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    context: RequestContext,
    delegationEpoch?: number,
  ): Promise<void>;
  /** Called on close(2) of a descriptor. Reports a failed write-back. */
  flush(node: NodeReference, context: RequestContext): Promise<void>;
  /** fsync(2): makes the node durable, as promise P1 requires. */
  sync(node: NodeReference, options: { dataOnly: boolean }, context: RequestContext): Promise<void>;
  allocate(
    node: NodeReference,
    options: {
      mode: 'allocate' | 'punch' | 'zero';
      keepSize: boolean;
      offset: number;
      length: number;
      killPrivileges?: boolean;
    },
    context: RequestContext,
  ): Promise<void>;
  /** Records a read. The access time is updated as with `relatime`; other hosts see it later. */
  accessed(node: NodeReference): void;
  /** lseek(2) with SEEK_DATA or SEEK_HOLE, by blocks of 4 KiB. Throws ENXIO at the end of the file, or if no data follows. */
  seek(
    node: NodeReference,
    offset: number,
    whence: 'data' | 'hole',
    context: RequestContext,
  ): Promise<number>;
  /** Lists the parts of a range that have data. Preallocated space is a hole, as for `seek`. */
  dataRanges(
    node: NodeReference,
    range: { offset: number; length: number },
    context: RequestContext,
  ): Promise<ViewAnswers['data-ranges']>;
  getXattr(node: NodeReference, name: string, context: RequestContext): Promise<Uint8Array>;
  listXattrs(node: NodeReference, context: RequestContext): Promise<readonly string[]>;
  setXattr(
    node: NodeReference,
    name: string,
    value: Uint8Array,
    options: XattrOptions,
    context: RequestContext,
  ): Promise<void>;
  removeXattr(node: NodeReference, name: string, context: RequestContext): Promise<void>;
  /** Returns the conflicting lock, if any. */
  testLock(
    node: NodeReference,
    lock: LockRequest,
    context: RequestContext,
  ): Promise<LockRequest | undefined>;
  /**
   * With `wait`, blocks until the lock is granted or the signal aborts (EINTR). Without it, a
   * conflict throws EAGAIN. Never waits for a shared memory file that another host uses.
   */
  setLock(
    node: NodeReference,
    lock: LockRequest,
    options: { wait: boolean },
    context: RequestContext,
  ): Promise<LockAnswer>;
  releaseLocks(node: NodeReference, family: LockFamily, owner: string): Promise<void>;
  space(node: NodeReference, context: RequestContext): Promise<SpaceAnswer>;
  /**
   * The reply to a request was sent, or nobody waits for it any more, so the state needed to repeat
   * it can be dropped. Has no effect for requests that changed nothing.
   */
  answered(requestId: number): void;
  /**
   * Called after a restart of the daemon, once the kernel has resent all its requests; `isUnderWay`
   * is true for those. Drops the state of all others, which were answered just before the daemon
   * died.
   */
  resumed(isUnderWay: (requestId: number) => boolean): void;
  /**
   * Whether what is now read of an inode may be cached until {@link onInvalidate} fires. Always
   * true in a snapshot.
   */
  isCached(node: NodeReference): boolean;
  /**
   * Attributes of a directory that is not cached, if its owner and mode are known without asking. All else in them may be old,
   * so they serve only a permission check.
   */
  knownRights(node: NodeReference): NodeAnswer | undefined;
  readonly readFrozen: ReadFrozen;
  /**
   * The epoch of this host's write delegation for an inode, if it has one. While the epoch stays
   * the same, no other host changes the inode. `mustLast` counts only a delegation whose end {@link
   * onInvalidate} has yet to announce. Call it again after the inode gains or loses a name.
   */
  delegationEpochOf(node: NodeReference, mustLast?: boolean): number | undefined;
  /**
   * Registers the listener that invalidates kernel caches and then resolves. Invalidation is
   * inherently asynchronous (fuse.md: never before a reply).
   */
  onInvalidate(listener: (what: Invalidation) => Promise<void>): void;
  /**
   * Registers a listener for when someone wants a lock that may be held here. It resolves once this
   * file system has been notified of all earlier closes.
   */
  onLockWanted(listener: (node: NodeReference) => Promise<void>): void;
  close(): Promise<void>;
}

/** Captures the current extents of up to 1 MiB of a file. */
export type FreezeBytes = (
  node: NodeReference,
  offset: number,
  length: number,
) => Promise<FrozenBytes>;

/** The captured extents and the file's size at that time. Plain data, usable by another process. */
export interface FrozenBytes {
  readonly size: number;
  readonly extents: readonly Extent[];
}

/**
 * Reads captured bytes from a file offset; fewer at the end of file. Fails once their chunks are
 * deleted.
 */
export type ReadFrozen = (
  frozen: FrozenBytes,
  offset: number,
  length: number,
) => Promise<readonly Uint8Array[]>;

/** Kernel caches to drop. */
export type Invalidation =
  | { readonly what: 'inode'; readonly node: NodeReference }
  | { readonly what: 'entry'; readonly parent: NodeReference; readonly name: string }
  /** Another host has removed these. Their space is freed sooner if the kernel forgets them now. */
  | { readonly what: 'orphans'; readonly nodes: readonly NodeReference[] }
  /** Everything the kernel knows of one volume. */
  | { readonly what: 'volume'; readonly volume: VolumeNumber }
  /**
   * A write delegation in the volume ends when the listener resolves. The listener may still write
   * until then, and must not reject.
   */
  | { readonly what: 'delegation-ends'; readonly volume: VolumeNumber }
  /**
   * A recall has stopped waiting for the 'hold' listener. Others may change the volume once this
   * listener resolves. If it rejects, the recall is repeated.
   */
  | { readonly what: 'overdue'; readonly volume: VolumeNumber; readonly freeze: FreezeBytes }
  /** All open handles in the volume become stale as soon as the listener returns. */
  | {
      readonly what: 'handles';
      readonly volume: VolumeNumber;
      readonly why: WhyStale;
    };

/**
 * Why handles are stale: the volume was rolled back, the session with its shard has ended, or
 * another host has taken the volume (access 'single').
 */
export type WhyStale = 'rollback' | 'session-ended' | 'taken';
