import { expect, it } from 'vitest';
import { membershipOf } from './membership.ts';
import { RaftCluster } from './testing/test-cluster.ts';

/** Ticks all replicas so often, while each flush takes `flushTicks`. The network takes no time. */
function runSlowly(cluster: RaftCluster, flushTicks: number, ticks: number): void {
  const flushedAt = new Map<number, number>();
  for (let now = 0; now < ticks; now += 1) {
    for (const { group } of cluster.replicas.values()) group.tick();
    do {
      for (const message of cluster.inFlight.splice(0)) cluster.deliver(message);
      for (const [id, replica] of cluster.replicas) {
        const { messages, mustSync } = replica.take();
        cluster.inFlight.push(...messages);
        if (mustSync && !flushedAt.has(id)) flushedAt.set(id, now + flushTicks);
        if ((flushedAt.get(id) ?? now) > now) continue;
        flushedAt.delete(id);
        cluster.inFlight.push(...replica.flush());
      }
    } while (cluster.inFlight.length > 0);
  }
}

it.each([6, 10, 20, 40])(
  'hands leadership over in one term when a flush takes %i ticks',
  (flush) => {
    const cluster = new RaftCluster(membershipOf([1, 2, 3]));
    cluster.elect(1).group.transferLeadership(2);
    runSlowly(cluster, flush, 300);
    expect(cluster.at(2).group.status()).toMatchObject({ role: 'leader', term: 2, commit: 2 });
  },
);

it('campaigns again within seconds when its disk has hung for long, and nobody got its request', () => {
  const cluster = new RaftCluster(membershipOf([1, 2, 3]));
  cluster.elect(1).group.transferLeadership(2);
  for (const message of cluster.at(1).take().messages) cluster.deliver(message);
  const candidate = cluster.at(2);
  candidate.take();
  cluster.tick(2, 6_000);
  candidate.flush();
  expect(candidate.group.status().role).toBe('candidate');
  cluster.tick(2, 60);
  expect(candidate.group.status().role).toBe('preCandidate');
});
