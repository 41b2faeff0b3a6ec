import { randomBytes } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

const MIB = 2 ** 20;
let cluster: LocalCluster;

beforeAll(async () => {
  process.env['HOLDFAST_CAPACITY'] = '96M';
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  delete process.env['HOLDFAST_CAPACITY'];
  await cluster.peer(0).startMount();
  await cluster.untilSettled();
});
afterAll(() => cluster?.close());

// With one volume, another shard has never had a command. It is asked too before bytes go for good.
it('a cluster with a single volume gets the room of a removed file back on all peers', async () => {
  const path = join(await cluster.volume('v'), 'file');
  const write = (): Promise<void> => writeFile(path, randomBytes(64 * MIB), { flush: true });
  await write();
  await rm(path);
  for (const peer of cluster.peers)
    await until(`${peer.name} to have its room back`, async () => {
      const live = await peer.metric('holdfast_chunks_live_bytes');
      return live + (await peer.metric('holdfast_chunks_dead_bytes')) < 24 * MIB;
    });
  await expect(write()).resolves.toBeUndefined();
});
