// @module-tag long
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startLocalCluster } from '../demo/local-cluster.ts';

it('a fifth peer brings a third volume shard, which a running mount uses and which outlives its leader', async () => {
  const cluster = await startLocalCluster({ peers: 3, mounts: false });
  onTestFinished(() => cluster.close());
  await cluster.peer(0).startMount();
  const data = randomBytes(100_000);
  for (const name of ['one', 'two'])
    await writeFile(join(await cluster.volume(name), 'file'), data);
  await cluster.grow(5);
  await cluster.untilSettled();
  const { shards } = await cluster.peer(0).status();
  expect(shards.map(({ members }) => members.length)).toEqual([5, 5, 5, 5]);

  const path = join(await cluster.volume('three'), 'file');
  const listed = await cluster.peer(0).holdfast('--json', 'volume', 'ls');
  expect(JSON.parse(listed)).toContainEqual(expect.objectContaining({ name: 'three', shard: 3 }));
  await writeFile(path, data, { flush: true });
  await (await cluster.leaderOf('three')).killNode();
  await cluster.peer(1).startMount();
  for (const name of ['one', 'two', 'three'])
    expect(data.equals(await readFile(join(cluster.peer(1).mountPath, name, 'file')))).toBe(true);
});
