import { type ExtentWrite, type InodeNumber, LIMITS } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { check } from '../check/check.ts';
import { freedChunks } from '../gc/background.ts';
import { chunkExtent, chunkId, TestShard } from '../test-shard.ts';

/** A volume that chunk 1 fills up to its quota. */
function fullVolume() {
  const shard = new TestShard({ quotaBytes: 100 });
  const { ino } = shard.create('f');
  shard.write(ino, chunkExtent(0, 100, 1));
  const plain = { op: 'write-extents', ino, append: false, killPrivileges: false } as const;
  const write = (extents: ExtentWrite[], how = {}) => shard.code({ ...plain, extents, ...how });
  const freed = async () => (await freedChunks(shard.state, 0, 100)).map(({ chunk }) => chunk);
  return { shard, write, freed };
}

describe('the chunk of a write', () => {
  it.each([
    ['the quota refuses it', 'EDQUOT', 100, {}],
    ['the file is gone', 'ESTALE', 0, { ino: 99 as InodeNumber }],
    ['the file would be too long', 'EFBIG', LIMITS.fileBytesMax - 50, { append: true }],
    ['its mapped pages lie behind the end', 'ok', 100, { keepSize: true }],
  ])('is freed when %s', async (_, code, offset, how) => {
    const { shard, write, freed } = fullVolume();
    expect(write([chunkExtent(offset, 10, 2)], how)).toBe(code);
    expect(await freed()).toEqual([chunkId(2)]);
    expect(await shard.view({ view: 'space' })).toMatchObject({ usedBytes: 100 });
    expect(await check(shard.state)).toEqual([]);
  });

  it('is freed, and replaces nothing, when a later part of the write is refused', async () => {
    const { shard, write, freed } = fullVolume();
    expect(write([chunkExtent(0, 100, 2), chunkExtent(2 ** 53 - 1, 1, 3)])).toBe('EFBIG');
    expect(await freed()).toEqual([chunkId(2), chunkId(3)]);
    expect(await check(shard.state)).toEqual([]);
  });

  it('stays when a file shows it', async () => {
    const { write, freed } = fullVolume();
    expect(write([chunkExtent(100, 100, 1)])).toBe('EDQUOT');
    expect(write([chunkExtent(100, 10, 2), chunkExtent(0, 10, 2)], { keepSize: true })).toBe('ok');
    expect(await freed()).toEqual([]);
  });
});
