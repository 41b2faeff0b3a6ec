/** A host is put back to a copy from before the others joined, and starts before them. */
import { execFileSync } from 'node:child_process';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readGenerationNote } from '../../packages/node/src/membership/generation-note.ts';
import { startLocalCluster, until } from '../demo/local-cluster.ts';

it('stops, and keeps what it has synced by itself, while the others go on', async () => {
  const cluster = await startLocalCluster({ peers: 1, mounts: false });
  onTestFinished(() => cluster.close());
  const [h1, copy] = [cluster.peer(0), join(cluster.root, 'copy')];
  await cluster.volume('v');
  await h1.stopNode();
  execFileSync('cp', ['-a', '--sparse=always', h1.dataDirectory, copy]);
  h1.startNode();
  await h1.ready();
  await cluster.grow(3);
  await cluster.untilSettled();
  const [h2, h3] = [cluster.peer(1), cluster.peer(2)];
  for (const { dataDirectory } of [h2, h3])
    await until(
      'a meeting',
      async () => '1' in (await readGenerationNote(dataDirectory)).generations,
    );

  await Promise.all(cluster.peers.map((peer) => peer.killNode()));
  await rm(h1.dataDirectory, { recursive: true });
  await rename(copy, h1.dataDirectory);
  h1.startNode();
  await h1.startMount();
  await writeFile(join(h1.mountPath, 'v/alone'), 'synced', { flush: true });
  await h1.stopMount();

  for (const peer of [h2, h3]) peer.startNode();
  await until('the last words of h1', () =>
    /holdfast: .* only one.*--offline/.test(h1.log('node')),
  );
  await h2.startMount();
  await writeFile(join(h2.mountPath, 'v/together'), 'synced', { flush: true });
  expect(await readFile(join(h2.mountPath, 'v/together'), 'utf8')).toBe('synced');
  expect(await h2.holdfast('status')).toMatch(
    /history\.forked: h1 went back to when it was the only/,
  );

  await cluster.stop();
  h1.startNode();
  await expect(h1.ready()).rejects.toThrow('peer h1 ended');
  const archive = join(cluster.root, 'v.tar');
  await h1.holdfast('volume', 'export', 'v', '-o', archive, '--offline', h1.dataDirectory);
  expect(execFileSync('tar', ['-xOf', archive, './alone'], { encoding: 'utf8' })).toBe('synced');
});
