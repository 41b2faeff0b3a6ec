import { codeOf } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { EMPTY_MEMBERSHIP, encodeMembership, membershipOf } from './membership.ts';
import type { Message } from './messages.ts';
import type { Entry } from './storage.ts';
import { bytes, RaftCluster, type TestReplica } from './testing/test-cluster.ts';

const REFUSED = expect.objectContaining({ code: 'BAD_REQUEST' });

/** Replica 2 leads term 2. Entries 1 and 2 are of term 1, 3 and 4 of term 2; replica 3 knows 3 as committed. */
function inSecondTerm(): RaftCluster {
  const cluster = new RaftCluster(membershipOf([1, 2, 3]));
  cluster.elect(1);
  cluster.propose(1, 'a');
  cluster.at(1).group.transferLeadership(2);
  cluster.settle();
  cluster.propose(2, 'b');
  return cluster;
}

describe('a message that cannot be true for its receiver', () => {
  const to3 = { from: 2, to: 3, term: 2 };
  const heartbeat = { ...to3, kind: 'heartbeat', round: 9 } as const;
  const append = { ...to3, kind: 'append', commit: 0 } as const;
  const snapshot = { index: 9, term: 1, membership: membershipOf([1, 2, 3]) };
  const entry = (index: number, term: number): Entry => ({
    index,
    term,
    kind: 'normal',
    data: bytes('x'),
  });

  it.each<[string, Message]>([
    ['commits beyond the log', { ...heartbeat, commit: 9 }],
    ['counts on a missing entry', { ...heartbeat, commit: 9, confirmed: { index: 9, term: 2 } }],
    ['leads the term of another', { ...heartbeat, from: 1, commit: 0 }],
    [
      'replaces a committed entry',
      { ...append, term: 3, prevIndex: 2, prevTerm: 1, entries: [entry(3, 3)] },
    ],
    [
      'takes back what its sender has sent',
      { ...append, prevIndex: 4, prevTerm: 1, entries: [entry(5, 1)] },
    ],
    ['brings a state that lacks what is committed', { ...to3, kind: 'installSnapshot', snapshot }],
    [
      'answers a round that was not sent',
      { kind: 'heartbeatReply', from: 3, to: 2, term: 2, round: 99, needsState: false },
    ],
  ])('is refused when it %s, and the group goes on', (_, message) => {
    const cluster = inSecondTerm();
    expect(() => cluster.deliver(message)).toThrow(REFUSED);
    cluster.propose(2, 'c');
    cluster.tickAll(3);
    expect(cluster.at(3).applied).toEqual(['a', 'b', 'c']);
    expect(cluster.at(2).group.status()).toMatchObject({ role: 'leader', term: 2 });
  });
});

type Pick = <T>(...values: T[]) => T;

/** Park and Miller's generator. */
function picker(seed: number): Pick {
  let state = seed;
  return (...values) => {
    state = (state * 48_271) % 2_147_483_647;
    return values[state % values.length]!;
  };
}

/** Whatever the codec can carry, with numbers around those of {@link inSecondTerm}. True or not. */
function anyMessage(to: number, pick: Pick): Message {
  const term = () => pick(0, 1, 2, 2, 2, 3, 3, Number.MAX_SAFE_INTEGER);
  const index = () => pick(0, 1, 2, 3, 4, 5, 6, 2 ** 40, Number.MAX_SAFE_INTEGER);
  const flag = () => pick(true, false);
  const envelope = { from: pick(1, 2, 2, 3, 4), to, term: term() };
  const some = membershipOf([pick(1, 2, 3)]);
  const membership = pick(some, EMPTY_MEMBERSHIP, { ...some, voters: [3, 1] });
  const prevIndex = index();
  const entries = Array.from({ length: pick(0, 1, 1, 2) }, (_, i) => ({
    index: prevIndex + 1 + i,
    term: term(),
    kind: pick<Entry['kind']>('normal', 'membership'),
    data: pick(bytes('x'), bytes('[2]'), encodeMembership(membership)),
  }));
  const confirmed = flag() && { confirmed: { index: index(), term: term() } };
  const question = flag() && { asksFrom: index() };
  const answer = flag() && { committed: { index: index(), term: term(), isByMany: flag() } };
  const end = { ...envelope, lastIndex: index(), lastTerm: term() };
  const hint = { hintIndex: index(), hintTerm: term() };
  const wishes = { needsState: flag(), hasLostTail: flag() };
  return pick<Message>(
    { ...end, kind: 'preVote' },
    { ...end, kind: 'vote', transfer: flag() },
    { ...envelope, kind: pick('preVoteReply', 'voteReply'), granted: flag() },
    { ...envelope, kind: 'append', prevIndex, prevTerm: term(), entries, commit: index() },
    { ...envelope, kind: 'appendReply', index: index(), rejected: flag(), ...hint },
    { ...envelope, kind: 'heartbeat', commit: index(), round: index(), ...confirmed, ...question },
    { ...envelope, kind: 'heartbeatReply', round: index(), ...wishes, ...answer },
    {
      ...envelope,
      kind: 'installSnapshot',
      snapshot: { index: index(), term: term(), membership },
    },
    { ...envelope, kind: 'timeoutNow' },
  );
}

/** Steps a message and does all that follows from it. False when it was refused. */
function takes(replica: TestReplica, message: Message): boolean {
  const before = JSON.stringify(replica.group.status());
  try {
    replica.group.step(message);
  } catch (error) {
    const isUnchanged = JSON.stringify(replica.group.status()) === before;
    if (codeOf(error) === 'BAD_REQUEST' && isUnchanged) return false;
    throw error;
  }
  while (replica.group.hasReady()) {
    replica.take();
    replica.flush();
  }
  return true;
}

it('no message stops a replica, changes what is committed, or keeps it from starting again', () => {
  let taken = 0;
  for (let seed = 1; seed <= 1000; seed += 1) {
    const pick = picker(seed);
    const replica = inSecondTerm().at(pick(2, 3));
    if (pick(false, true)) replica.compact(1);
    if (pick(false, false, true)) replica.start({ mayHaveLostTail: pick(false, true) });
    const committed = replica.durable.stored.filter(({ index }) => index <= 3);
    for (let i = 0; i < 30; i += 1) if (takes(replica, anyMessage(replica.id, pick))) taken += 1;
    const { base, stored } = replica.durable;
    expect(
      stored.filter(({ index }) => index <= 3),
      `seed ${seed}`,
    ).toEqual(committed.filter(({ index }) => index > base.index));
    replica.start();
    expect(Number.isSafeInteger(replica.group.status().term + 1), `seed ${seed}`).toBe(true);
  }
  expect(taken).toBeGreaterThan(5000);
});
