import { WireClient } from '@holdfast/wire';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ClusterStatus } from '../../packages/control/src/health/status.ts';
import { eventually, TestCluster } from '../../packages/node/src/testing/peers.ts';

const flags = { 'down-after': '60s' };
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.begin(flags);
  await cluster.join('n2');
  await cluster.start('n2', flags);
  await eventually('n2 up', () => cluster.peer('n1').core.map.current?.peers[1]?.state === 'up');
});
afterAll(() => cluster?.close());

async function closedPortsSeenBy(name: string): Promise<ClusterStatus['reasons']> {
  const { identity, ports } = cluster.peer(name).core;
  const { clusterId, tls } = identity;
  const address = `127.0.0.1:${ports.wire}`;
  const wire = new WireClient({ clusterId, tls, address, connectTimeoutMs: 5_000 });
  const { header } = await wire.call<ClusterStatus>('registry.status', {});
  await wire.close();
  return header.reasons.filter(({ code }) => code === 'port.closed');
}

it('names the port of a peer that answers other peers, but that mounts cannot reach', async () => {
  expect(await closedPortsSeenBy('n1')).toEqual([]);
  const { wire, ports } = cluster.peer('n2').core;
  await wire.close();

  await expect
    .poll(() => closedPortsSeenBy('n1'), { timeout: 30_000 })
    .toMatchObject([{ message: expect.stringContaining(`127.0.0.1:${ports.wire}`) }]);
});
