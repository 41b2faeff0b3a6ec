// @module-tag long
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { expect, it } from 'vitest';
import { joinCluster, renewClient } from '../../packages/node/src/index.ts';
import { eventually } from '../../packages/node/src/testing/peers.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { until } from '../demo/local-cluster.ts';
import { command, samplesOf, startSamplePeer } from './samples.ts';

it('a cluster of feature level 2 replaces its authority once the level is raised, with the hosts that joined before', async () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'holdfast-samples-'));
  await using stack = new AsyncDisposableStack();
  const root = scratch.path;
  execFileSync('tar', ['-C', root, '--no-same-owner', '-xzf', samplesOf(2).archive]);
  const port = await freePorts();
  const { core } = stack.adopt(await startSamplePeer(root, port), (peer) => peer.close());
  await eventually(
    'its new port',
    () => core.map.peer(core.self)?.grpcAddress.endsWith(`:${port}`) === true,
  );
  const dataDirectory = join(root, 'web');
  const token = (await command(root, 'token', 'create', '--role=client')).trim();
  await joinCluster({
    dataDirectory,
    token,
    peer: `127.0.0.1:${port}`,
    name: 'web',
    role: 'client',
  });
  const client = stack.adopt(await ClusterClient.connect({ dataDirectory, part: 'mount' }), (one) =>
    one.close(),
  );
  client.watchCertificate({
    renew: async (addresses) => {
      await renewClient(dataDirectory, addresses, Date.now());
    },
    report: () => {},
  });
  const volumes = await client.volumes.list();
  const replace = (...more: string[]) => command(root, 'cluster', 'replace-authority', ...more);
  await expect(replace('--yes')).rejects.toThrow(/needs feature level 3.*cluster upgrade --finish/);

  await command(root, 'node', 'rm', '--force', 'witness');
  await command(root, 'cluster', 'upgrade', '--finish');
  await until('both keys on record', async () =>
    (await replace().catch(String)).includes('new key: sample, web (client)'),
  );
  expect(await replace('--yes')).toContain('left out: reader (client)\n');
  await eventually('the client has followed', () => client.cluster.tls.ca === core.identity.tls.ca);
  expect((await client.volumes.list()).map(({ name }) => name)).toEqual(
    volumes.map(({ name }) => name),
  );
});
