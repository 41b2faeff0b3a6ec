import { FEATURE_LEVEL, ROOT_VOLUME, type ShardId } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { eventually, TestCluster } from '../testing/peers.ts';

const [FIRST, ADDED] = [1, 3] as [ShardId, ShardId];

it('a shard that is added has the level and the GC watermark of the cluster, also after a restart', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  const { core } = cluster.peer('n1');
  await core.runInShard(FIRST, ROOT_VOLUME, { op: 'raise-gc-watermark', before: 1_234 });
  await core.registry.execute({ op: 'add-shard', shard: ADDED, members: [core.self] });
  await eventually('the shard is open', () => core.map.current?.shards[ADDED]?.isOpening !== true);
  expect(core.shardLevel(ADDED)).toBe(FEATURE_LEVEL);
  await cluster.stop('n1');
  const { queryShard } = (await cluster.start('n1')).core;
  const view = { view: 'known-chunks', chunks: [] } as const;
  expect(await queryShard(ADDED, ROOT_VOLUME, view)).toMatchObject({ gcWatermark: 1_234 });
});
