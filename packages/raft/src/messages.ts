/** The messages that replicas of a group send each other. */
import type { LogIndex, LogPlace, ReplicaId, Term } from './numbers.ts';
import type { Entry, SnapshotMeta } from './storage.ts';

interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  /** The sender's term; of `preVote` and a granted `preVoteReply`: the term that is asked about. */
  readonly term: Term;
}

/** Would you vote for me in `term`? Changes nothing at the receiver (thesis section 9.6). */
export interface PreVote extends Envelope {
  readonly kind: 'preVote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

export interface PreVoteReply extends Envelope {
  readonly kind: 'preVoteReply';
  readonly granted: boolean;
}

/** RequestVote. */
export interface Vote extends Envelope {
  readonly kind: 'vote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** The present leader asked for this election, so its lease does not stand against it. */
  readonly transfer: boolean;
}

export interface VoteReply extends Envelope {
  readonly kind: 'voteReply';
  readonly granted: boolean;
}

/** AppendEntries; `entries` may be empty. */
export interface Append extends Envelope {
  readonly kind: 'append';
  /** Index and term just before `entries`. */
  readonly prevIndex: LogIndex;
  readonly prevTerm: Term;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
}

/** Answer to `append` and `installSnapshot`. */
export interface AppendReply extends Envelope {
  readonly kind: 'appendReply';
  /** Accepted: all up to here equals the leader's log and is durable. Rejected: the `prevIndex` asked. */
  readonly index: LogIndex;
  readonly rejected: boolean;
  /** When rejected: the highest place (index, its term) where the logs could agree. */
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
}

/** Leader's heartbeat; no entries, so that it never queues behind them. */
export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  /** Never above what the receiver is known to hold. */
  readonly commit: LogIndex;
  /** Counts the rounds of one leadership; carried back, so that reads and the lease know when. */
  readonly round: number;
  /** The first entry that some member still needs. The driver sets and reads it, since the driver cuts the log. */
  readonly keepFrom?: LogIndex;
  /** The last entry that the receiver has confirmed to this leader, if any. Its term is 0 when the leader has compacted it. */
  readonly confirmed?: LogPlace;
  /** The first index of the sender's log, when it asks what is committed at the receiver: see only-voter.ts. */
  readonly asksFrom?: LogIndex;
  /** Nobody waits for the answer, so it goes with the receiver's next beat: see idle.ts. */
  readonly isIdle?: boolean;
}

/** The last entry that a replica knows to be committed. */
export interface CommittedPlace extends LogPlace {
  /** The membership there has several voters, and is not joint. */
  readonly isByMany: boolean;
}

export interface HeartbeatReply extends Envelope {
  readonly kind: 'heartbeatReply';
  readonly round: number;
  /** The follower's log is whole, its state is lost: it wants the leader's. */
  readonly needsState: boolean;
  /** The follower lacks what it had confirmed: the leader is to find out anew what it has. */
  readonly hasLostTail?: boolean;
  /** Answers `asksFrom`. The sender does not follow yet, and `term` is its own. */
  readonly committed?: CommittedPlace;
}

/**
 * The follower needs a snapshot: its log ends before the leader's begins, or it has lost its state. The driver streams the bytes out of band and steps the receiver with
 * this message when all have arrived. It may send a newer snapshot and then puts that one's meta here.
 */
export interface InstallSnapshot extends Envelope {
  readonly kind: 'installSnapshot';
  readonly snapshot: SnapshotMeta;
}

/** Leadership transfer: campaign at once. */
export interface TimeoutNow extends Envelope {
  readonly kind: 'timeoutNow';
}

/** Plain data: any codec that keeps numbers, booleans, strings and bytes will do. */
export type Message =
  | PreVote
  | PreVoteReply
  | Vote
  | VoteReply
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | InstallSnapshot
  | TimeoutNow;

/** A message's name. */
export type MessageKind = Message['kind'];

/** Omit that keeps a union a union. */
type WithoutEnvelope<M> = M extends Message ? Omit<M, 'from' | 'term'> : never;
/** A message before its sender and term are filled in. */
export type Outgoing = WithoutEnvelope<Message>;
