import { expect, it, onTestFinished, vi } from 'vitest';
import { TestCluster } from '../../packages/node/src/testing/peers.ts';

it('gives the leader metrics of the health, of quotas and of free space', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  await cluster.peer('n1').core.volumes.create('limited', { quotaBytes: 5000 });
  await cluster.peer('n1').core.volumes.create('free', { class: 'hdd' });
  // A new leader looks at once.
  await cluster.stop('n1');
  const { core } = await cluster.start('n1', { capacity: '1G' });
  const lines = await vi.waitFor(
    async () => {
      const text = await core.metrics.metrics();
      expect(text).toContain('holdfast_volume_used_inodes{volume="limited"} 1');
      expect(text).toContain('holdfast_health{state="warning"} 1');
      return text.split('\n');
    },
    { timeout: 120_000, interval: 200 },
  );
  expect(lines).toContain('holdfast_health{state="ok"} 0');
  expect(lines).toContain('holdfast_health_reasons{code="peers.few",severity="warning"} 1');
  expect(lines.filter((line) => line.startsWith('holdfast_volume_reasons'))).toEqual([
    'holdfast_volume_reasons{volume="free",code="class.missing",severity="warning"} 1',
  ]);
  expect(lines).toContain(`holdfast_space_total_bytes ${2 ** 30}`);
  expect(lines.filter((line) => line.startsWith('holdfast_volume_quota'))).toEqual([
    'holdfast_volume_quota_bytes{volume="limited"} 5000',
  ]);
});
