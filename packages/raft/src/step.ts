/** Handles a received message: first its term, then its content. */
import {
  continueTransfer,
  handlePreVote,
  handlePreVoteReply,
  handleTimeoutNow,
  handleVote,
  handleVoteReply,
  handOverWithoutState,
  resign,
} from './election.ts';
import { checkFit, faultOfSender } from './message-fit.ts';
import { refuseMessage } from './message-form.ts';
import type { Heartbeat, Message } from './messages.ts';
import { answerOnlyVoter, compareCommitted } from './only-voter.ts';
import type { Replica } from './replica.ts';
import {
  advanceCommit,
  handleAppend,
  handleAppendReply,
  handleHeartbeat,
  handleHeartbeatReply,
  handleInstallSnapshot,
  isRemovedForGood,
  leaveCommittedJoint,
} from './replication.ts';

/** See `RaftGroup.step`. */
export function stepMessage(replica: Replica, message: Message): void {
  checkFit(replica, message);
  if (message.kind === 'heartbeatReply' && message.committed) {
    compareCommitted(replica, message, message.committed);
    return;
  }
  if (message.term < replica.term) {
    answerStale(replica, message);
    return;
  }
  if (message.kind === 'heartbeat') {
    if (answerOnlyVoter(replica, message)) return;
    checkConfirmed(replica, message);
  }
  // Neither our vote nor our term for anyone while a leader may count on us (thesis section 4.2.3).
  const isElection = message.kind === 'preVote' || message.kind === 'vote';
  const isWanted = message.kind === 'vote' && message.transfer;
  if (isElection && !isWanted && replica.isBoundToLeader) return;
  const isBallot = message.kind === 'preVoteReply' || message.kind === 'voteReply';
  if ((isElection || isBallot) && replica.lostTail.isInDoubt(replica.now)) return;
  if (message.term > replica.term) followTerm(replica, message);
  dispatch(replica, message);
}

/** Throws when the sender is a second leader, or counts on a confirmation that this replica does not remember. */
function checkConfirmed(replica: Replica, message: Heartbeat): void {
  const fault = faultOfSender(replica, message);
  if (fault === undefined) replica.lostTail.check(message, replica.now);
  else if (mayLeadByOldCopy(replica, message)) replica.lostTail.miss(message, replica.now, fault);
  else refuseMessage(message, fault);
}

/**
 * Whether the heartbeat of a second leader suggests that this replica runs from an old copy of its disk. Such a copy elects
 * itself if it was the only voter then. A follower is not suspected: it may just have heard the wrong leader first.
 */
function mayLeadByOldCopy({ role, progress }: Replica, { confirmed }: Heartbeat): boolean {
  // A leader with learners needs the proof of a confirmation. If stopped, it would restart in a later term, and those that are behind would follow it.
  return role === 'leader' && (confirmed !== undefined || progress.size === 0);
}

/** Someone is behind us; if it asks for something it should learn the term. */
function answerStale(replica: Replica, message: Message): void {
  const to = message.from;
  switch (message.kind) {
    case 'preVote':
      replica.send({ kind: 'preVoteReply', to, granted: false });
      return;
    case 'vote':
      replica.send({ kind: 'voteReply', to, granted: false });
      return;
    case 'append':
    case 'heartbeat':
    case 'installSnapshot':
      if (replica.isOnlyVoter) askStaleLeader(replica, message);
      else replica.send({ kind: 'heartbeatReply', to, round: 0, needsState: false });
      return;
    default:
  }
}

/** The term of an old copy would depose a true leader. One that is really stale has no quorum, and steps down by itself. */
function askStaleLeader(replica: Replica, { kind, from: to }: Message): void {
  const { role, reads, log } = replica;
  if (role !== 'leader' || kind !== 'heartbeat') return;
  replica.send({ kind: 'heartbeat', to, commit: 0, round: reads.round, asksFrom: log.firstIndex });
}

/** Someone is ahead of us. */
function followTerm(replica: Replica, message: Message): void {
  switch (message.kind) {
    case 'preVote':
      return;
    case 'preVoteReply':
      if (!message.granted) replica.becomeFollower(message.term, 0);
      return;
    case 'append':
    case 'heartbeat':
    case 'installSnapshot':
      replica.becomeFollower(message.term, message.from);
      return;
    default:
      replica.becomeFollower(message.term, 0);
  }
}

function dispatch(replica: Replica, message: Message): void {
  switch (message.kind) {
    case 'preVote':
      handlePreVote(replica, message);
      break;
    case 'preVoteReply':
      handlePreVoteReply(replica, message);
      break;
    case 'vote':
      handleVote(replica, message);
      break;
    case 'voteReply':
      handleVoteReply(replica, message);
      break;
    case 'append':
      handleAppend(replica, message);
      break;
    case 'appendReply':
      if (handleAppendReply(replica, message)) afterCommit(replica);
      continueTransfer(replica);
      handOverWithoutState(replica);
      break;
    case 'heartbeat':
      handleHeartbeat(replica, message);
      break;
    case 'heartbeatReply':
      handleHeartbeatReply(replica, message);
      handOverWithoutState(replica);
      break;
    case 'installSnapshot':
      handleInstallSnapshot(replica, message);
      break;
    case 'timeoutNow':
      handleTimeoutNow(replica, message);
      break;
    default:
      message satisfies never;
  }
}

/** The leader's commit index moved: what follows for the membership. */
export function afterCommit(replica: Replica): void {
  while (leaveCommittedJoint(replica) && advanceCommit(replica));
  if (isRemovedForGood(replica)) resign(replica);
}
