import { mkdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startLocalCluster } from '../demo/local-cluster.ts';

it('copies neither over the data directory or a part of it, nor beside the volumes', async () => {
  const cluster = await startLocalCluster({ peers: 1 });
  onTestFinished(() => cluster.close());
  const peer = cluster.peer(0);
  const paths = [peer.dataDirectory, join(peer.dataDirectory, 'state')];
  for (const path of paths)
    mkdirSync(join(peer.mountPath, 'v', basename(path)), { recursive: true });
  await peer.holdfast('snapshot', 'create', 'v@s');
  for (const path of paths) {
    const from = `v@s/${basename(path)}`;
    const copy = peer.holdfast('snapshot', 'cp', from, dirname(path), '--overwrite');
    await expect(copy).rejects.toThrow("would remove files of Holdfast's data directory");
  }
  const beside = peer.holdfast('snapshot', 'cp', 'v@s', peer.mountPath);
  await expect(beside).rejects.toThrow('holds only volumes');
});
