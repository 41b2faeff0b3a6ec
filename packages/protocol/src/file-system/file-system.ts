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

/** Who asks. */
export interface RequestContext {
  /** The owner of what is made; 2^32 - 1, both, when nothing is. The kernel has judged by them already. */
  readonly uid: number;
  readonly gid: number;
  readonly pid: number;
  /**
   * Makes a change exactly-once: the same id after a restart of the mount daemon gets the first
   * answer again. The kernel's `unique` without the resend bit; unique in the life of the mount, and
   * to be followed by {@link FileSystem.answered}. 0: the request will never be repeated.
   */
  readonly requestId: number;
  /** An earlier mount daemon may have carried it out. For changes that do not go by {@link requestId}. */
  readonly isResent?: boolean | undefined;
  /** See OwnerOperation.asOwner. */
  readonly asOwner?: number | undefined;
  /** For a listing: the caller can do without the attributes of held entries. See {@link ListedEntry.isHeld}. */
  readonly leavesHolds?: boolean | undefined;
  /** Aborted when the kernel interrupts the request: the call then throws EINTR, unless it took effect already. */
  readonly signal?: AbortSignal;
  /**
   * Resolves when the caller looks no more at the bytes that a read gave it: their memory may then get other bytes. Without
   * it they never change.
   */
  readonly doneReading?: Promise<void> | undefined;
}

/** Some entries of a directory. */
export interface ListedPage {
  readonly entries: readonly ListedEntry[];
  readonly end: boolean;
  /** When more follow, in a directory that can change: names that are made from now on get this cookie, or a higher one. */
  readonly nextCookie?: number;
}

/**
 * Attributes of a node and how long the kernel may cache name and attributes without asking (milliseconds; 0: not at all).
 * Beside attributes that say `isUncached`, that time is only for the name.
 */
export interface NodeAnswer {
  readonly node: NodeReference;
  readonly attributes: Attributes;
  readonly validMs: number;
}

/** A directory entry with attributes, for READDIRPLUS. Names are latin1 text, one character a byte. */
export interface ListedEntry extends NodeAnswer {
  readonly name: string;
  /** Opaque, > 0; a later call goes on after it. */
  readonly cookie: number;
  /** Only with {@link RequestContext.leavesHolds}: use its node and kind, and nothing else. A lookup tells the rest. */
  readonly isHeld?: true | undefined;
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
  /** As the umask leaves it. */
  readonly mode: number;
  /** Before the umask: what counts where the parent has a default ACL. Default: `mode`. */
  readonly unmaskedMode?: number;
  /** Set-group-id is left out unless the file gets this group. */
  readonly setGroupOf?: number;
  readonly rdev: number;
  readonly target: string;
  readonly exclusive: boolean;
  /**
   * O_TMPFILE: a regular file that is in no directory, and whose name is given as ''. It lives as a removed file does, until
   * {@link FileSystem.link} gives it a name. It has to be opened next, by a request with an id.
   */
  readonly unnamed?: boolean;
}

/** How {@link FileSystem.setXattr} sets. */
export interface XattrOptions {
  /** setxattr(2): either, XATTR_CREATE, XATTR_REPLACE. */
  readonly mode: 'set' | 'create' | 'replace';
  /** Of an access ACL: clears set-group-id. */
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
   * Nobody but this file system changes the file until it is released, or made void: the kernel may answer reads from
   * its own pages, for as long as the attributes may be cached. Only said of what is opened for reading.
   */
  readonly isAlone: boolean;
}

/** The inodes that the kernel has in memory. It refers to some without opening them: for a bind mount, O_PATH or a FIFO. */
export interface KernelInodes {
  /** Whether it has an inode now, in use or merely cached. If so, {@link FileSystem.forgotten} is called when it drops it. */
  readonly has: (node: NodeReference) => boolean;
  /** Asks it to drop those of the inodes that are merely cached. Absent before Linux 6.18. */
  readonly prune?: (nodes: readonly NodeReference[]) => void;
}

export interface FileSystem {
  /**
   * What a name stands for. ENOENT when there is no such name; `validMs` in its detail, if it is there, says for how many
   * milliseconds that may be cached, as {@link NodeAnswer.validMs} does.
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
  /** The directory that holds a directory; its own for a root of the namespace. */
  parentOf(node: NodeReference, context: RequestContext): Promise<NodeReference>;
  readLink(node: NodeReference, context: RequestContext): Promise<string>;
  /** Any kind. `exclusive` false: an existing regular file is the answer. mkdir in the list of volumes makes a volume. */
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
  ): Promise<void>;
  /**
   * Counts an open; an unlinked file stays readable until as many releases. ESTALE when the inode is gone.
   * `truncate`: O_TRUNC, which takes set-id bits away with `killPrivileges`.
   */
  open(
    node: NodeReference,
    options: { write: boolean; truncate: boolean; killPrivileges?: boolean },
    context: RequestContext,
  ): Promise<Opened>;
  /** After a restart of the daemon: counts an open that the kernel still holds, without asking the cluster. */
  reopen(node: NodeReference, options: { write: boolean } & Opened): void;
  /** Counts an open directory, without asking: when it is removed it stays, empty, until as many releases. */
  openDirectory(node: NodeReference): void;
  release(node: NodeReference, options: { write: boolean }): Promise<void>;
  /**
   * The kernel has dropped a node that {@link lookup}, {@link create} and {@link link} told it of: so many
   * of their answers are void. Until then, or for some seconds, the node can be opened even if it has
   * lost its name since; not so for requests without an id.
   */
  forgotten(node: NodeReference, times: number): void;
  /** From now on a removed file also stays for as long as this kernel refers to it. To be called once, before the first request. */
  keepReferenced(kernel: KernelInodes): void;
  /** Up to `length` bytes (<= LIMITS.ioBytesMax) from `offset`; fewer only at the end of file; in pieces, one behind the other, that may be shared: do not change them. */
  read(
    node: NodeReference,
    offset: number,
    length: number,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]>;
  /**
   * All bytes or an error; `append` writes at the end of file, atomically across hosts. Resolves with the
   * offset at which the bytes are. The buffer may be reused then, unless `mayKeep` says that it never changes. Takes the file's capabilities
   * (`security.capability`) away, which the kernel leaves to us here, and here alone.
   */
  write(
    node: NodeReference,
    offset: number,
    bytes: Uint8Array,
    options: { append: boolean; killPrivileges: boolean; mayKeep?: boolean },
    context: RequestContext,
  ): Promise<number>;
  /**
   * Writes what was stored through a mapping (mmap(2)): all pieces or an error. As on a local disk the file
   * does not grow by it, whatever became of its size meanwhile, and set-id bits and capabilities stay.
   * With `hold`, from {@link holdOf}: EAGAIN, and nothing is written, unless that same hold still lasts and takes the change.
   */
  writeBack(
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    context: RequestContext,
    hold?: number,
  ): Promise<void>;
  /** close(2) of one descriptor: reports a failed write-behind. */
  flush(node: NodeReference, context: RequestContext): Promise<void>;
  /** P1. */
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
  /** A program has read the file: its access time moves as with `relatime`, on other hosts later. */
  accessed(node: NodeReference): void;
  /** lseek(2) with SEEK_DATA or SEEK_HOLE, by blocks of 4 KiB. Throws ENXIO at the end of the file, or if no data follows. */
  seek(
    node: NodeReference,
    offset: number,
    whence: 'data' | 'hole',
    context: RequestContext,
  ): Promise<number>;
  /** Where a range of a file has data, many stretches at a time. Reserved room is a hole, as for `seek`. */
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
  /** The lock that stands in the way, if any. */
  testLock(
    node: NodeReference,
    lock: LockRequest,
    context: RequestContext,
  ): Promise<LockRequest | undefined>;
  /** `wait`: until granted, or EINTR by the signal; else EAGAIN. Nobody waits for a shared memory file that another host uses. */
  setLock(
    node: NodeReference,
    lock: LockRequest,
    options: { wait: boolean },
    context: RequestContext,
  ): Promise<LockAnswer>;
  releaseLocks(node: NodeReference, family: LockFamily, owner: string): Promise<void>;
  space(node: NodeReference, context: RequestContext): Promise<SpaceAnswer>;
  /**
   * The answer of a request has left, or nobody waits for it any more: what would be needed to answer
   * it again is forgotten. Without effect for requests that changed nothing.
   */
  answered(requestId: number): void;
  /**
   * After a restart of the daemon: all requests that the kernel sends again have come, and are those
   * of which `isUnderWay` is true. What is kept for others, answered just before the daemon died, is
   * forgotten.
   */
  resumed(isUnderWay: (requestId: number) => boolean): void;
  /**
   * Whether what is read of an inode now may be cached until {@link onInvalidate} tells otherwise; of a
   * snapshot always.
   */
  isCached(node: NodeReference): boolean;
  readonly readFrozen: ReadFrozen;
  /**
   * The number of this host's exclusive hold on an inode, if it has one. While that stays the same, no other host changes it.
   * `mustLast`: only one whose end is still to be announced by {@link onInvalidate}. Ask again when the inode has got or lost a name.
   */
  holdOf(node: NodeReference, mustLast?: boolean): number | undefined;
  /** What the kernel may cache must be dropped: the mount invalidates and then resolves. Asynchronous by nature (fuse.md: never before a reply). */
  onInvalidate(listener: (what: Invalidation) => Promise<void>): void;
  /**
   * Someone wants a lock that may be held here: the listener resolves when this file system has been told
   * of all files that were closed before.
   */
  onLockWanted(listener: (node: NodeReference) => Promise<void>): void;
  close(): Promise<void>;
}

/** Notes where up to 1 MiB of a file lies now. */
export type FreezeBytes = (
  node: NodeReference,
  offset: number,
  length: number,
) => Promise<FrozenBytes>;

/** Where these bytes lay, and the size of the file then. Plain data: another process can use it. */
export interface FrozenBytes {
  readonly size: number;
  readonly extents: readonly Extent[];
}

/** Reads some of them, from an offset of the file; fewer at its end. Fails once their chunks are deleted. */
export type ReadFrozen = (
  frozen: FrozenBytes,
  offset: number,
  length: number,
) => Promise<readonly Uint8Array[]>;

/** Kernel caches to drop. */
export type Invalidation =
  | { readonly what: 'inode'; readonly node: NodeReference }
  | { readonly what: 'entry'; readonly parent: NodeReference; readonly name: string }
  /** Another host has removed them. Their room is free sooner if the kernel forgets them now. */
  | { readonly what: 'orphans'; readonly nodes: readonly NodeReference[] }
  /** Everything the kernel knows of one volume. */
  | { readonly what: 'volume'; readonly volume: VolumeNumber }
  /** A hold in the volume ends when the listener resolves. It may still write until then, and must not reject. */
  | { readonly what: 'hold'; readonly volume: VolumeNumber }
  /** A recall waits no longer for that: others may change the volume when the listener resolves. If it rejects, the recall comes again. */
  | { readonly what: 'overdue'; readonly volume: VolumeNumber; readonly freeze: FreezeBytes }
  /**
   * What was opened before in the volume is void, at once, when the listener returns.
   */
  | {
      readonly what: 'handles';
      readonly volume: VolumeNumber;
      readonly why: WhyVoid;
    };

/** The volume was rolled back, the session with its shard has ended, or another host has taken it (access 'single'). */
export type WhyVoid = 'rollback' | 'session-ended' | 'taken';
