/**
 * Refuses a message that cannot be true, given what its receiver knows for certain. That guards against accidents, not
 * against liars: a message that could be true is accepted.
 */
import type { RaftLog } from './log.ts';
import { checkMessage, refuseMessage } from './message-form.ts';
import type { Append, Heartbeat, InstallSnapshot, Message, TimeoutNow } from './messages.ts';
import type { LogIndex, Term } from './numbers.ts';
import type { Replica } from './replica.ts';

/** Throws BAD_REQUEST when no correct peer sends this message to this replica. Changes nothing. */
export function checkFit(replica: Replica, message: Message): void {
  checkMessage(message, replica.id);
  // What was true in an earlier term may be false by now, and only gets our term for an answer.
  if (message.term < replica.term) return;
  const fault = faultOf(replica, message);
  if (fault !== undefined) refuseMessage(message, fault);
}

const UNASKED = 'it answers what was never asked';

function faultOf(replica: Replica, message: Message): string | undefined {
  const isAhead = message.term > replica.term;
  const isLeader = replica.role === 'leader';
  switch (message.kind) {
    case 'preVote':
    case 'preVoteReply':
    case 'vote':
      return undefined;
    case 'voteReply':
      return isAhead && message.granted ? UNASKED : undefined;
    case 'appendReply':
      return isAhead || (isLeader && message.index > replica.log.lastIndex) ? UNASKED : undefined;
    case 'heartbeatReply': {
      // Round 0 only tells the term.
      const roundMax = isAhead ? 0 : replica.reads.round;
      return (isAhead || isLeader) && message.round > roundMax ? UNASKED : undefined;
    }
    case 'heartbeat':
      // Its sender, and what it counts on, are looked at in step.ts: our own disk may be what is wrong.
      return message.confirmed ? undefined : faultOfLeader(replica, message);
    default:
      return faultOfSender(replica, message) ?? faultOfLeader(replica, message);
  }
}

/** For a message that only a leader sends: whether its term has another one. */
export function faultOfSender({ term, leader }: Replica, message: Message): string | undefined {
  const isSecond = message.term === term && leader !== 0 && leader !== message.from;
  return isSecond ? `replica ${leader} leads that term` : undefined;
}

function faultOfLeader(
  { log, term }: Replica,
  message: Append | Heartbeat | InstallSnapshot | TimeoutNow,
): string | undefined {
  if (message.kind === 'timeoutNow')
    return message.term > term ? 'nothing was confirmed in that term' : undefined;
  if (message.kind === 'heartbeat')
    return message.commit > log.lastIndex ? 'it commits more than was confirmed' : undefined;
  // A leader has all that is committed (paper section 5.4), and all up to an entry of its own (5.3).
  const shared = log.lastTerm === message.term ? log.lastIndex : log.commit;
  return namesOtherLog(message, log, shared)
    ? `it contradicts the log up to index ${shared}`
    : undefined;
}

function namesOtherLog(message: Append | InstallSnapshot, log: RaftLog, shared: LogIndex): boolean {
  const differs = (index: LogIndex, term: Term): boolean => {
    if (index > shared) return term < log.termOf(shared);
    const own = log.term(index);
    return own !== 'compacted' && own !== term;
  };
  if (message.kind === 'installSnapshot')
    return differs(message.snapshot.index, message.snapshot.term);
  return (
    differs(message.prevIndex, message.prevTerm) ||
    message.entries.some(({ index, term }) => index <= shared && differs(index, term))
  );
}
