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

  /** As a peer is started again when it has stopped. Returns how often. */
  function runWithRestarts(cluster: RaftCluster): number {
    let stops = 0;
    for (let tick = 0; tick < 100; tick += 1) {
      try {
        cluster.tickAll();
      } catch (error) {
        if (!String(error).includes('were durable entries lost?')) throw error;
        stops += 1;
        cluster.at(1).start();
        cluster.at(1).group.campaign();
      }
    }
    return stops;
  }

  it('stops, although it has confirmed nothing to that one, and leads no more after its next start', () => {
    const cluster = twoLeaders([]);
    expect(runWithRestarts(cluster)).toBe(1);
    expect(rolesOf(cluster)).toEqual(['follower', 'leader', 'follower']);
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
