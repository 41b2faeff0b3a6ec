/** Options and limits of a group. */
import { assert } from './assert.ts';
import type { Membership } from './membership.ts';
import type { LogIndex, LogPlace, ReplicaId, Term } from './numbers.ts';
import type { HardState, LogStorage } from './storage.ts';

/** Bounds of one group's memory and messages. */
export interface GroupLimits {
  /** Bytes of entries in one append (or one entry). */
  readonly messageBytesMax: number;
  /** Appends on the way to one follower. */
  readonly inflightMessagesMax: number;
  /** Bytes of entries on the way to one follower. */
  readonly inflightBytesMax: number;
  /** Bytes of one entry's data; larger proposals are refused. */
  readonly entryBytesMax: number;
  /** Bytes proposed here and not committed; then proposals are refused as `overloaded`. */
  readonly uncommittedBytesMax: number;
  /** Bytes of committed entries handed out and not reported as applied. */
  readonly applyingBytesMax: number;
  /** Reads accepted and not answered; then reads are refused as `overloaded`. */
  readonly readsMax: number;
}

/** Sized for metadata: entries of some KiB, followers a millisecond away, a hundred groups a process. */
export const DEFAULT_LIMITS: GroupLimits = {
  messageBytesMax: 1024 * 1024,
  inflightMessagesMax: 128,
  inflightBytesMax: 8 * 1024 * 1024,
  entryBytesMax: 8 * 1024 * 1024,
  uncommittedBytesMax: 32 * 1024 * 1024,
  applyingBytesMax: 4 * 1024 * 1024,
  readsMax: 16_384,
};

/** The most that a replica can have promised before it lost its log, by what the other members have. */
export interface Forgotten {
  /** It may have voted in this term and in earlier ones. */
  readonly term: Term;
  /** It may have confirmed entries up to here. */
  readonly end: LogPlace;
}

/** How a {@link RaftGroup} starts, new or after a crash. Pre-vote and check-quorum are always on. */
export interface GroupOptions {
  readonly id: ReplicaId;
  readonly storage: LogStorage;
  /**
   * In force at `storage.firstIndex() - 1`, or at any later index up to `applied`. Newer ones are read from the
   * log. `EMPTY_MEMBERSHIP`: wait to be told by a leader.
   */
  readonly membership: Membership;
  /** As last persisted; undefined: never ran before. */
  readonly hardState?: HardState | undefined;
  /** What the state machine has applied, durably or from its snapshot; 0: nothing. */
  readonly applied: LogIndex;
  /**
   * The last write was dropped as torn, so it may have been confirmed. If a leader says so, the replica fetches it again.
   * Without this, a confirmed entry that is missing is a RaftBug: the disk may be an old copy. Default false.
   */
  readonly mayHaveLostTail?: boolean | undefined;
  /**
   * The replica begins with an empty log under a number that has had one. It helps to elect only a log that reaches `end`, and
   * is not elected before its own does. Pass it at each start.
   */
  readonly forgotten?: Forgotten | undefined;
  /** Ticks without a leader after which an election may start (up to twice that); default 10. */
  readonly electionTicks?: number | undefined;
  /** Ticks between heartbeats; default 1. */
  readonly heartbeatTicks?: number | undefined;
  /** Whether the group may send fewer messages while it has nothing to do: see idle.ts. Default: never. */
  readonly mayIdle?: (() => boolean) | undefined;
  /** Ticks that the driver has counted so far; default 0. Groups with the same count send their heartbeats in the same tick. */
  readonly firstTick?: number | undefined;
  /** Uniform in [0, 1). The group has no random source of its own. */
  readonly random: () => number;
  /**
   * While true, this replica waits twice as long before it campaigns, so that others come first. It votes as ever, and
   * is elected when no other can be. Default: never.
   */
  readonly isReluctant?: (() => boolean) | undefined;
  readonly limits?: Partial<GroupLimits> | undefined;
  /**
   * Answer reads from the leader's lease where it holds. It needs clocks that run at the same speed
   * within {@link leaseTicksOf}'s margin, and a driver that delivers every tick that is due before it asks.
   */
  readonly leaseReads: boolean;
}

/** {@link GroupOptions} with every default in its place. */
export interface GroupSettings {
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Ticks between the heartbeats of an idle group: two fit into the shortest election timeout. */
  readonly idleTicks: number;
  readonly leaseTicks: number;
  readonly leaseReads: boolean;
  readonly limits: GroupLimits;
}

/**
 * How long a leader trusts a heartbeat round, counted from when it was sent. Followers keep quiet for
 * `electionTicks` from when it arrived; one tick is lost to each side's phase, and a tenth of the time is left to
 * clocks that run apart (10 ticks: 7 against more than 9). 0: too short for a lease at all.
 */
export function leaseTicksOf(electionTicks: number): number {
  return Math.max(0, electionTicks - 2 - Math.ceil(electionTicks / 10));
}

/** Fills in defaults and checks that the options make sense together. */
export function settingsOf(options: GroupOptions): GroupSettings {
  const { electionTicks = 10, heartbeatTicks = 1 } = options;
  const limits = { ...DEFAULT_LIMITS, ...options.limits };
  assert(Number.isSafeInteger(options.id) && options.id > 0, 'a replica id is a positive integer');
  assert(heartbeatTicks >= 1 && electionTicks > heartbeatTicks, 'ticks: 1 <= heartbeat < election');
  for (const [name, value] of Object.entries(limits)) {
    assert(Number.isSafeInteger(value) && value > 0, `limit ${name} must be positive`, { value });
  }
  const leaseTicks = leaseTicksOf(electionTicks);
  const idleTicks = Math.max(heartbeatTicks, Math.floor(electionTicks / 2));
  const { leaseReads } = options;
  return { electionTicks, heartbeatTicks, idleTicks, leaseTicks, leaseReads, limits };
}
