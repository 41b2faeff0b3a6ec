import { ClusterClient } from '@holdfast/client';
import { TestCluster } from '@holdfast/node/testing/peers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runLine } from '../testing/run-line.ts';

const stop = vi.hoisted(() => new AbortController());
// The real ones would listen to signals of the test's process, and end it.
vi.mock('@holdfast/host/stop-signal', () => ({ stopReason: () => stop.signal, endSoon() {} }));

it('fails when it is stopped before the volume is filled', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  const dataDirectory = cluster.data('n1');
  const client = await ClusterClient.connect({ dataDirectory });
  onTestFinished(() => client.close());
  const source = { repository: '', volume: 'local', backup: '', host: 'n1' };
  await client.volumes.createRestored('v', { source, withPolicy: false });
  // Its first report is that it has begun.
  const report = vi.spyOn(process.stderr, 'write').mockImplementation(() => {
    stop.abort();
    return true;
  });
  onTestFinished(() => report.mockRestore());
  expect(await runLine(dataDirectory, 'volume fill v --engine=')).toEqual({
    status: 1,
    out: 'volume v: left\n',
  });
});
