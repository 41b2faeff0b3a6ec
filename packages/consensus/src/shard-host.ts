/** The interface between consensus and the state machines that it replicates. */
import type { PeerNumber, ShardId } from '@holdfast/protocol';
import type { GroupStatus, LogIndex, Term } from '@holdfast/raft';

/** A committed entry with something in it. */
export interface AppliedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly data: Uint8Array;
}

/**
 * What a shard's log is applied to on one replica. Called by the driver alone, one call at a time, in
 * the order of the log; the same entries give the same state and results on every replica.
 */
export interface StateMachine {
  /**
   * Index of the last entry that is part of the state; after a crash, of the state that was durable
   * or at least whole: what comes after is applied again from the log.
   */
  readonly applied: LogIndex;
  /**
   * Applies on the spot; result i belongs to entry i. It may not throw: a refusal is a result. Entries
   * without data (a new leader's, membership) are left out, so indices may skip.
   *
   * It stops before an entry that this build does not know, and returns fewer results. Refusing that entry would make the replica
   * diverge from those that know it. See ShardHost.halted.
   */
  apply(entries: readonly AppliedEntry[]): readonly unknown[];
  /**
   * Validates the bytes of an entry before the leader appends them. Returns undefined if every replica knows that entry, and
   * else the result for its proposer. Absent: all entries are valid.
   */
  refusalOf?(data: Uint8Array): unknown;
  /** Resolves when the machine can take more; rejects when its disk failed (fatal). */
  settled(): Promise<void>;
  /** Makes all applied so far durable; answers the index up to which the log is no longer needed. */
  flushed?(): Promise<LogIndex>;
  /**
   * Looks whether the state on disk is what was written. Resolves when that is known; damage is told by
   * `ShardHost.loseState`. Until then this replica does not lead. Absent: it always is.
   */
  verify?(): Promise<void>;
  /** The state is invalid: `applied` is 0 and reads throw until `install` has put another in its place. */
  forget?(): void;
  /** The whole state as of this call, in pieces; entries applied while it is read are not in it. */
  wholeState(): AsyncIterable<Uint8Array>;
  /**
   * Puts the state as of `meta.index` in the place of this one, all or nothing, also across a
   * crash; durable when it resolves. Throws CORRUPT when the pieces are not what was sent.
   */
  install(
    meta: { readonly index: LogIndex; readonly term: Term },
    stream: AsyncIterable<Uint8Array>,
  ): Promise<void>;
}

/** Who leads a shard has changed, as far as this peer knows. */
export interface LeaderChange {
  readonly shard: ShardId;
  /** 0: nobody known. */
  readonly leader: PeerNumber | 0;
  readonly isLeader: boolean;
  readonly term: Term;
}

/** Members of a shard. */
export interface ShardMembers {
  readonly voters: readonly PeerNumber[];
  readonly learners: readonly PeerNumber[];
}

/** What a call may be given. */
export interface ShardCallOptions {
  readonly signal?: AbortSignal;
  /** Of a proposal: it needs space for good, and is refused before those are that make some. */
  readonly takesSpace?: boolean;
  /** Of a read: it waits for the next regular heartbeat, half a second at most, and so costs no messages of its own. */
  readonly canWait?: boolean;
}

/** The Raft groups of this process. */
export interface ShardHost {
  /**
   * Replicates `data` (not empty; it belongs to the host from then on) and answers with the result of
   * applying it here. Throws
   * - NOT_LEADER (detail.leader, 0 when unknown): it was not and never will be applied;
   * - OVERLOADED, ENOSPC: likewise not applied;
   * - UNKNOWN_OUTCOME: leadership was lost with the entry in flight;
   * - NO_QUORUM: not committed within the bounded wait; it may still be. Commands that carry a request
   *   number can be proposed again in both cases.
   */
  propose(shard: ShardId, data: Uint8Array, o?: ShardCallOptions): Promise<unknown>;
  /**
   * Resolves when the state here shows everything that was acknowledged by anyone before the call.
   * Throws NOT_LEADER, OVERLOADED, NO_QUORUM.
   */
  readBarrier(shard: ShardId, o?: ShardCallOptions): Promise<void>;
  /** 0 when unknown or when this peer holds no replica. */
  leaderOf(shard: ShardId): PeerNumber | 0;
  isLeader(shard: ShardId): boolean;
  /** Undefined when this peer holds no replica. */
  status(shard: ShardId): GroupStatus | undefined;
  /** Shards opened here. */
  shards(): readonly ShardId[];
  /**
   * Takes part in a shard. Of a shard that the log knows, `members` is ignored; a new one begins with
   * these voters (the same everywhere) or, 'join', waits until its leader takes it in. A state that lacks
   * what the log does not have any more is replaced by another member's. Throws CORRUPT when there is no
   * other member, and when the state is ahead of the log.
   */
  openShard(
    shard: ShardId,
    machine: StateMachine,
    members: readonly PeerNumber[] | 'join',
  ): Promise<void>;
  /**
   * The state of a shard here is damaged. It is forgotten; leadership goes to another member at once, whose
   * state takes its place. The log is kept.
   */
  loseState(shard: ShardId): void;
  /** Shards whose state here is invalid, until another member's has come. */
  stateless(): readonly ShardId[];
  /**
   * Shards whose replica here has met an entry that this build does not know. Until the process ends, such a replica applies
   * nothing, takes no state and does not lead. It votes and keeps the log.
   */
  halted(): readonly ShardId[];
  /**
   * Members of a shard that have much to catch up on, as far as this peer knows. A leader names the followers that get the
   * whole state or have not kept up for 5 s. Any member names itself while it gets the whole state, or while it has over
   * 1,000 entries or 8 MiB left to apply.
   */
  behind(shard: ShardId): readonly PeerNumber[];
  /** Whether this peer could serve a shard at once: its state is checked, and it is not behind. */
  mayLead(shard: ShardId): boolean;
  /** Stops taking part, keeps the log. Calls in flight end with SHUTTING_DOWN. */
  closeShard(shard: ShardId): Promise<void>;
  /**
   * On the leader: new voters are first taken in as learners and waited for, and a majority of all new
   * voters must answer. Resolves when the change is committed.
   * Throws NOT_LEADER, BAD_REQUEST, NO_QUORUM (it may still happen).
   */
  changeMembers(shard: ShardId, members: ShardMembers, o?: ShardCallOptions): Promise<void>;
  /** On the leader: hands leadership to a voter. Throws NOT_LEADER, BAD_REQUEST, NO_QUORUM. */
  transfer(shard: ShardId, to: PeerNumber): Promise<void>;
  /** Listens for changes of leadership; the answer ends it. */
  onLeader(listener: (change: LeaderChange) => void): () => void;
  /** Calls the listener when a shard's state or leader has changed here: very often, so it only sets a mark. The answer ends it. */
  onChange(listener: (shard: ShardId) => void): () => void;
}
