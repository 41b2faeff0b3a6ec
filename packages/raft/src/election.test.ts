import { describe, expect, it } from 'vitest';
import { membershipOf } from './membership.ts';
import { RaftCluster, TestReplica } from './testing/test-cluster.ts';

const THREE = membershipOf([1, 2, 3]);

describe('a reluctant replica', () => {
  /** 2 leads. 1 is reluctant, and draws the shortest wait; 3 draws the longest. */
  function start(): RaftCluster {
    const cluster = new RaftCluster(THREE);
    cluster.replicas.set(1, new TestReplica(1, THREE, { isReluctant: () => true }));
    cluster.at(3).random = 0.99;
    cluster.tickAll(11);
    expect(cluster.at(2).group.status().role).toBe('leader');
    return cluster;
  }

  it('lets another come first, and votes for it', () => {
    const cluster = start();
    cluster.isolate(2);
    cluster.tickAll(19);
    expect(cluster.at(3).group.status().role).toBe('leader');
  });

  it('is elected when it alone has the whole log', () => {
    const cluster = start();
    cluster.cut(2, 3);
    cluster.propose(2, 'a');
    cluster.isolate(2);
    cluster.tickAll(20);
    expect(cluster.at(1).group.status().role).toBe('leader');
  });
});
