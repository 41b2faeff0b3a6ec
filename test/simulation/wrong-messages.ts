/** Messages that cannot be true for their receiver, slipped in before real ones. Each must be refused and change nothing. */
import { codeOf } from '@holdfast/protocol';
import {
  type Entry,
  encodeMembership,
  type GroupStatus,
  type LogStorage,
  type Message,
  membershipOf,
  type RaftGroup,
} from '@holdfast/raft';
import { CheckFailed } from './checkers/check.ts';
import type { Random } from './random.ts';

/** What a wrong message is made of. */
interface Scene {
  readonly status: GroupStatus;
  /** Of the receiver's term or a later one, and from its leader if it follows one. */
  readonly envelope: { readonly from: number; readonly to: number; readonly term: number };
  /** 1 or much more. */
  readonly by: number;
  readonly random: Random;
}

const NO_HINT = { hintIndex: 0, hintTerm: 0 };
const SOMEBODY = membershipOf([1]);
const WRONG_MEMBERSHIPS = [
  { ...SOMEBODY, voters: [], learners: [1] },
  { ...SOMEBODY, voters: [2, 1] },
  { ...SOMEBODY, voters: [0] },
  { ...SOMEBODY, learners: [1] },
  { ...SOMEBODY, learnersNext: [2] },
];

/** Steps one wrong message before `real` is. Answers its kind. */
export function slipWrongMessage(
  { group, disk }: { readonly group: RaftGroup; readonly disk: LogStorage },
  real: Message,
  random: Random,
): string {
  const status = group.status();
  const from = status.leader === 0 || status.role === 'leader' ? real.from : status.leader;
  const term = Math.max(1, status.term + random.pick([0, 0, 1, 1000]));
  const by = random.pick([1, 1, 2, 2 ** 32]);
  const scene = { status, envelope: { from, to: status.id, term }, by, random };
  const message = random.pick([
    ...wrongInThemselves(scene),
    ...unasked(scene),
    ...ofSecondLeader(scene),
    ...againstCommitted(scene, disk),
    ...beyondLog(scene, real),
  ]);
  const seen = () => JSON.stringify([group.status(), group.hasReady()]);
  const before = seen();
  try {
    group.step(message);
  } catch (error) {
    if (codeOf(error) !== 'BAD_REQUEST') throw error;
    if (seen() === before) return message.kind;
  }
  throw new CheckFailed('wrong messages', `${before} took ${JSON.stringify(message)}`);
}

function entryAt(index: number, term: number): Entry {
  return { index, term, kind: 'normal', data: new Uint8Array([1]) };
}

function wrongInThemselves({ status, envelope, by, random }: Scene): Message[] {
  const { term } = envelope;
  const index = status.lastIndex + 1;
  const membership = random.pick(WRONG_MEMBERSHIPS);
  const data = random.pick([encodeMembership(membership), new Uint8Array([1])]);
  const start = { ...envelope, kind: 'append', prevIndex: 0, prevTerm: 0, commit: 0 } as const;
  const end = { ...envelope, lastIndex: index, lastTerm: term + by - 1 };
  return [
    { ...end, kind: 'preVote' },
    { ...end, kind: 'vote', transfer: true },
    { ...envelope, kind: 'preVoteReply', granted: false, term: Number.MAX_SAFE_INTEGER },
    { ...start, entries: [entryAt(1, 0)] },
    { ...start, entries: [{ ...entryAt(1, term), kind: 'membership', data }] },
    { ...start, prevIndex: index, prevTerm: term + by, entries: [] },
    { ...envelope, kind: 'heartbeat', round: 1, commit: 1 + by, confirmed: { index: 1, term } },
    { ...envelope, kind: 'installSnapshot', snapshot: { index, term, membership } },
  ];
}

function unasked({ status, envelope, by, random }: Scene): Message[] {
  const isAhead = envelope.term > status.term;
  if (!isAhead && status.role !== 'leader') return [];
  const rejected = random.chance(0.5);
  const replies: Message[] = [
    { ...envelope, kind: 'appendReply', index: status.lastIndex + by, rejected, ...NO_HINT },
    { ...envelope, kind: 'heartbeatReply', round: 1e6 + by, needsState: false },
    { ...envelope, kind: 'timeoutNow' },
  ];
  return isAhead ? [...replies, { ...envelope, kind: 'voteReply', granted: true }] : replies;
}

function ofSecondLeader({ status }: Scene): Message[] {
  if (status.leader === 0) return [];
  const { id: to, term, lastIndex } = status;
  const envelope = { from: Math.max(to, status.leader) + 1, to, term };
  const snapshot = { index: lastIndex + 1, term, membership: SOMEBODY };
  return [
    { ...envelope, kind: 'heartbeat', round: 1, commit: 0 },
    { ...envelope, kind: 'append', prevIndex: 0, prevTerm: 0, entries: [], commit: 0 },
    { ...envelope, kind: 'installSnapshot', snapshot },
    { ...envelope, kind: 'timeoutNow' },
  ];
}

function againstCommitted({ status, envelope, random }: Scene, disk: LogStorage): Message[] {
  const last = Math.min(status.commit, status.persisted);
  if (last < status.firstIndex) return [];
  const index = random.between(status.firstIndex, last);
  const [prevTerm, own] = [disk.term(index - 1) as number, disk.term(index) as number];
  const term = own + 1;
  if (term > envelope.term) return [];
  const append = { ...envelope, kind: 'append', commit: index } as const;
  return [
    { ...append, prevIndex: index - 1, prevTerm, entries: [entryAt(index, term)] },
    { ...append, prevIndex: index, prevTerm: term, entries: [] },
    { ...envelope, kind: 'installSnapshot', snapshot: { index, term, membership: SOMEBODY } },
  ];
}

function beyondLog({ status, envelope, by }: Scene, real: Message): Message[] {
  const commit = status.lastIndex + by;
  const heartbeat = { ...envelope, kind: 'heartbeat', round: 1, commit } as const;
  // Several of these in a row mean a lost log. The real one that follows shows that there is none.
  if (real.kind !== 'heartbeat' || real.term < status.term) return [heartbeat];
  return [heartbeat, { ...heartbeat, confirmed: { index: commit, term: envelope.term } }];
}
