import { mkdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startLocalCluster } from '../demo/local-cluster.ts';

it('does not replace the data directory with a copy of the same name', async () => {
  const cluster = await startLocalCluster({ peers: 1 });
  onTestFinished(() => cluster.close());
  const peer = cluster.peer(0);
  const name = basename(peer.dataDirectory);
  mkdirSync(join(peer.mountPath, 'v', name), { recursive: true });
  await peer.holdfast('snapshot', 'create', 'v@s');
  const copy = peer.holdfast(
    'snapshot',
    'cp',
    `v@s/${name}`,
    dirname(peer.dataDirectory),
    '--overwrite',
  );
  await expect(copy).rejects.toThrow("would remove Holdfast's data directory");
});
