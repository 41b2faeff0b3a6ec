import { ROOT_INODE } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { check } from '../check/check.ts';
import { inodeKey } from '../format/keys.ts';
import { planReclaim } from '../gc/background.ts';
import { chunkExtent, chunkId, inlineExtent, TestShard } from '../test-shard.ts';

const MiB = 2 ** 20;

function rollBack(shard: TestShard, snapshot: string, keep: string): void {
  shard.internal({ op: 'rollback-volume', snapshot, keep });
  shard.do({ op: 'acknowledge-rollback' });
}

it('leaves a snapshot its bytes when a file was cut just before a second rollback', async () => {
  const shard = new TestShard();
  const { ino } = shard.create('f');
  const fill = (chunk: number): void => {
    for (let region = 0; region <= 200; region++)
      shard.write(ino, chunkExtent(region * MiB, 100, chunk));
  };
  fill(1);
  shard.do({ op: 'create-snapshot', name: 'a' });
  rollBack(shard, 'a', 'first');
  fill(2);
  const at = shard.do({ op: 'create-snapshot', name: 'b' }).snapshot!.generation;
  fill(3);
  shard.do({ op: 'set-attributes', ino, size: 10 });
  rollBack(shard, 'b', 'second');
  shard.do({ op: 'remove-snapshot', name: 'second' });
  await shard.reclaimAll(64);
  const look = { view: 'extents', ino, offset: 10 * MiB, length: 100 } as const;
  for (const wanted of [look, { ...look, at }])
    expect((await shard.view(wanted)).extents).toMatchObject([{ source: { chunk: chunkId(2) } }]);
  expect(await check(shard.state)).toEqual([]);
});

it('buries the orphans of a closed tree first, also when another tree has filled the plan', async () => {
  const shard = new TestShard();
  shard.do({ op: 'create-snapshot', name: 'a' });
  for (let file = 0; file < 300; file++)
    shard.write(shard.create(String(file)).ino, inlineExtent(0, 'x'));
  rollBack(shard, 'a', 'first');
  shard.do({ op: 'create-snapshot', name: 'b' });
  shard.create('open');
  shard.do({ op: 'unlink', parent: ROOT_INODE, name: 'open' });
  rollBack(shard, 'a', 'second');
  shard.do({ op: 'remove-snapshot', name: 'second' });
  await shard.reclaimAll(64);
  shard.do({ op: 'close-session' });
  await shard.reclaimAll(64);
  expect(await check(shard.state)).toEqual([]);
});

it('drops the mark of an orphan whose inode is gone from a closed tree', async () => {
  const shard = new TestShard();
  shard.do({ op: 'create-snapshot', name: 'a' });
  const { ino } = shard.create('open');
  shard.do({ op: 'unlink', parent: ROOT_INODE, name: 'open' });
  rollBack(shard, 'a', 'first');
  shard.do({ op: 'remove-snapshot', name: 'first' });
  shard.internal({ op: 'reclaim', keys: [inodeKey(shard.volume, ino)] });
  await shard.reclaimAll(64);
  expect(await check(shard.state)).toEqual([]);
});

it('takes no harm from the plan of a former leader that comes after later ones', async () => {
  const shard = new TestShard();
  const { ino } = shard.create('f');
  shard.write(ino, chunkExtent(200 * MiB, 100, 1));
  shard.do({ op: 'set-attributes', ino, size: 10 });
  shard.do({ op: 'create-snapshot', name: 'a' });
  rollBack(shard, 'a', 'first');
  shard.write(ino, inlineExtent(10, 'more'));
  rollBack(shard, 'a', 'second');
  const late = await planReclaim(shard.state, 64);
  await shard.reclaimAll(64);
  shard.internal(late!);
  expect(await check(shard.state)).toEqual([]);
});
