import type { ShownForecast } from '@holdfast/api/shapes/forecast';
import { expect, it, onTestFinished } from 'vitest';
import { forecastLines } from '../../packages/cli/src/commands/what-if.ts';
import { TestCluster } from '../../packages/node/src/testing/peers.ts';
import { RPC } from '../../packages/rpc/src/index.ts';
import { callAdmin } from '../demo/call-api.ts';

it('names the services and containers of a volume, and refuses a host that there is not', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  const { core, peer } = cluster.peer('n1');
  for (const name of ['db', 'idle']) await core.volumes.create(name, {});
  const containers = [
    { volume: 'db', name: 'wiki_db.1.x', service: 'wiki_db' },
    { volume: 'db', name: 'shell' },
  ];
  await core.peers
    .to(peer)
    .call(RPC.report, { source: 'driver', containers }, { deadlineMs: 60_000 });
  const without = (host: string): Promise<ShownForecast> =>
    callAdmin({ dataDirectory: cluster.data('n1') }, 'GET', `/v1/what-if?without=${host}`);
  expect(forecastLines(await without('n1'))).toEqual([
    'without n1: 2 of 2 volumes would not work as before',
    expect.stringContaining('does not heal'),
    '',
    expect.stringMatching(/^VOLUME/),
    expect.stringMatching(
      /^db +I\/O is blocked +service wiki_db, shell on n1 +shard \d has no majority/,
    ),
    expect.stringMatching(/^idle +I\/O is blocked +- /),
  ]);
  await expect(without('n2')).rejects.toThrow("no peer or zone is called 'n2'");
});
