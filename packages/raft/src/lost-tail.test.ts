import { describe, expect, it } from 'vitest';
import { EMPTY_MEMBERSHIP, membershipOf } from './membership.ts';
import type { Message } from './messages.ts';
import { MemoryLog } from './testing/memory-log.ts';
import { bytes, RaftCluster } from './testing/test-cluster.ts';

function led(...voters: number[]): RaftCluster {
  const cluster = new RaftCluster(membershipOf(voters));
  cluster.elect(1);
  cluster.tickAll();
  return cluster;
}

/** Replica 2 starts again without what it writes during `work`. */
function loseWrite(cluster: RaftCluster, work: () => void, { isTorn = true } = {}): void {
  const replica = cluster.at(2);
  const { appliedIndex } = replica;
  const [durable, applied] = [replica.durable.copy(), [...replica.applied]];
  work();
  Object.assign(replica, { durable, applied, appliedIndex });
  replica.start({ mayHaveLostTail: isTorn });
}

/** One heartbeat of the leader gets to replica 2. Returns the answers, which are not delivered. */
function heartbeat(cluster: RaftCluster): readonly Message[] {
  cluster.tick(1);
  for (const message of cluster.at(1).take().messages)
    if (message.to === 2) cluster.deliver(message);
  return cluster.at(2).take().messages;
}

/** Replica 2 refuses two heartbeats, which could be wrong, and stops at the third. */
function expectStop(cluster: RaftCluster): void {
  for (const word of ['is not here', 'is not here', 'were durable entries lost?'])
    expect(() => cluster.tickAll()).toThrow(word);
}

const matchOf2 = (cluster: RaftCluster) =>
  cluster
    .at(1)
    .group.status()
    .followers.find(({ id }) => id === 2)?.match;

describe('a follower that has lost a write which it had confirmed', () => {
  it('gets it again from the same leader', () => {
    const cluster = led(1, 2, 3);
    loseWrite(cluster, () => cluster.propose(1, 'lost'));
    cluster.tickAll(3);
    expect(cluster.at(2).applied).toEqual(['lost']);
    expect(cluster.at(1).group.status()).toMatchObject({ role: 'leader', term: 1 });
  });

  it('gets a state when the leader has cut its log meanwhile', () => {
    const cluster = led(1, 2, 3);
    loseWrite(cluster, () => cluster.propose(1, 'lost'));
    cluster.isolate(2);
    cluster.propose(1, 'later');
    cluster.at(1).compact(3);
    cluster.mend();
    cluster.tickAll(3);
    expect(cluster.at(2).appliedIndex).toBe(3);
  });

  it('does not count for a commit until it has it again', () => {
    const cluster = led(1, 2, 3, 4, 5);
    for (const away of [3, 4, 5]) cluster.isolate(away);
    loseWrite(cluster, () => cluster.propose(1, 'lost'));
    for (const answer of heartbeat(cluster)) cluster.deliver(answer);
    cluster.mend();
    for (const away of [2, 4, 5]) cluster.isolate(away);
    cluster.tickAll(3);
    expect(cluster.at(3).durable.lastIndex()).toBe(2);
    expect(cluster.at(1).applied).toEqual([]);
  });

  it('elects nobody who lacks it, nor itself, once a leader has told it', () => {
    const cluster = led(1, 2, 3);
    cluster.isolate(3);
    loseWrite(cluster, () => cluster.propose(1, 'committed'));
    heartbeat(cluster);
    cluster.mend();
    cluster.isolate(1);
    cluster.tickAll(50);
    expect([2, 3].map((id) => cluster.at(id).group.status().term)).toEqual([1, 1]);
    const vote = { kind: 'vote', from: 3, to: 2, term: 2, lastIndex: 1, lastTerm: 1 } as const;
    cluster.deliver({ ...vote, transfer: true });
    expect(cluster.at(2).take().hardState).toMatchObject({ term: 2, vote: 0 });

    cluster.mend();
    cluster.tickAll(50);
    expect([1, 2, 3].map((id) => cluster.at(id).applied)).toEqual(Array(3).fill(['committed']));
  });

  it('asks no more of a candidate than was committed, when the leader has cut the entry', () => {
    const cluster = new RaftCluster(membershipOf([1, 2, 3]), { limits: { messageBytesMax: 1 } });
    cluster.elect(3);
    cluster.isolate(2);
    for (const text of ['lost', 'later']) cluster.propose(3, text);
    cluster.tickAll();
    cluster.mend();
    // 1 takes over. 3 gets nothing of the new term, and 2 only the first entry that it lacks.
    cluster.onMessage = ({ kind }) => {
      if (kind === 'append') cluster.isolate(1);
    };
    cluster.at(3).group.transferLeadership(1);
    cluster.settle();
    cluster.mend();
    cluster.isolate(3);
    cluster.onMessage = ({ kind }) => {
      if (kind === 'append' && cluster.at(2).durable.lastIndex() === 2) cluster.isolate(2);
    };
    loseWrite(cluster, () => cluster.tickAll());
    cluster.onMessage = () => {};
    cluster.at(1).compact(3);
    cluster.mend();
    expect(heartbeat(cluster)).toMatchObject([{ hasLostTail: true }]);
    cluster.isolate(1);
    cluster.tickAll(50);
    expect(cluster.at(2).applied).toEqual(['lost', 'later']);
  });

  /** Replica 2 has led, and has entries that nobody else got. The lost write replaced them. */
  function loseReplacement(how: { isTorn: boolean }): RaftCluster {
    const cluster = new RaftCluster(membershipOf([1, 2, 3]));
    cluster.elect(2);
    cluster.isolate(2);
    for (const text of ['void', 'void']) cluster.at(2).group.propose(bytes(text));
    cluster.tickAll(30);
    cluster.propose(1, 'committed');
    cluster.mend();
    loseWrite(cluster, () => cluster.tickAll(3), how);
    return cluster;
  }

  it('does not apply the entries that it had replaced with that write', () => {
    const cluster = loseReplacement({ isTorn: true });
    cluster.tickAll(3);
    expect(cluster.at(2).applied).toEqual(['committed']);
  });

  it('is not set back for good by its own word that comes late', () => {
    const cluster = led(1, 2, 3);
    loseWrite(cluster, () => cluster.propose(1, 'lost'));
    const late = heartbeat(cluster);
    cluster.tickAll(3);
    for (const answer of late) cluster.deliver(answer);
    cluster.settle();
    expect(matchOf2(cluster)).toBe(2);
  });

  it('gets it again though heartbeats from before the write arrive first', () => {
    const cluster = led(1, 2, 3);
    cluster.tick(1, 5);
    const late = cluster.at(1).take().messages;
    loseWrite(cluster, () => cluster.propose(1, 'lost'));
    for (const message of late) cluster.deliver(message);
    cluster.tickAll(3);
    expect(cluster.at(2).applied).toEqual(['lost']);
  });

  it('stops when its state has the write, and its log what that had replaced', () => {
    const cluster = loseReplacement({ isTorn: true });
    cluster.at(2).appliedIndex = 3;
    cluster.at(2).start({ mayHaveLostTail: true });
    expectStop(cluster);
  });

  it('waits for entries that nobody has any more, until it is started again', () => {
    const cluster = led(1, 2);
    loseWrite(cluster, () => {
      cluster.at(1).group.propose(bytes('not flushed by the leader'));
      for (const message of cluster.at(1).take().messages) cluster.deliver(message);
      cluster.at(2).take();
      for (const answer of cluster.at(2).flush()) cluster.deliver(answer);
    });
    heartbeat(cluster);
    cluster.at(1).start();
    cluster.tickAll(100);
    expect(cluster.at(1).group.status().leader).toBe(0);
    cluster.at(2).start();
    cluster.tickAll(50);
    expect(cluster.at(1).group.status().leader).not.toBe(0);
  });

  it('stops when no torn write explains it, as with an old copy of its disk', () => {
    const cluster = led(1, 2, 3);
    loseWrite(cluster, () => cluster.propose(1, 'lost'), { isTorn: false });
    expectStop(cluster);
    expectStop(loseReplacement({ isTorn: false }));
  });

  it('stops when a clone confirms for it, after its own log was found whole', () => {
    const cluster = led(1, 2, 3);
    loseWrite(cluster, () => {});
    cluster.tickAll(20);
    cluster.isolate(2);
    cluster.propose(1, 'to the clone');
    cluster.mend();
    const hints = { rejected: false, hintIndex: 0, hintTerm: 0 };
    cluster.deliver({ kind: 'appendReply', from: 2, to: 1, term: 1, index: 2, ...hints });
    expectStop(cluster);
  });
});

it('a learner does not confirm other entries for those that the only voter has committed and lost', () => {
  const cluster = new RaftCluster(membershipOf([2], [1]));
  cluster.elect(2);
  loseWrite(cluster, () => {
    cluster.propose(2, 'lost');
    cluster.tickAll();
  });
  expect(() => cluster.elect(2)).toThrow('it contradicts the log');
  expect(cluster.at(1).applied).toEqual(['lost']);
});

describe('a follower that has lost nothing', () => {
  const confirmed = { index: 9, term: 1 };
  const wrong = { kind: 'heartbeat', from: 1, to: 2, term: 1, commit: 9, confirmed } as const;

  it.each<[string, (cluster: RaftCluster) => void, number]>([
    ['between true ones', (cluster) => cluster.tickAll(), 1],
    ['that come all at once', () => {}, 1],
    ['that are the same one', (cluster) => cluster.tick(2), 0],
  ])('does not stop at heartbeats that say it has, %s', (_, between, step) => {
    const cluster = led(1, 2, 3);
    for (let i = 0; i < 5; i += 1) {
      expect(() => cluster.deliver({ ...wrong, round: 100 + i * step })).toThrow('is not here');
      between(cluster);
    }
  });
});

describe('a replica that begins again with an empty log, and is told what it has forgotten', () => {
  function emptySecond(cluster: RaftCluster, votedIn: number): void {
    const { term, lastIndex } = cluster.at(1).group.status();
    const durable = new MemoryLog(EMPTY_MEMBERSHIP);
    Object.assign(cluster.at(2), { durable, applied: [], appliedIndex: 0 });
    cluster.at(2).start({ forgotten: { term: votedIn, end: { index: lastIndex, term } } });
  }

  it('gives no second vote in a term, and none to a log that lacks what it had confirmed', () => {
    const cluster = led(1, 2, 3);
    cluster.at(1).group.propose(bytes('confirmed'));
    cluster.tickAll();
    const { term, lastIndex } = cluster.at(1).group.status();
    emptySecond(cluster, term + 1);
    const isGranted = (asked: { term: number; lastIndex: number }): boolean => {
      const vote = { kind: 'vote', from: 3, to: 2, lastTerm: term, transfer: true } as const;
      cluster.deliver({ ...vote, ...asked });
      const answers = [...cluster.at(2).take().messages, ...cluster.at(2).flush()];
      return answers.some((answer) => answer.kind === 'voteReply' && answer.granted);
    };
    expect(isGranted({ term: term + 1, lastIndex })).toBe(false);
    expect(isGranted({ term: term + 2, lastIndex: lastIndex - 1 })).toBe(false);
    expect(isGranted({ term: term + 3, lastIndex })).toBe(true);
  });

  it.each([[[1, 2]], [[1, 2, 3]]])('gets the log again, among the voters %j', (voters) => {
    const cluster = led(...voters);
    cluster.at(1).group.propose(bytes('confirmed'));
    cluster.tickAll();
    emptySecond(cluster, 1);
    expect(cluster.at(2).group.status().isCatchingUp).toBe(true);
    for (let tick = 0; tick < 5; tick++) cluster.tickAll();
    expect(cluster.at(2).applied).toEqual(['confirmed']);
    expect(cluster.at(2).group.status().isCatchingUp).toBe(false);
  });
});
