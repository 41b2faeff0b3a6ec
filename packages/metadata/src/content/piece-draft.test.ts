import { describe, expect, it } from 'vitest';
import { freedChunks } from '../index.ts';
import { chunkExtent, chunkId, TestShard } from '../test-shard.ts';

describe('several changes of a region in one command', () => {
  it('free stored chunks before those that never showed, as all replicas must', async () => {
    const shard = new TestShard();
    const { ino } = shard.create('f');
    shard.write(ino, chunkExtent(10, 10, 1));
    shard.write(ino, chunkExtent(0, 10, 2), chunkExtent(0, 20, 3));
    const freed = await freedChunks(shard.state, 0, 10);
    expect(freed.map(({ chunk }) => chunk)).toEqual([chunkId(1), chunkId(2)]);
  });
});
