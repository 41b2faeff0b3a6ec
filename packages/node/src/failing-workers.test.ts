import { withoutCauses } from '@holdfast/api/rights/viewer-answers';
import type { ClusterStatus } from '@holdfast/control/health/status';
import { WireClient } from '@holdfast/wire';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { eventually, TestCluster } from './testing/peers.ts';

const flags = { 'down-after': '60s' };
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.begin(flags);
  await cluster.join('n2');
  await cluster.start('n2', flags);
  await eventually('n2 up', () => cluster.peer('n1').core.map.current?.peers[1]?.state === 'up');
});
afterAll(() => cluster?.close());

async function statusOf(name: string): Promise<ClusterStatus> {
  const { identity, ports } = cluster.peer(name).core;
  const { clusterId, tls } = identity;
  const address = `127.0.0.1:${ports.wire}`;
  const wire = new WireClient({ clusterId, tls, address, connectTimeoutMs: 5_000 });
  const { header } = await wire.call<ClusterStatus>('registry.status', {});
  await wire.close();
  return header;
}

it('counts the failures of the workers of every part of a peer', async () => {
  const metrics = await cluster.peer('n1').core.metrics.metrics();
  for (const worker of ['trash', 'repair', 'orphans', 'disk-moves', 'reclaim', 'repack'])
    expect(metrics).toContain(`holdfast_worker_failures_total{worker="${worker}"}`);
});

it('tells on one peer of a worker that keeps failing on another, and tells no viewer why', async () => {
  // The runner's own test waits out the minute with a false clock.
  const failing = [{ name: 'trash', failures: 9, failure: 'cannot read /secret' }];
  vi.spyOn(cluster.peer('n2').core.workers, 'failing').mockReturnValue(failing);
  const reasonsOf = async () =>
    (await statusOf('n1')).reasons.filter(({ code }) => code === 'worker.failing');
  await expect.poll(reasonsOf, { timeout: 30_000 }).toMatchObject([
    {
      severity: 'warning',
      subject: { kind: 'host', name: 'n2' },
      message: expect.stringMatching(/'trash' on n2 .* 9 times .*: cannot read \/secret/),
    },
  ]);
  expect(JSON.stringify(withoutCauses(await statusOf('n1')))).not.toContain('secret');
  expect(await cluster.peer('n2').core.metrics.metrics()).toContain(
    'holdfast_worker_failing{worker="trash"} 1',
  );
});
