/**
 * Records of a volume: their fields, short keys and meaning. All are versioned MessagePack maps; a
 * field that is not stored has the value given as `absent`. Keys: keys.ts.
 */
import type {
  ChunkId,
  ChunkLoan,
  FileKind,
  InodeNumber,
  NoCacheSubtree,
  VolumeNumber,
} from '@holdfast/protocol';
import { type ContentCut, packCuts, unpackCuts } from '../content/cut-record.ts';
import { PieceList } from '../content/piece-list.ts';
import type { DelegatedDirectories } from '../delegation/delegation-record.ts';
import { LOAN_FIELD } from './loan-field.ts';
import { recordType } from './record-type.ts';
import { FOR_MANY_HOSTS, USE_FIELDS, type VolumeUse } from './use-record.ts';

/** A record of which snapshots see older versions: history.ts. */
export interface HeadRecord {
  /** The volume's generation when this version was made; >= 1. */
  readonly birth: number;
}

/** A volume's quota, usage, delegations and generations. */
export interface ShardVolumeRecord extends VolumeUse {
  readonly name: string;
  /** The current generation, >= 1. Each snapshot increments it; new versions are born in it. */
  readonly generation: number;
  /**
   * The newest generation that a snapshot pins, below `generation`; 0: none. PinsRecord lists all.
   */
  readonly newestPin: number;
  /** Next number for an inode or a content. */
  readonly nextInode: number;
  /** Bytes that extents of all inodes cover. */
  readonly usedBytes: number;
  /** Inodes, the root and orphans included. */
  readonly usedInodes: number;
  /** The part of the usage that orphans account for. Snapshots do not include it. */
  readonly orphanBytes: number;
  readonly orphanInodes: number;
  /** 0: no limit. */
  readonly quotaBytes: number;
  readonly quotaInodes: number;
  /** The registry revisions of the last 'set-quota' and of the last 'set-access'. */
  readonly quotaRevision: number;
  readonly accessRevision: number;
  /**
   * Ordinals of the sessions with a delegation of the volume. Entries of ended sessions are stale.
   */
  readonly holders: readonly number[];
  /** True if the only holder has a write delegation, and so may have changes to write back. */
  readonly isExclusive: boolean;
  /** The subtree delegations. Empty during a write delegation of the whole volume. */
  readonly delegatedDirectories: readonly DelegatedDirectories[];
  /**
   * The no-cache subtrees (no-cache/subtrees.ts). Empty during a write delegation of the whole
   * volume.
   */
  readonly noCache: readonly NoCacheSubtree[];
  /**
   * Counts the cuts whose regions were deleted during a write or subtree delegation. A holder must
   * not combine an inode read after such a deletion with a region read before it: the truncated
   * data would reappear. A change of the base counts too, since the holder finds chunks there.
   */
  readonly finishedCuts: number;
  /** The tree and generation from which it inherits what it has not written; 0 if there is none. */
  readonly baseVolume: VolumeNumber;
  readonly baseGeneration: number;
  /** 0 unless it began with a base. Below feature level 4, the length of its chain of bases. */
  readonly depth: number;
  /**
   * While it is being flattened: the first key, as text and without the volume, that has not been copied from its base. Without a
   * base, the first whose whiteout has not been deleted. Else ''. Since feature level 4.
   */
  readonly flattenedTo: string;
  /** The number of its clones that are copying its records. Since feature level 4. */
  readonly flattening: number;
  /** The number of clones of its snapshots, including trees made by rollbacks. */
  readonly cloneCount: number;
  /** For a tree made by a rollback: the number of its volume. 0 for a volume's first tree. */
  readonly home: VolumeNumber;
  /** A rollback has put another tree in its place: only its snapshots show it. */
  readonly isClosed: boolean;
  /**
   * The tree is a copy of a snapshot in another shard, and the base of a clone: remote-bases.ts.
   */
  readonly isRemoteBase: boolean;
  /** Only a receive may change the volume: seal.ts. Since feature level 3. */
  readonly isStandby: boolean;
  /** The last outage for which 'snapshot-before-outage' was applied; 0: none. Since feature level 4. */
  readonly lastOutage: number;
  /** The volume is in the trash and cannot be accessed. */
  readonly isTrashed: boolean;
  /**
   * The registry revision of its last move into or out of the trash, or one above that of a refused
   * removal; 0 if there was none.
   */
  readonly trashRevision: number;
}

/** The initial fields of a volume that is neither a clone nor a tree made by a rollback. */
export const NEW_VOLUME = {
  generation: 1,
  newestPin: 0,
  orphanBytes: 0,
  orphanInodes: 0,
  quotaRevision: 0,
  accessRevision: 0,
  holders: [],
  isExclusive: false,
  delegatedDirectories: [],
  noCache: [],
  finishedCuts: 0,
  baseVolume: 0 as VolumeNumber,
  baseGeneration: 0,
  depth: 0,
  flattenedTo: '',
  flattening: 0,
  cloneCount: 0,
  home: 0 as VolumeNumber,
  isClosed: false,
  isRemoteBase: false,
  isTrashed: false,
  trashRevision: 0,
  isStandby: false,
  lastOutage: 0,
  ...FOR_MANY_HOSTS,
  displaced: [],
} as const;

/** {@link ShardVolumeRecord} in bytes. */
export const VOLUME = recordType<ShardVolumeRecord>('volume', {
  name: { short: 'n' },
  generation: { short: 'g' },
  newestPin: { short: 'np', absent: 0 },
  nextInode: { short: 'i' },
  usedBytes: { short: 'ub', absent: 0 },
  usedInodes: { short: 'ui', absent: 0 },
  orphanBytes: { short: 'ob', absent: 0 },
  orphanInodes: { short: 'oi', absent: 0 },
  quotaBytes: { short: 'qb', absent: 0 },
  quotaInodes: { short: 'qi', absent: 0 },
  holders: { short: 'h', absent: [] },
  isExclusive: { short: 'ex', absent: false },
  delegatedDirectories: { short: 'hd', absent: [] },
  noCache: { short: 'uc', absent: [] },
  finishedCuts: { short: 'fc', absent: 0 },
  baseVolume: { short: 'bv', absent: 0 as VolumeNumber },
  baseGeneration: { short: 'bg', absent: 0 },
  depth: { short: 'dp', absent: 0 },
  cloneCount: { short: 'cc', absent: 0 },
  home: { short: 'hm', absent: 0 as VolumeNumber },
  isClosed: { short: 'cl', absent: false },
  isRemoteBase: { short: 'sh', absent: false },
  ...USE_FIELDS,
  isTrashed: { short: 'tr', absent: false },
  trashRevision: { short: 'tt', absent: 0 },
  quotaRevision: { short: 'qt', absent: 0 },
  accessRevision: { short: 'ac', absent: 0 },
  isStandby: { short: 'sb', absent: false },
  lastOutage: { short: 'lo', absent: 0 },
  flattenedTo: { short: 'ft', absent: '' },
  flattening: { short: 'fg', absent: 0 },
});

const KINDS: readonly FileKind[] = [
  'file',
  'directory',
  'symlink',
  'fifo',
  'socket',
  'char',
  'block',
];

/** An inode of any kind. */
export interface InodeRecord extends HeadRecord {
  readonly kind: FileKind;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly nlink: number;
  readonly size: number;
  readonly atimeNs: bigint;
  readonly mtimeNs: bigint;
  readonly ctimeNs: bigint;
  readonly birthNs: bigint;
  readonly rdev: number;
  /**
   * Bits of ACL_BIT: which ACLs it has among its extended attributes. An attribute with an ACL's
   * name is ignored unless its bit is set.
   */
  readonly acls: number;
  /** Whether there are extended attributes, ACLs among them. */
  readonly hasXattrs: boolean;
  /** File: it has or had the name of a shared memory file (isSharedMemoryName). */
  readonly isSharedMemory: boolean;
  /** Symbolic link: its target as latin1. */
  readonly target: string;
  /**
   * The directory that has all its names; the root is its own parent. 0 for a file that has, or
   * had, names in several directories. Such a file is in no subtree delegation and no no-cache
   * directory until it has one name left and is renamed.
   */
  readonly parent: InodeNumber;
  /** Directory: the number of its entries. */
  readonly children: number;
  /** Directory: the cookie of the next entry. Cookies are never reused, so listings can resume. */
  readonly nextCookie: number;
  /** File: grows by one with each change of its content. */
  readonly contentVersion: number;
  /** File: how many of these changes only relocated its bytes, invisibly to its users. */
  readonly moves: number;
  /**
   * File: the number under which its regions are stored. It is the inode's number at first, and a
   * new one whenever all content is dropped at once. That makes the drop cheap: the old regions are
   * deleted later, in small steps.
   */
  readonly content: number;
  /** File: no region at or above this index is alive. */
  readonly regionEnd: number;
  /** File: bytes of all extents of `content`, regions dead by a cut but not yet deleted included. */
  readonly allocatedBytes: number;
  /** File: the inline ones among them. */
  readonly inlineBytes: number;
  /** File: epoch given to regions that are written now; grows with each cut. */
  readonly epoch: number;
  /** File: cuts of which dead regions are still to be deleted. */
  readonly cuts: readonly ContentCut[];
  /**
   * The generation in which it lost its last name; later snapshots do not show it. 0 while it has a
   * name, and also for a file that has never had one (O_TMPFILE). That file may still get a name,
   * so its versions are kept like those of any file.
   */
  readonly unlinked: number;
}

/** {@link InodeRecord} in bytes. */
export const INODE = recordType<InodeRecord>('inode', {
  birth: { short: 'b' },
  kind: {
    short: 'k',
    absent: 'file',
    pack: (kind) => KINDS.indexOf(kind),
    unpack: (stored: number) => KINDS[stored] ?? 'file',
  },
  mode: { short: 'm' },
  uid: { short: 'u', absent: 0 },
  gid: { short: 'g', absent: 0 },
  nlink: { short: 'n', absent: 1 },
  size: { short: 's', absent: 0 },
  atimeNs: { short: 'at' },
  mtimeNs: { short: 'mt' },
  ctimeNs: { short: 'ct' },
  birthNs: { short: 'bt' },
  rdev: { short: 'r', absent: 0 },
  acls: { short: 'ac', absent: 0 },
  hasXattrs: { short: 'x', absent: false },
  isSharedMemory: { short: 'sm', absent: false },
  target: { short: 't', absent: '' },
  parent: { short: 'p', absent: 0 as InodeNumber },
  children: { short: 'c', absent: 0 },
  nextCookie: { short: 'nc', absent: 1 },
  contentVersion: { short: 'cv', absent: 0 },
  moves: { short: 'mv', absent: 0 },
  content: { short: 'ci', absent: 0 },
  regionEnd: { short: 're', absent: 0 },
  allocatedBytes: { short: 'a', absent: 0 },
  inlineBytes: { short: 'ib', absent: 0 },
  epoch: { short: 'e', absent: 0 },
  cuts: {
    short: 'cu',
    absent: [],
    pack: packCuts,
    unpack: unpackCuts,
  },
  unlinked: { short: 'ul', absent: 0 },
});

/** A name in a directory. */
export interface DentryRecord extends HeadRecord {
  readonly ino: InodeNumber;
  /** Its place in the listing. */
  readonly cookie: number;
}

/** {@link DentryRecord} in bytes. */
export const DENTRY = recordType<DentryRecord>('dentry', {
  birth: { short: 'b' },
  ino: { short: 'i' },
  cookie: { short: 'c' },
});

/** A place in a directory's listing. */
export interface ListingRecord extends HeadRecord {
  /** latin1. */
  readonly name: string;
  readonly ino: InodeNumber;
}

/** {@link ListingRecord} in bytes. */
export const LISTING = recordType<ListingRecord>('listing', {
  birth: { short: 'b' },
  name: { short: 'n' },
  ino: { short: 'i' },
});

/** All extended attributes of an inode, in the order in which they were made. */
export interface XattrsRecord extends HeadRecord {
  readonly entries: readonly (readonly [name: string, value: Uint8Array])[];
}

/** {@link XattrsRecord} in bytes. */
export const XATTRS = recordType<XattrsRecord>('xattrs', {
  birth: { short: 'b' },
  entries: { short: 'x' },
});

/** Extents of one region: REGION_BYTES of a file's content. */
export interface RegionRecord extends HeadRecord {
  /** The inode that owns the content; 0 if its number equals the content number. */
  readonly owner: InodeNumber;
  /**
   * The inode's epoch when the region was last written. A cut of a later epoch that covers it makes
   * it dead.
   */
  readonly epoch: number;
  /** The inode's content version when it was last changed. */
  readonly modified: number;
  /** Number of the next blob. */
  readonly nextBlob: number;
  /** Ascending, none overlaps, none is empty; what no piece covers is a hole. */
  readonly pieces: PieceList;
}

/** {@link RegionRecord} in bytes. */
export const REGION = recordType<RegionRecord>('region', {
  birth: { short: 'b' },
  owner: { short: 'o', absent: 0 as InodeNumber },
  epoch: { short: 'e', absent: 0 },
  modified: { short: 'm', absent: 0 },
  nextBlob: { short: 'nb', absent: 0 },
  pieces: {
    short: 'x',
    absent: PieceList.EMPTY,
    pack: ({ bytes }) => bytes,
    unpack: (bytes: Uint8Array) => PieceList.fromBytes(bytes),
  },
});

/**
 * Inline bytes. Pieces of one region refer to them, and they are deleted with the last such piece.
 */
export interface BlobRecord extends HeadRecord {
  readonly bytes: Uint8Array;
}

/** {@link BlobRecord} in bytes. */
export const BLOB = recordType<BlobRecord>('blob', {
  birth: { short: 'b' },
  bytes: { short: 'd' },
});

/** Liveness of a chunk. */
export interface ChunkRecord {
  /** Whole length in bytes. */
  readonly length: number;
  /** Bytes of all pieces that refer to it, in heads and in history; a byte shown twice counts twice. */
  readonly liveBytes: number;
  /** Its place in the list of freed chunks; 0: alive. A freed chunk never becomes live again. */
  readonly freed: number;
  /** The base from which flattening took it over. Absent for a chunk that was written to the tree. Since feature level 4. */
  readonly from?: VolumeNumber | undefined;
  /** Present if it belongs to another shard. Since feature level 4. */
  readonly loan?: ChunkLoan | undefined;
}

/** {@link ChunkRecord} in bytes. */
export const CHUNK = recordType<ChunkRecord>('chunk', {
  length: { short: 'l' },
  liveBytes: { short: 'n', absent: 0 },
  freed: { short: 'f', absent: 0 },
  from: { short: 'b' },
  loan: LOAN_FIELD,
});

/** In a remote base: a chunk that its records refer to. Another shard counts and frees it. */
export interface BorrowedRecord {
  /** Whole length in bytes. */
  readonly length: number;
}

/** {@link BorrowedRecord} in bytes. */
export const BORROWED = recordType<BorrowedRecord>('borrowed', { length: { short: 'l' } });

/** An older version of a head record, seen by the generations of [birth, death). */
export interface HistoryRecord {
  readonly birth: number;
  readonly death: number;
  /** The record as it was. */
  readonly record: Uint8Array;
}

/** {@link HistoryRecord} in bytes. */
export const HISTORY = recordType<HistoryRecord>('history', {
  birth: { short: 'b' },
  death: { short: 'd' },
  record: { short: 'r' },
});

/** All versions of one head record that are in history. */
export interface VersionsRecord {
  /** [birth, death), ascending, none overlaps. */
  readonly lives: readonly (readonly [birth: number, death: number])[];
}

/** {@link VersionsRecord} in bytes. */
export const VERSIONS = recordType<VersionsRecord>('versions', {
  lives: { short: 'l', absent: [] },
});

/** A version in history, in the table ordered by death. */
export interface DeathRecord {
  readonly birth: number;
}

/** {@link DeathRecord} in bytes. */
export const DEATH = recordType<DeathRecord>('death', { birth: { short: 'b' } });

/** A content that was dropped as a whole and waits to be deleted. */
export interface DeadContentRecord {
  /** Time of the command that dropped it. */
  readonly timeNs: bigint;
  /** The generation in which it was dropped. */
  readonly generation: number;
  /** What had been cut off before that. */
  readonly cuts: readonly ContentCut[];
}

/** {@link DeadContentRecord} in bytes; without the later fields it is a mark, as it was before snapshots. */
export const DEAD_CONTENT = recordType<DeadContentRecord>('dead-content', {
  timeNs: { short: 't' },
  generation: { short: 'g', absent: 1 },
  cuts: { short: 'cu', absent: [], pack: packCuts, unpack: unpackCuts },
});

/** Generations of a volume that are pinned. */
export interface PinsRecord {
  /** Ascending, each below the volume's generation. */
  readonly generations: readonly number[];
}

/** {@link PinsRecord} in bytes. */
export const PINS = recordType<PinsRecord>('pins', { generations: { short: 'g', absent: [] } });

/** A snapshot; its key holds the generation that it pins. */
export interface SnapshotRecord {
  readonly name: string;
  /** Time of the command that made it. */
  readonly timeNs: bigint;
  /** What the volume used then, without orphans. */
  readonly usedBytes: number;
  readonly usedInodes: number;
  /** The next inode or content number at that time. Anything numbered from here on is newer. */
  readonly nextInode: number;
  /** The existing clones of it, in this shard or another, and the trees that are based on it. */
  readonly clones: readonly VolumeNumber[];
  /** The user has removed it. It has no name, and is deleted with its last clone. */
  readonly removed: boolean;
  /** The origin of a snapshot that was received; '' for others. */
  readonly origin: string;
  /** See Snapshot.isKept. */
  readonly isKept?: boolean;
}

/** {@link SnapshotRecord} in bytes. */
export const SNAPSHOT = recordType<SnapshotRecord>('snapshot', {
  name: { short: 'n' },
  timeNs: { short: 't' },
  usedBytes: { short: 'ub', absent: 0 },
  usedInodes: { short: 'ui', absent: 0 },
  nextInode: { short: 'i' },
  clones: { short: 'c', absent: [] },
  removed: { short: 'r', absent: false },
  origin: { short: 'o', absent: '' },
  isKept: { short: 'k', absent: false },
});

/**
 * The tombstone of a head record that a clone inherited and then deleted. It stays even if the key
 * is written again.
 */
export type WhiteoutRecord = HeadRecord;

/** {@link WhiteoutRecord} in bytes. */
export const WHITEOUT = recordType<WhiteoutRecord>('whiteout', { birth: { short: 'b' } });

/** Which generation a snapshot of a name pins. */
export interface SnapshotNameRecord {
  readonly generation: number;
}

/** {@link SnapshotNameRecord} in bytes. */
export const SNAPSHOT_NAME = recordType<SnapshotNameRecord>('snapshot-name', {
  generation: { short: 'g' },
});

/** A generation that was unpinned and whose versions are not cleaned up yet. */
export interface UnpinnedRecord {
  /** Time of the command that unpinned it. */
  readonly timeNs: bigint;
  /**
   * How far the garbage scan has come in the table ordered by death; empty if it has not started.
   */
  readonly after: Uint8Array;
}

/** {@link UnpinnedRecord} in bytes. */
export const UNPINNED = recordType<UnpinnedRecord>('unpinned', {
  timeNs: { short: 't' },
  after: { short: 'a' },
});

/** A chunk that awaits garbage collection. */
export interface FreedChunkRecord {
  readonly chunk: ChunkId;
  readonly volume: number;
  readonly length: number;
  /** Time of the command that freed it. */
  readonly timeNs: bigint;
  /** Present if it is to be returned to another shard, and not deleted. Since feature level 4. */
  readonly loan?: ChunkLoan | undefined;
}

/** {@link FreedChunkRecord} in bytes. */
export const FREED_CHUNK = recordType<FreedChunkRecord>('freed-chunk', {
  chunk: { short: 'c' },
  volume: { short: 'o' },
  length: { short: 'l' },
  timeNs: { short: 't' },
  loan: LOAN_FIELD,
});
