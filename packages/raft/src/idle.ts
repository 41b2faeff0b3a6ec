/**
 * A group without new entries is idle: it sends fewer heartbeats, and they are not answered at once. Each replica sends its
 * heartbeats and answers on the same beat, so all groups of two hosts share one frame a beat in each direction.
 *
 * To Raft that is only a network that delays and repeats answers. Followers still elect when the heartbeats stop.
 */
import type { Progress } from './progress.ts';
import type { Replica } from './replica.ts';

/** Rounds after which a follower that has not answered counts as gone, and keeps nobody awake. */
const SILENT_ROUNDS = 5;

/** Whether this replica leads, has appended nothing for an election timeout, and waits for nobody who answers. */
export function isIdleLeader(replica: Replica): boolean {
  const { role, log, reads, transfer, now, appendedAt, settings, progress } = replica;
  if (role !== 'leader' || now - appendedAt < settings.electionTicks) return false;
  if (log.commit < log.lastIndex || transfer || reads.isPressing) return false;
  const isGone = ({ roundsUnanswered }: Progress) => roundsUnanswered > SILENT_ROUNDS;
  return replica.mayIdle() && progress.values().every((one) => hasAll(replica, one) || isGone(one));
}

/** Whether the leader has nothing to send to this follower. */
export function hasAll({ log }: Replica, { match, hasState, isAsked }: Progress): boolean {
  return match === log.lastIndex && hasState && !isAsked;
}

/** Whether idle heartbeats and their answers are sent in this tick. */
export function isOnBeat({ now, settings }: Replica): boolean {
  return now % settings.idleTicks === 0;
}

/**
 * Whether an idle leader waits before it checks its quorum. Answers come up to two beats after their round began, so it
 * allows for that. It steps down no later after a cut than a busy one, whose check can also take two election timeouts.
 */
export function putsOffQuorumCheck(replica: Replica): boolean {
  const { reads, now, settings } = replica;
  if (!isOnBeat(replica)) return true;
  return !replica.hasHeardQuorum && reads.confirmedAge(now) < 2 * settings.electionTicks;
}

/**
 * Sends the answer that waits for the beat. It is repeated while the leader lives: a heartbeat that comes just after the beat
 * would else leave the leader without a sign for two.
 */
export function sendHeldReply(replica: Replica): void {
  if (replica.heldReply && replica.isBoundToLeader) replica.send(replica.heldReply);
}

/** See `RaftGroup.ticksUntilDue`. */
export function ticksUntilDue(replica: Replica): number {
  const { role, now, settings, electionElapsed } = replica;
  const untilBeat = settings.idleTicks - (now % settings.idleTicks);
  if (role === 'leader') return isIdleLeader(replica) ? untilBeat : 1;
  if (!replica.mayIdle() || replica.isFlushingVote) return 1;
  const untilTimeout = replica.patience - electionElapsed;
  // One that may not campaign stays beyond its timeout.
  if (untilTimeout <= 0) return replica.mayCampaign ? 1 : untilBeat;
  return Math.min(untilBeat, untilTimeout);
}
