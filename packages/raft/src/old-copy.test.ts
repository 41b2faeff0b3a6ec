import { codeOf } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { membershipOf } from './membership.ts';
import type { Message } from './messages.ts';
import { RaftCluster, type TestReplica } from './testing/test-cluster.ts';

/** Returns what starts the replica again from its disk as it is now. */
function copyOf(replica: TestReplica): (options?: { mayHaveLostTail: boolean }) => void {
  const { appliedIndex } = replica;
  const copy = { durable: replica.durable.copy(), applied: [...replica.applied], appliedIndex };
  return (options) => Object.assign(replica, copy).start(options);
}

/** Goes on after a refused message, as the driver does. */
class DroppingCluster extends RaftCluster {
  override deliver(message: Message): boolean {
    try {
      return super.deliver(message);
    } catch (error) {
      if (codeOf(error) !== 'BAD_REQUEST') throw error;
      return false;
    }
  }
}

const rolesOf = (cluster: RaftCluster) =>
  [...cluster.replicas.values()].map(({ group }) => group.status().role);

function restartFirst(cluster: RaftCluster): RaftCluster {
  cluster.at(1).start();
  cluster.at(1).group.campaign();
  return cluster;
}

/** As a peer is started again when it has stopped. Returns how often. */
function runWithRestarts(cluster: RaftCluster): number {
  let stops = 0;
  for (let tick = 0; tick < 100; tick += 1) {
    try {
      cluster.tickAll();
    } catch (error) {
      if (!String(error).includes('were durable entries lost?')) throw error;
      stops += 1;
      restartFirst(cluster);
    }
  }
  return stops;
}

describe('an old copy of a disk that one heartbeat has found out, before the leader went away', () => {
  /** Only the leader, 1, has the last entry. `old` had confirmed it. */
  function foundOut(old: number, other: number): RaftCluster {
    const cluster = new DroppingCluster(membershipOf([1, 2, 3]));
    cluster.elect(1);
    cluster.isolate(other);
    const goBack = copyOf(cluster.at(old));
    cluster.propose(1, 'committed');
    goBack();
    cluster.tickAll();
    cluster.mend();
    cluster.isolate(1);
    return cluster;
  }

  it.each([
    [2, 3],
    [3, 2],
  ])('neither votes nor campaigns (replica %i)', (old, other) => {
    const cluster = foundOut(old, other);
    cluster.onMessage = ({ from }) => expect(from).not.toBe(old);
    cluster.tickAll(90);
    expect(rolesOf(cluster)).not.toContain('leader');
  });

  it('does not finish a campaign that was under way', () => {
    const cluster = new DroppingCluster(membershipOf([1, 2, 3]));
    cluster.at(2).group.campaign();
    const confirmed = { index: 1, term: 1 };
    cluster.deliver({ kind: 'heartbeat', from: 1, to: 2, term: 1, commit: 1, round: 1, confirmed });
    cluster.settle();
    expect(rolesOf(cluster)).not.toContain('leader');
  });

  it('does not keep the group without a leader for good: the heartbeat may have been wrong', () => {
    const cluster = foundOut(2, 3);
    cluster.tickAll(130);
    expect(rolesOf(cluster)).toContain('leader');
  });
});

describe('a leader that is told by another leader of its term what it has confirmed', () => {
  it.each([false, true])('stops, as an old copy of the only voter (torn: %s)', (isTorn) => {
    const cluster = new DroppingCluster(membershipOf([1]));
    const { group } = cluster.elect(1);
    const goBack = copyOf(cluster.at(1));
    for (const id of [2, 3]) cluster.add(id);
    group.proposeMembership({ voters: [1, 2, 3], learners: [] });
    cluster.tickAll(3);
    group.transferLeadership(2);
    cluster.tickAll(3);
    goBack({ mayHaveLostTail: isTorn });
    cluster.elect(1);
    expect(rolesOf(cluster)).toEqual(['leader', 'leader', 'follower']);
    expect(() => cluster.tickAll(3)).toThrow('were durable entries lost?');
  });

  it('goes on when that is rare', () => {
    const cluster = new RaftCluster(membershipOf([1, 2, 3]));
    cluster.elect(1);
    const confirmed = { index: 1, term: 1 };
    const wrong = { kind: 'heartbeat', from: 2, to: 1, term: 1, commit: 1, confirmed } as const;
    for (let round = 1; round <= 5; round += 1) {
      expect(() => cluster.deliver({ ...wrong, round })).toThrow('leads that term');
      cluster.tickAll(100);
    }
    expect(rolesOf(cluster)[0]).toBe('leader');
  });
});

describe('an old copy of the only voter, whose term was won by another while it was away', () => {
  function twoLeaders(learners: number[]): RaftCluster {
    const cluster = new DroppingCluster({ ...membershipOf([1]), learners });
    const { group } = cluster.elect(1);
    const goBack = copyOf(cluster.at(1));
    for (const id of [2, 3]) if (!learners.includes(id)) cluster.add(id);
    group.proposeMembership({ voters: [1, 2, 3], learners: [] });
    cluster.tickAll(3);
    cluster.isolate(1);
    cluster.tickAll(40);
    goBack();
    cluster.elect(1);
    cluster.mend();
    expect(rolesOf(cluster)).toEqual(['leader', 'leader', 'follower']);
    return cluster;
  }

  it('stops, although it has confirmed nothing to that one, and again after each start', () => {
    const cluster = twoLeaders([]);
    expect(runWithRestarts(cluster)).toBeGreaterThan(10);
    expect(cluster.at(2).group.status()).toMatchObject({ role: 'leader', term: 2 });
  });

  it('does not take the others from their leader, when it knows them as learners', () => {
    const cluster = twoLeaders([2, 3]);
    runWithRestarts(cluster);
    expect(cluster.at(3).group.status().leader).toBe(2);
  });
});

it('a follower that one wrong heartbeat has told of another leader finds back to the real one', () => {
  const cluster = new DroppingCluster(membershipOf([1, 2, 3]));
  cluster.elect(1);
  cluster.at(3).start();
  cluster.deliver({ kind: 'heartbeat', from: 2, to: 3, term: 1, commit: 0, round: 1 });
  cluster.propose(1, 'a');
  cluster.tickAll(30);
  expect(cluster.at(3).applied).toEqual(['a']);
});

describe('an old copy of the only voter that knows the others as learners, in the latest term', () => {
  /** 2 leads `voters`, and has committed 'new'. The copy of 1 has led for some terms out of reach. */
  function apart(voters: number[], learners: number[] = []): RaftCluster {
    const cluster = new DroppingCluster(membershipOf([1], [2, 3]));
    const { group } = cluster.elect(1);
    const goBack = copyOf(cluster.at(1));
    group.proposeMembership({ voters: [1, 2, 3], learners: [] });
    cluster.tickAll(3);
    group.transferLeadership(2);
    cluster.tickAll(3);
    cluster.at(2).group.proposeMembership({ voters, learners });
    cluster.propose(2, 'new');
    cluster.tickAll(3);
    cluster.isolate(1);
    goBack();
    for (let starts = 0; starts < 3; starts += 1) restartFirst(cluster).settle();
    return cluster;
  }

  /** The copy writes more than the others did, and cuts its log: it has a whole state to send. */
  function outgrow(cluster: RaftCluster): void {
    for (let i = 0; i < 9; i += 1) cluster.propose(1, 'old');
    cluster.at(1).compact(cluster.at(1).appliedIndex);
  }

  function expectUndisturbed(cluster: RaftCluster): void {
    expect(cluster.at(2).group.status()).toMatchObject({ role: 'leader', term: 2 });
    cluster.propose(2, 'newer');
    runWithRestarts(cluster);
    for (const id of [2, 3]) expect(cluster.at(id).applied).toEqual(['new', 'newer']);
  }

  it.each([0, 9])('stops at each start, and deposes nobody (%i writes of its own)', (writes) => {
    const cluster = apart([1, 2, 3]);
    for (let i = 0; i < writes; i += 1) cluster.propose(1, 'old');
    cluster.mend();
    expect(runWithRestarts(cluster)).toBeGreaterThan(10);
    expectUndisturbed(cluster);
  });

  it('stops while the others have no leader, and does not replace what they have later', () => {
    const cluster = apart([1, 2, 3]);
    cluster.mend();
    cluster.isolate(2);
    expect(() => cluster.tickAll(3)).toThrow('went back in time');
    restartFirst(cluster);
    runWithRestarts(cluster);
    expect(cluster.at(3).group.status().leader).not.toBe(1);
  });

  it('stops when only a leader that it does not know reaches it', () => {
    const cluster = apart([1, 2, 3]);
    cluster.at(1).group.proposeMembership({ voters: [1], learners: [] });
    cluster.settle();
    cluster.mend();
    expect(runWithRestarts(cluster)).toBeGreaterThan(10);
    expectUndisturbed(cluster);
  });

  it('is not followed by members that it adds', () => {
    const cluster = apart([2, 3]);
    for (const learners of [[], [2, 3]]) {
      cluster.at(1).group.proposeMembership({ voters: [1], learners });
      cluster.settle();
    }
    cluster.mend();
    runWithRestarts(cluster);
    expectUndisturbed(cluster);
  });

  it('deposes nobody before it has elected itself', () => {
    const cluster = apart([1, 2, 3]);
    cluster.at(1).start();
    cluster.mend();
    cluster.tickAll(3);
    expectUndisturbed(cluster);
  });

  it('sends no state to those that have a leader, when its log is cut too far to compare', () => {
    const cluster = apart([1, 2, 3]);
    outgrow(cluster);
    cluster.mend();
    runWithRestarts(cluster);
    expectUndisturbed(cluster);
  });

  it.each([0, 2, 3])('does no harm to one that is the only voter by now (%i restarts)', (count) => {
    const cluster = apart([2], [1, 3]);
    for (let starts = 0; starts < count; starts += 1) {
      cluster.at(2).start();
      cluster.elect(2);
    }
    cluster.mend();
    expect(runWithRestarts(cluster)).toBe(0);
    expect(rolesOf(cluster)[1]).toBe('leader');
    expect(cluster.at(3).group.status().leader).toBe(2);
  });
});

it.each([false, true])(
  'a member that missed how its leader became the only voter follows it (log cut: %s)',
  (isCut) => {
    const cluster = new RaftCluster(membershipOf([1, 2, 3]));
    const first = cluster.elect(1);
    cluster.tickAll(3);
    cluster.isolate(3);
    first.group.proposeMembership({ voters: [1], learners: [3] });
    cluster.propose(1, 'a');
    if (isCut) first.compact(first.appliedIndex);
    cluster.mend();
    restartFirst(cluster).tickAll(15);
    expect(cluster.at(3).appliedIndex).toBe(first.appliedIndex);
  },
);

it('an only voter takes back the members that it was left by, with the logs that they kept', () => {
  const cluster = new RaftCluster(membershipOf([1, 2, 3]));
  cluster.elect(2).group.proposeMembership({ voters: [1], learners: [] });
  cluster.tickAll(30);
  cluster.propose(1, 'alone');
  cluster.at(1).group.proposeMembership({ voters: [1], learners: [2, 3] });
  // No tick: the question must not wait for the next heartbeat.
  cluster.settle();
  const { lastIndex, followers } = cluster.at(1).group.status();
  expect(followers.map(({ match }) => match)).toEqual([lastIndex, lastIndex]);
});

it('a learner that knows of no other voter follows the only one without comparing logs', () => {
  const cluster = new DroppingCluster(membershipOf([1], [2]));
  cluster.elect(1);
  const goBack = copyOf(cluster.at(1));
  cluster.propose(1, 'lost');
  cluster.tickAll(3);
  goBack({ mayHaveLostTail: true });
  cluster.elect(1);
  expect(cluster.at(2).group.status()).toMatchObject({ leader: 1, term: 2 });
});
