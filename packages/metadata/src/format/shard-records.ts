/** Records of a whole shard: sessions, locks, and what waits to be cleaned up. See records.ts. */
import {
  type ChunkLoan,
  type CommandResult,
  decode,
  encode,
  LIMITS,
  type LockFamily,
  type PeerNumber,
  type SessionId,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LOAN_FIELD } from './loan-field.ts';
import { recordType } from './record-type.ts';

/** Counters of the shard. */
export interface CountersRecord {
  /** Next session's ordinal, >= 1; never used again. */
  readonly nextOrdinal: number;
  /** Sessions that have ended. */
  readonly endedSessions: number;
  /** Next place in the list of freed chunks, >= 1. */
  readonly nextFreed: number;
  /** Next number for a tree of a rollback, above those of volumes; never used again. */
  readonly nextTree: number;
  /**
   * The GC watermark, in seconds: unknown chunks made before it are refused. It never decreases.
   */
  readonly gcWatermark: number;
  /** The incarnation of the cluster that the shard has entered; 0 if it was never recovered. */
  readonly incarnation: number;
  /** The feature level in force, and the one that is prepared. They differ only while it is being raised. */
  readonly level: number;
  readonly nextLevel: number;
}

/** The first number of a tree that is no volume. */
export const FIRST_TREE = LIMITS.volumesMax + 1;

/** {@link CountersRecord} in bytes. */
export const COUNTERS = recordType<CountersRecord>('counters', {
  nextOrdinal: { short: 'o', absent: 1 },
  endedSessions: { short: 'e', absent: 0 },
  nextFreed: { short: 'f', absent: 1 },
  nextTree: { short: 't', absent: FIRST_TREE },
  gcWatermark: { short: 'b', absent: 0 },
  incarnation: { short: 'i', absent: 0 },
  level: { short: 'l', absent: 1 },
  nextLevel: { short: 'n', absent: 1 },
});

/** The open sessions. */
export interface LiveSessionsRecord {
  /** Ordinals, ascending. */
  readonly ordinals: readonly number[];
}

/** {@link LiveSessionsRecord} in bytes. */
export const LIVE_SESSIONS = recordType<LiveSessionsRecord>('live-sessions', {
  ordinals: { short: 'l', absent: [] },
});

/** A session; an ended one stays for a while, so that its late commands cannot revive it. */
export interface SessionRecord {
  /** The session's number in this shard; 0 once it has ended. */
  readonly ordinal: number;
  /**
   * Ordinal of the client's first session, since which it may have had files open; 0 if forgotten.
   */
  readonly origin: number;
  readonly host: string;
  /** The boot id of the host's kernel; '' if none was given. */
  readonly boot: string;
  /** The certificate that opened it: see 'open-session'. */
  readonly owner: string;
  /** The client has received the answers to all lower sequence numbers. */
  readonly answeredBelow: number;
  /** Sequences at or above it whose answers are kept, in the order of their commands. */
  readonly kept: readonly number[];
  /** The latest of its processes that has sent a command: see Command.process. */
  readonly process: number;
  /**
   * The peers whose intent logs may have changes that the shard lacks, and the epoch of those logs
   * (0: none).
   */
  readonly intentPeers: readonly PeerNumber[];
  readonly intentEpoch: number;
  readonly ended: boolean;
  /** Its process has ended while its host is still up, and no successor has reported yet. */
  readonly isAway: boolean;
  /** Its host is being upgraded, so its process and its host's peer will be away together. */
  readonly isUpgrading: boolean;
}

/** {@link SessionRecord} in bytes. */
export const SESSION = recordType<SessionRecord>('session', {
  ordinal: { short: 'o', absent: 0 },
  origin: { short: 'f', absent: 0 },
  host: { short: 'h', absent: '' },
  boot: { short: 'b', absent: '' },
  owner: { short: 'c', absent: '' },
  answeredBelow: { short: 'a', absent: 0 },
  kept: { short: 'k', absent: [] },
  process: { short: 'r', absent: 0 },
  intentPeers: { short: 'p', absent: [] },
  intentEpoch: { short: 't', absent: 0 },
  ended: { short: 'e', absent: false },
  isAway: { short: 'w', absent: false },
  isUpgrading: { short: 'u', absent: false },
});

/** An answer that is stored for retries. */
export interface AnswerRecord {
  readonly result: CommandResult;
}

/** {@link AnswerRecord} in bytes. */
export const ANSWER = recordType<AnswerRecord>('answer', {
  result: {
    short: 'r',
    pack: encode,
    unpack: (stored: Uint8Array) => decode<CommandResult>(stored),
  },
});

/** An open session's id by its ordinal, or an ended session's id in the ring of those remembered. */
export interface SessionIdRecord {
  readonly session: SessionId;
}

/** {@link SessionIdRecord} in bytes. */
export const SESSION_ID = recordType<SessionIdRecord>('session-id', { session: { short: 's' } });

/** A lock that a session holds. It is stale once the session has ended. */
export interface HeldLock {
  /** The session's ordinal. */
  readonly holder: number;
  readonly owner: string;
  readonly pid: number;
  readonly type: 'read' | 'write';
  /** Half-open. */
  readonly start: number;
  readonly end: number;
}

/** Locks on one inode, by family. */
export type LocksRecord = Readonly<Record<LockFamily, readonly HeldLock[]>>;

/** The locks of all families. */
export function allLocks({ posix, flock, open }: LocksRecord): readonly HeldLock[] {
  return [...posix, ...flock, ...open];
}

type StoredLock = [number, string, number, 0 | 1, number, number];

const packLocks = (locks: readonly HeldLock[]): StoredLock[] =>
  locks.map((lock) => [
    lock.holder,
    lock.owner,
    lock.pid,
    lock.type === 'write' ? 1 : 0,
    lock.start,
    lock.end,
  ]);

const unpackLocks = (stored: StoredLock[]): HeldLock[] =>
  stored.map(([holder, owner, pid, isWrite, start, end]) => ({
    holder,
    owner,
    pid,
    type: isWrite === 1 ? 'write' : 'read',
    start,
    end,
  }));

/** {@link LocksRecord} in bytes; a lock is [holder, owner, pid, 1 when write, start, end]. */
export const LOCKS = recordType<LocksRecord>('locks', {
  posix: { short: 'p', absent: [], pack: packLocks, unpack: unpackLocks },
  flock: { short: 'f', absent: [], pack: packLocks, unpack: unpackLocks },
  open: { short: 'o', absent: [], pack: packLocks, unpack: unpackLocks },
});

/** An inode without names. */
export interface OrphanRecord {
  /** Ordinals of the sessions that may still have it open. */
  readonly holders: readonly number[];
}

/** {@link OrphanRecord} in bytes. */
export const ORPHAN = recordType<OrphanRecord>('orphan', { holders: { short: 'h', absent: [] } });

/** A mark whose key carries all the information. */
export interface MarkRecord {
  /** Time of the command that made it. */
  readonly timeNs: bigint;
}

/** {@link MarkRecord} in bytes. */
export const MARK = recordType<MarkRecord>('mark', { timeNs: { short: 't' } });

/** The tombstone of a destroyed volume. */
export interface DeadVolumeRecord {
  /** Nothing of it is left but this record. */
  readonly empty: boolean;
  /** Of a remote base: its chunks are to be returned. Since feature level 4. */
  readonly loan?: ChunkLoan | undefined;
}

/** {@link DeadVolumeRecord} in bytes. */
export const DEAD_VOLUME = recordType<DeadVolumeRecord>('dead-volume', {
  empty: { short: 'e', absent: false },
  loan: LOAN_FIELD,
});

/** The holders of a chunk that has had more than one. Since feature level 4. */
export interface SharedChunkRecord {
  /** Trees that have a record of it. */
  readonly trees: number;
  /** Clones in other shards that it is lent for. */
  readonly loans: number;
}

/** {@link SharedChunkRecord} in bytes. */
export const SHARED_CHUNK = recordType<SharedChunkRecord>('shared-chunk', {
  trees: { short: 't', absent: 0 },
  loans: { short: 'l', absent: 0 },
});

/** A chunk that is kept for a clone in another shard. Since feature level 4. */
export interface LentChunkRecord {
  /** Whole length in bytes. */
  readonly length: number;
  /** Present if this shard has only borrowed it. */
  readonly loan?: ChunkLoan | undefined;
}

/** {@link LentChunkRecord} in bytes. */
export const LENT_CHUNK = recordType<LentChunkRecord>('lent-chunk', {
  length: { short: 'l' },
  loan: LOAN_FIELD,
});

/** A tree that a rollback has closed. */
export interface FormerTree {
  readonly tree: VolumeNumber;
  /** Its last generation, which is pinned by the snapshot that preserves its final state. */
  readonly last: number;
}

/** A client that has acknowledged the last rollback. */
export interface Acknowledgement {
  /** Its origin, or, where that is not known, its session's ordinal. */
  readonly client: number;
  /** The session and sequence number of the acknowledgement. Earlier commands are refused. */
  readonly ordinal: number;
  readonly sequence: number;
}

/**
 * The trees of a volume that was rolled back. Generation numbers continue from tree to tree, so
 * each belongs to exactly one tree.
 */
export interface TreesRecord {
  /** The one that the volume shows. For a destroyed volume whose trees are still bases of others, a number with a tombstone. */
  readonly present: VolumeNumber;
  /** Those that snapshots still need, by the generations they had. */
  readonly former: readonly FormerTree[];
  /**
   * Clients with a lower origin predate the last rollback, and are refused until they acknowledge
   * it.
   */
  readonly fenced: number;
  readonly acknowledged: readonly Acknowledgement[];
  /** The generation that the last rollback ended, also when its tree is forgotten; 0: not noted. */
  readonly rolledBackIn: number;
}

/** {@link TreesRecord} in bytes. */
export const TREES = recordType<TreesRecord>('trees', {
  present: { short: 'p' },
  former: {
    short: 'f',
    absent: [],
    pack: (former) => former.map(({ tree, last }) => [tree, last]),
    unpack: (stored: [VolumeNumber, number][]) => stored.map(([tree, last]) => ({ tree, last })),
  },
  fenced: { short: 'n', absent: 0 },
  acknowledged: {
    short: 'a',
    absent: [],
    pack: (all) => all.map(({ client, ordinal, sequence }) => [client, ordinal, sequence]),
    unpack: (stored: [number, number, number][]) =>
      stored.map(([client, ordinal, sequence]) => ({ client, ordinal, sequence })),
  },
  rolledBackIn: { short: 'r', absent: 0 },
});

/** A closed tree whose tables, and heads that no snapshot shows, are not deleted yet. */
export interface ClosedTreeRecord {
  /** Time of the command that made the mark. */
  readonly timeNs: bigint;
  /** How far the scan of its heads has come; empty if it has not started. */
  readonly after: Uint8Array;
}

/** {@link ClosedTreeRecord} in bytes. */
export const CLOSED_TREE = recordType<ClosedTreeRecord>('closed-tree', {
  timeNs: { short: 't' },
  after: { short: 'a' },
});

/** Where the records of a remote base come from, and which of them are here. */
export interface RemoteBaseRecord {
  readonly shard: ShardId;
  readonly volume: VolumeNumber;
  readonly generation: number;
  /** The clone that holds the snapshot there. */
  readonly holder: VolumeNumber;
  /** The snapshot has no inode or content with this number or a higher one. */
  readonly nextInode: number;
  /** All records with lower keys (without the volume) are here; others may be. */
  readonly copied: Uint8Array;
  /** All records have been copied. */
  readonly isWhole: boolean;
  /** The other shard has lent all its chunks, and no longer keeps the snapshot. Since feature level 4. */
  readonly isLent: boolean;
}

const NOTHING = new Uint8Array();

/** {@link RemoteBaseRecord} in bytes. */
export const REMOTE_BASE = recordType<RemoteBaseRecord>('remoteBase', {
  shard: { short: 's' },
  volume: { short: 'o' },
  generation: { short: 'g' },
  holder: { short: 'h' },
  nextInode: { short: 'i' },
  copied: { short: 'c', absent: NOTHING },
  isWhole: { short: 'w', absent: false },
  isLent: { short: 'l', absent: false },
});
