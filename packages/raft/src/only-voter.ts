/**
 * A group's only voter elects itself, so no vote has checked its log, and an old copy of its disk does the same. Such a leader
 * makes up for that: it asks each member what is committed there, and sends no entries and no state until it has that too.
 * The question is a heartbeat. A member that knows of other voters answers it, and keeps its term and its leader.
 */
import { isJoint, isOnlyVoter } from './membership.ts';
import { refuseMessage } from './message-form.ts';
import type { CommittedPlace, Heartbeat, HeartbeatReply } from './messages.ts';
import type { Replica } from './replica.ts';

/** For a heartbeat of our term or a later one. False when it needs no such answer, and is handled as usual. */
export function answerOnlyVoter(replica: Replica, { from, round, asksFrom }: Heartbeat): boolean {
  const { log, memberships } = replica;
  if (asksFrom === undefined || log.commit === 0) return false;
  const membership = memberships.at(log.commit);
  if (isOnlyVoter(membership, from)) return false;
  // The sender could not compare, and would pass. If it is right, our leader has no quorum and is soon gone.
  if (log.commit < asksFrom - 1 && replica.isBoundToLeader) return true;
  const isByMany = membership.voters.length > 1 && !isJoint(membership);
  const committed = { index: log.commit, term: log.termOf(log.commit), isByMany };
  replica.send({ kind: 'heartbeatReply', to: from, round, needsState: false, committed });
  return true;
}

/**
 * Takes the answer. It is no sign of a follower, so it counts for no read and no lease. A true leader has all that was
 * committed in its term or before (paper section 5.4), so it may come at any time. Throws as LostTail.miss does.
 */
export function compareCommitted(
  replica: Replica,
  message: HeartbeatReply,
  { index, term, isByMany }: CommittedPlace,
): void {
  const { log, lostTail } = replica;
  const progress = replica.progress.get(message.from);
  if (replica.role !== 'leader' || message.term > replica.term) return;
  if (!replica.isOnlyVoter && progress?.isAsked !== true) return;
  if (log.term(index) === 'compacted' || log.has(index, term)) {
    progress?.pass();
    return;
  }
  const why = `entry ${index} is committed there and missing here`;
  // Another only voter may be the old copy itself. And a change of voters that is half done cannot go on without us.
  if (isByMany) lostTail.miss(message, replica.now, why);
  refuseMessage(message, why);
}
