import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { PeerNumber } from '@holdfast/protocol';
import { WireClient } from '@holdfast/wire';
import { expect, it, onTestFinished } from 'vitest';
import type { ClusterStatus } from '../status/status.ts';
import { eventually, LOOPBACK, TestCluster } from '../testing/peers.ts';

it('a recovery on a host that was cut off stops no majority, not after a restart either', async () => {
  const cluster = await TestCluster.begin({ 'down-after': '3s' });
  onTestFinished(() => cluster.close());
  const majority = ['n2', 'n3'];
  for (const name of majority) {
    await cluster.join(name);
    await cluster.start(name, { 'down-after': '3s' });
  }
  await eventually('three voters', () => {
    const { host } = cluster.peer('n3').core;
    const voters = host.shards().map((shard) => host.status(shard)?.membership.voters.length);
    return voters.join() === '3,3,3';
  });
  const failures: unknown[] = [];
  for (const name of majority) void cluster.peer(name).failed.then((error) => failures.push(error));

  // The first step of a recovery. From then on n1 refuses the others, as it would when the network is back.
  const [survivors, firstPeer] = [[1 as PeerNumber], 1001 as PeerNumber];
  await cluster
    .peer('n1')
    .core.incarnation.store({ cluster: { incarnation: 1, survivors, firstPeer } });

  const hasNoticed = (name: string): boolean => existsSync(join(cluster.data(name), 'SPLIT'));
  await eventually('both have noticed', () => failures.length > 0 || majority.every(hasNoticed));
  expect(failures).toEqual([]);
  for (const name of majority) await cluster.stop(name);
  for (const name of majority) await cluster.start(name);
  expect(await cluster.peer('n2').core.volumes.create('v', {})).toMatchObject({ state: 'ready' });
  const codesOn = async (name: string) => (await statusOn(name)).reasons.map(({ code }) => code);
  for (const name of ['n1', 'n2'])
    await expect.poll(() => codesOn(name), { timeout: 60_000 }).toContain('cluster.split');

  async function statusOn(name: string): Promise<ClusterStatus> {
    const { identity, ports } = cluster.peer(name).core;
    const address = `${LOOPBACK}:${ports.wire}`;
    const { clusterId, tls } = identity;
    const wire = new WireClient({ clusterId, tls, address, connectTimeoutMs: 30_000 });
    const answer = await wire.call<ClusterStatus>('registry.status', {});
    await wire.close();
    return answer.header;
  }
});
