import { describe, expect, it, vi } from 'vitest';
import { check, freedChunks } from '../index.ts';
import { chunkExtent, chunkId, TestShard } from '../test-shard.ts';
import { PieceList } from './piece-list.ts';

describe('several changes of a region in one command', () => {
  it('free stored chunks before those that never showed, as all replicas must', async () => {
    const shard = new TestShard();
    const { ino } = shard.create('f');
    shard.write(ino, chunkExtent(10, 10, 1));
    shard.write(ino, chunkExtent(0, 10, 2), chunkExtent(0, 20, 3));
    const freed = await freedChunks(shard.state, 0, 10);
    expect(freed.map(({ chunk }) => chunk)).toEqual([chunkId(1), chunkId(2)]);
  });

  it('do not copy its stored form for each', async () => {
    const shard = new TestShard();
    const { ino } = shard.create('f');
    shard.write(ino, chunkExtent(0, 2000, 1));
    const changed = vi.spyOn(PieceList.prototype, 'changed');
    shard.write(ino, ...Array.from({ length: 1000 }, (_, at) => chunkExtent(2 * at, 1, 2)));
    const copies = changed.mock.calls.length;
    changed.mockRestore();
    expect(copies).toBeLessThan(50);
    const { extents } = await shard.view({ view: 'extents', ino, offset: 0, length: 2000 });
    expect(extents).toHaveLength(2000);
    expect(await check(shard.state)).toEqual([]);
  });
});
