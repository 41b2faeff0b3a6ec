// @module-tag long
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rm, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

const MIB = 2 ** 20;
let cluster: LocalCluster;

beforeAll(async () => {
  process.env['HOLDFAST_CAPACITY'] = '96M';
  cluster = await startLocalCluster({ peers: 3, mounts: false, timeScale: 0.1 });
  delete process.env['HOLDFAST_CAPACITY'];
  await cluster.peer(0).startMount();
  await cluster.untilSettled();
});
afterAll(() => cluster?.close());

// With one volume, another shard has never had a command. It is asked too before bytes go for good.
it('a cluster with a single volume gets the space of a removed file back on all peers', async () => {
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

// Every mount has to say of each file that it does not have it open, and hears of a whole batch at once.
it('files that are removed by the thousand count no more, although another host has the volume mounted', async () => {
  // A new leader would tell of all files again, and so make up for what was lost.
  await until('each shard to have a leader of its own', async () => {
    const leaders = await Promise.all([0, 1, 2].map((shard) => cluster.leaderOfShard(shard)));
    return new Set(leaders).size === leaders.length;
  });
  await cluster.peer(1).startMount();
  const volume = await cluster.volume('many');
  await readdir(join(cluster.peer(1).mountPath, 'many'));
  const directory = join(volume, 'd');
  await mkdir(directory);
  for (let file = 0; file < 3_000; file++) await writeFile(join(directory, String(file)), '');
  const usedInodes = async (): Promise<number> => {
    const { files, ffree } = await statfs(volume);
    return files - ffree;
  };
  await until('all files to count', async () => (await usedInodes()) === 3_002);
  await promisify(execFile)('rm', ['-r', directory]);
  await until('only the root to be left', async () => (await usedInodes()) === 1);
});
