/** Refuses a message that is wrong in itself, whoever gets it. */
import { HoldfastError } from '@holdfast/protocol';
import { decodeMembership, EMPTY_MEMBERSHIP, isWellFormed, sameMembership } from './membership.ts';
import type { Append, Heartbeat, Message } from './messages.ts';
import type { LogIndex, ReplicaId, Term } from './numbers.ts';

/** No group counts so far. A term that is taken over must leave space to count on: it never goes back. */
const NUMBER_MAX = 1e15;

/** Throws BAD_REQUEST. Only before the message has touched any state, so that a peer's fault does not become ours. */
export function refuseMessage(message: Message, why: string): never {
  throw new HoldfastError('BAD_REQUEST', `raft message ${message.kind}: ${why}`, {
    detail: { from: message.from, to: message.to, term: message.term },
  });
}

/** Throws BAD_REQUEST when no correct peer sends such a message. */
export function checkMessage(message: Message, receiver: ReplicaId): void {
  const fault = faultOfEnvelope(message, receiver) ?? faultOfBody(message);
  if (fault !== undefined) refuseMessage(message, fault);
}

function faultOfEnvelope({ from, to, term }: Message, receiver: ReplicaId): string | undefined {
  if (to !== receiver) return `for replica ${to}, not ${receiver}`;
  if (!isCount(from) || from === 0 || from === receiver) return 'its sender is wrong';
  return isCount(term) && term > 0 ? undefined : `there is no term ${term}`;
}

function faultOfBody(message: Message): string | undefined {
  switch (message.kind) {
    case 'preVote':
    case 'vote':
      return isPlace(message.lastIndex, message.lastTerm, message.term - 1)
        ? undefined
        : 'no log of a candidate ends so';
    case 'append':
      return faultOfAppend(message);
    case 'heartbeat':
      return faultOfHeartbeat(message);
    case 'heartbeatReply': {
      const { committed, term } = message;
      const isRight = committed === undefined || isPlace(committed.index, committed.term, term);
      return isRight ? undefined : 'no log has what it calls committed';
    }
    case 'installSnapshot': {
      const { index, term, membership } = message.snapshot;
      // The first members are in no entry: who joined later knows none before the first change.
      const hasMembers = isWellFormed(membership) || sameMembership(membership, EMPTY_MEMBERSHIP);
      const isRight = index > 0 && isPlace(index, term, message.term) && hasMembers;
      return isRight ? undefined : 'its snapshot is wrong';
    }
    default:
      return undefined;
  }
}

function faultOfAppend(message: Append): string | undefined {
  let { prevIndex: index, prevTerm: term } = message;
  if (!isPlace(index, term, message.term)) return 'no log has the entry that it follows';
  if (!isCount(message.commit)) return 'no log reaches its commit index';
  for (const entry of message.entries) {
    index += 1;
    if (entry.index !== index) return 'its entries have a gap';
    if (entry.term < term || !isPlace(index, entry.term, message.term))
      return 'its terms do not ascend';
    if (entry.kind === 'membership' && !isMembership(entry.data)) return 'its membership is wrong';
    term = entry.term;
  }
  return undefined;
}

function faultOfHeartbeat({ commit, confirmed, term }: Heartbeat): string | undefined {
  if (confirmed === undefined) return undefined;
  if (!isCount(confirmed.index) || confirmed.term > term) return 'no log has what it counts on';
  return commit > confirmed.index ? 'it commits more than was confirmed' : undefined;
}

function isMembership(data: Uint8Array): boolean {
  try {
    return isWellFormed(decodeMembership(data));
  } catch {
    return false;
  }
}

/** Whether a log without terms above `termMax` can end so. Only the empty log ends in term 0. */
function isPlace(index: LogIndex, term: Term, termMax: Term): boolean {
  return isCount(index) && isCount(term) && term <= termMax && (index === 0) === (term === 0);
}

function isCount(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= NUMBER_MAX;
}
