// @module-tag long
/** A volume with `erasure=2` on six hosts, which come and go. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { CodedCluster } from './coded-cluster.ts';
import { holdfast } from './command-line.ts';
import { damage, placesOf } from './segment-damage.ts';

const [MIB, BLOCK] = [2 ** 20, 2 ** 16];
vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });

let site: CodedCluster;
beforeAll(async () => {
  site = await CodedCluster.start(6);
  await site.holdfast('volume', 'create', 'films', '--erasure', '2');
  await site.write('films/first', 32 * MIB);
  await site.untilTimes('films', 1.5);
});
afterAll(() => site?.cluster.close());

const run = (...words: string[]) =>
  holdfast(['--data', site.cluster.peer(0).dataDirectory, ...words]);

/** Kills peers, has all read, and starts them again. */
async function differingWithout(...indexes: number[]): Promise<string[]> {
  const peers = indexes.map((index) => site.cluster.peer(index));
  await Promise.all(peers.map((peer) => peer.killNode()));
  try {
    return await site.differing();
  } finally {
    await site.restart(peers);
  }
}

it('reads without any two hosts', async () => {
  expect(await differingWithout(1, 2)).toEqual([]);
  expect(await differingWithout(3, 5)).toEqual([]);
});

it('moves parts to a host that takes the place of another', async () => {
  await site.cluster.addPeer();
  await site.cluster.untilSettled();
  await site.holdfast('node', 'drain', 'h2');
  await site.holdfast('node', 'rm', 'h2');
  await site.cluster.peer(1).killNode();
  await site.untilTimes('films', 1.5);
});

it('ends a drain to five hosts only when the data is as safe on those', async () => {
  await site.holdfast('node', 'drain', 'h7');
  await site.holdfast('node', 'rm', 'h7');
  await site.cluster.peer(6).killNode();
  const away = [site.cluster.peer(2), site.cluster.peer(3)];
  await Promise.all(away.map((peer) => peer.killNode()));
  expect(await site.differing()).toEqual([]);
  for (const peer of away) peer.startNode();
  await until(
    'the hosts',
    async () => (await site.cluster.peer(0).status()).health === 'ok',
    240_000,
  );
  await site.untilTimes('films', 1.75);
  expect(await run('fsck', '--read-data')).toMatchObject({ status: 0 });
});

it('gives an error when too many parts are damaged, and fsck names the file', async () => {
  await site.holdfast('volume', 'create', 'clips', '--erasure', '2');
  const lost = await site.write('clips/lost', MIB);
  await site.untilTimes('clips', 1.75);
  // The first block of each data part. Stopped peers cannot repair one before the last is damaged.
  await site.cluster.stop();
  for (const { dataDirectory } of site.cluster.peers)
    for (const offset of [0, 3 * BLOCK, 6 * BLOCK])
      if (placesOf(dataDirectory, lost, offset).length > 0) damage(dataDirectory, lost, offset);
  const left = site.cluster.peers.filter(({ name }) => !['h2', 'h7'].includes(name));
  for (const peer of left) peer.startNode();
  for (const peer of left) await peer.ready();
  await site.cluster.peer(0).startMount();
  const path = join(site.cluster.peer(0).mountPath, 'clips/lost');
  await expect(readFile(path).then(({ length }) => length)).rejects.toMatchObject({ code: 'EIO' });
  expect((await run('fsck', '--read-data')).stdout).toContain('/lost');
});
