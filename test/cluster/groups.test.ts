/** Several volumes at one instant, while a program writes to them in turn on three hosts. */
import { join } from 'node:path';
import type { ClusterClient } from '@holdfast/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listDirectory } from '../../packages/dashboard-server/src/snapshot-files.ts';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { AlternatingWriter, isOfOneInstant } from './alternating-writer.ts';
import { AttachingHost } from './attaching-host.ts';

/** In the order in which they are written. `shop_db` is a block volume. */
const SHOP = ['shop_uploads', 'shop_db', 'shop_log'];

let cluster: LocalCluster;
let blockHost: AttachingHost;
let client: ClusterClient;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  await cluster.untilFormed();
  blockHost = new AttachingHost(cluster.peer(1));
  await Promise.all([cluster.peer(0).startMount(), blockHost.start()]);
  client = await connectToCluster(cluster.peer(0).dataDirectory);
  await client.volumes.create('shop_uploads', {});
  await client.volumes.create('shop_db', { type: 'block', quotaBytes: 2 ** 27 });
  await client.volumes.create('shop_log', {});
});
afterAll(async () => {
  await client?.close();
  await blockHost?.close();
  await cluster?.close();
});

/** Attaches the block volume, and writes until the result is disposed of. */
async function writing(): Promise<{ writer: AlternatingWriter } & AsyncDisposable> {
  const stack = new AsyncDisposableStack();
  const use = { Name: 'shop_db', ID: 'test' };
  const folders = [
    join(cluster.peer(0).mountPath, 'shop_uploads'),
    await blockHost.docker('Mount', use),
    blockHost.path('shop_log'),
  ];
  stack.defer(async () => void (await blockHost.docker('Unmount', use)));
  const writer = stack.use(new AlternatingWriter(folders.map((folder) => join(folder, 'count'))));
  await writer.goesOn();
  return Object.assign(stack, { writer });
}

/** The sizes of the writer's files in a snapshot. */
function sizesAt(snapshot: string, volumes = SHOP): Promise<number[]> {
  const sizeIn = async (name: string): Promise<number> => {
    const place = { name, snapshot, path: '' };
    const { entries } = await listDirectory(client, place, new AbortController().signal);
    return Number(entries.find((entry) => entry.name === 'count')?.size);
  };
  return Promise.all(volumes.map(sizeIn));
}

describe('a snapshot of a group', () => {
  it('never shows a later write without the earlier one', { tags: 'kernel' }, async () => {
    const [uploads, db] = await Promise.all(SHOP.map((name) => client.volumes.byName(name)));
    expect(uploads?.shard).not.toBe(db?.shard);
    await using shop = await writing();
    for (let round = 0; round < 8; round++) {
      await shop.writer.goesOn();
      const before = shop.writer.rounds;
      const taken = await client.snapshots.createGroup(SHOP, `round-${round}`);
      expect(new Set(taken.map(({ timeNs }) => timeNs)).size).toBe(1);
      const sizes = await sizesAt(`round-${round}`);
      expect(sizes).toSatisfy(isOfOneInstant);
      expect(Math.min(...sizes)).toBeGreaterThanOrEqual(before);
    }
  });
});
