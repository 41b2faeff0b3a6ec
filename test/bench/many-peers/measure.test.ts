import { expect, it } from 'vitest';
import { simulate } from './measure.ts';

async function expectToScale(peers: number, volumes: number): Promise<void> {
  const { cluster, figures } = await simulate(peers, volumes);
  const { atRest, join, death, drain } = figures;
  expect(cluster.status()).toMatchObject({ health: 'ok', volumes });
  expect(cluster.receivedMap).toEqual(cluster.map);
  expect(atRest).toMatchObject({ volumeShards: peers / 2, keepsWorking: true });
  expect(atRest.replicasOfPeerMax).toBeLessThanOrEqual(5);
  expect(atRest.mapBytes).toBeLessThan(300_000);
  for (const { movedPercent, maps, mapBytes } of [join, death, drain]) {
    // No more than the share of the peer that comes or goes.
    expect(movedPercent).toBeLessThan(110 / (peers - 1));
    expect(mapBytes / maps).toBeLessThan(atRest.mapBytes / 4);
  }
  const byShard = Map.groupBy(cluster.state.volumes, ({ record }) => record.shard);
  const counts = Array.from(byShard.values(), ({ length }) => length);
  expect(counts).toEqual(Array(peers / 2).fill((2 * volumes) / peers));
}

it('a dozen peers spread shards and volumes, and move and send no more than they must', () =>
  expectToScale(12, 120));

it('so do a hundred peers with 10,000 volumes', { tags: 'long' }, () => expectToScale(100, 10_000));
