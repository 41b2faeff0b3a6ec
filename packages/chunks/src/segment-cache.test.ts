import type { ChunkId } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { type ChunkOrigin, memoryForSegment, SegmentCache } from './segment-cache.ts';

const BLOCK = 64 * 1024;
const SEGMENT = 256 * 1024;
const MIB = 2 ** 20;
const CHUNK = 'a'.repeat(32) as ChunkId;

/** Chunks whose bytes tell where they lie, and what was asked for of them. */
function origin(chunkBytes: number) {
  const whole = Buffer.alloc(chunkBytes);
  for (let at = 0; at + 4 <= chunkBytes; at += 4) whole.writeUInt32LE(at, at);
  const asked: string[] = [];
  const failures: Error[] = [];
  const read = (chunk: ChunkId, offset: number, length: number): Promise<Uint8Array> => {
    asked.push(`${chunk.slice(0, 1)} ${offset} ${length}`);
    const failure = failures.shift();
    if (failure !== undefined) return Promise.reject(failure);
    return Promise.resolve(Buffer.from(whole.subarray(offset, offset + length)));
  };
  return { whole, asked, failures, read };
}

describe('reading through the cache', () => {
  it('shows the bytes of any stretch, across segments and at the ends', async () => {
    const from = origin(3 * SEGMENT + 1_000);
    const cache = new SegmentCache(from, 16 * SEGMENT);
    const stretches = [
      [0, 4],
      [SEGMENT - 1, 2],
      [SEGMENT, SEGMENT],
      [100, 3 * SEGMENT + 900],
      [3 * SEGMENT + 999, 1],
    ] as const;
    for (const [offset, length] of stretches) {
      const pieces = await cache.read(CHUNK, from.whole.length, offset, length);
      expect(
        Buffer.concat(pieces).equals(from.whole.subarray(offset, offset + length)),
        `${offset}`,
      ).toBe(true);
    }
    expect(from.asked).toHaveLength(4);
  });

  it('takes small reads from an origin that has them at once, and lends their memory until the reader is done', async () => {
    const from = origin(MIB);
    const readNow: ChunkOrigin['readNow'] = ({ offset, length }, memory) =>
      memory.subarray(0, from.whole.copy(memory, 0, offset, offset + length));
    const cache = new SegmentCache({ ...from, readNow }, 16 * MIB);
    const [slow] = await cache.read(CHUNK, MIB, 40, 8, new Promise(() => {}));
    for (let offset = 0; offset < MIB; offset += 4_096) {
      const pieces = await cache.read(CHUNK, MIB, offset, 8, Promise.resolve());
      expect(pieces).toEqual([from.whole.subarray(offset, offset + 8)]);
    }
    expect(slow).toEqual(from.whole.subarray(40, 48));
    expect([from.asked, cache.bytes]).toEqual([[], 0]);
  });

  it('shows all of a chunk that an earlier reader knew when it was shorter', async () => {
    const from = origin(MIB);
    const cache = new SegmentCache(from, 16 * MIB);
    await cache.read(CHUNK, SEGMENT + 100, SEGMENT, 100);
    const pieces = await cache.read(CHUNK, MIB, SEGMENT, 200);
    expect(Buffer.concat(pieces).equals(from.whole.subarray(SEGMENT, SEGMENT + 200))).toBe(true);
  });

  it('asks for a MiB at once when most of it is wanted, and for less otherwise', async () => {
    const from = origin(3 * MIB - 100);
    const cache = new SegmentCache(from, 16 * MIB);
    const [offset, length] = [MIB - 8, 2 * MIB - 92];
    const pieces = await cache.read(CHUNK, from.whole.length, offset, length);
    expect(Buffer.concat(pieces).equals(from.whole.subarray(offset))).toBe(true);
    await cache.read(CHUNK, from.whole.length, MIB + SEGMENT, 8);
    expect(from.asked).toEqual([
      `a ${3 * SEGMENT} ${SEGMENT}`,
      `a ${MIB} ${MIB}`,
      `a ${2 * MIB} ${MIB - 100}`,
    ]);
  });

  it('asks for only a block when it is full, unless reads come back to the chunk', async () => {
    const from = origin(4 * MIB);
    const cache = new SegmentCache(from, 4 * MIB);
    await cache.read(CHUNK, 4 * MIB, 0, 4 * MIB);
    for (const [chunk, at] of [
      ['b', BLOCK + 8],
      ['b', BLOCK],
      ['b', 0],
      ['c', 0],
      ['d', 0],
      ['b', MIB],
    ] as const) {
      const pieces = await cache.read(chunk as ChunkId, 4 * MIB, at, 4);
      expect(Buffer.concat(pieces).readUInt32LE()).toBe(at);
    }
    expect(from.asked.slice(4)).toEqual([
      `b ${BLOCK} ${BLOCK}`,
      `b 0 ${SEGMENT}`,
      `c 0 ${BLOCK}`,
      `d 0 ${BLOCK}`,
      `b ${MIB} ${BLOCK}`,
    ]);
  });

  it('asks for blocks from the start when it is told that reads are scattered', async () => {
    const from = origin(MIB);
    const cache = new SegmentCache(from, 16 * MIB, { isScattered: true });
    await cache.read(CHUNK, MIB, SEGMENT, SEGMENT);
    const pieces = await cache.read(CHUNK, MIB, BLOCK - 4, 8);
    expect(Buffer.concat(pieces)).toEqual(from.whole.subarray(BLOCK - 4, BLOCK + 4));
    expect(from.asked.slice(1)).toEqual([`a 0 ${BLOCK}`, `a ${BLOCK} ${BLOCK}`]);
  });

  it('shows what it keeps itself: nothing is copied', async () => {
    const from = origin(SEGMENT);
    const cache = new SegmentCache(from, 16 * SEGMENT);
    const [one] = await cache.read(CHUNK, SEGMENT, 0, 8);
    const [other] = await cache.read(CHUNK, SEGMENT, 4, 8);
    expect(one?.buffer).toBe(other?.buffer);
  });

  it('asks again for what could not be had', async () => {
    const from = origin(SEGMENT);
    const cache = new SegmentCache(from, 16 * SEGMENT);
    from.failures.push(new Error('no replica'));
    await expect(cache.read(CHUNK, SEGMENT, 0, 8)).rejects.toThrow('no replica');
    expect(cache.bytes).toBe(0);
    const [bytes] = await cache.read(CHUNK, SEGMENT, 0, 8);
    expect(bytes).toHaveLength(8);
  });

  it('keeps to its bound with chunks of any length', async () => {
    const small = origin(4_096);
    const cache = new SegmentCache(small, 10 * 4_096);
    for (let i = 0; i < 50; i++) {
      await cache.read(`${i}`.padStart(32, '0') as ChunkId, 4_096, 0, 4_096);
    }
    expect(cache.bytes).toBe(10 * 4_096);
  });

  it('keeps 32,768 segments at most, and drops the longest unused', async () => {
    const tiny = origin(4);
    const cache = new SegmentCache(tiny, MIB);
    for (let i = 0; i < 40_000; i++) {
      await cache.read(CHUNK, 4, 0, 4);
      await cache.read(`${i}`.padStart(32, '0') as ChunkId, 4, 0, 4);
    }
    expect(cache.bytes).toBe(32_768 * 4);
    expect(tiny.asked.filter((ask) => ask.startsWith('a'))).toHaveLength(1);
  });
});

describe.each([MIB, BLOCK])('the memory of %i bytes that are dropped', (size) => {
  /** What a reader got of one chunk, after others have read so many more that it is long dropped. */
  async function afterMoreReads(done: Promise<void> | undefined): Promise<Uint8Array | undefined> {
    const read = async (chunk: ChunkId, _offset: number, length: number) =>
      memoryForSegment(length).fill(chunk.slice(0, 1));
    const cache = new SegmentCache({ read }, size);
    const [first] = await cache.read(CHUNK, MIB, 0, size, done);
    await cache.read(CHUNK, MIB, 0, size, Promise.resolve());
    for (const digit of '1234')
      await cache.read(digit.repeat(32) as ChunkId, MIB, 0, size, Promise.resolve());
    return first?.subarray(0, 1);
  }

  it('gets the next bytes when all its readers are done', async () => {
    expect(String(await afterMoreReads(Promise.resolve()))).toMatch(/\d/);
    for (const bytes of [SEGMENT, 100]) expect(memoryForSegment(bytes)).toHaveLength(bytes);
  });

  it('stays as it is for a reader who is not done, or never says so', async () => {
    expect(String(await afterMoreReads(new Promise(() => {})))).toBe('a');
    expect(String(await afterMoreReads(undefined))).toBe('a');
  });
});

describe('bringing bytes ahead', () => {
  it('asks once for what is read later', async () => {
    const from = origin(4 * SEGMENT);
    const cache = new SegmentCache(from, 16 * SEGMENT);
    cache.ahead(CHUNK, 4 * SEGMENT, SEGMENT + 5, 2 * SEGMENT);
    expect(from.asked.map((ask) => ask.split(' ')[1])).toEqual(
      [SEGMENT, 2 * SEGMENT, 3 * SEGMENT].map(String),
    );
    await cache.read(CHUNK, 4 * SEGMENT, SEGMENT, 3 * SEGMENT);
    expect(from.asked).toHaveLength(3);
  });

  it('tells nobody of a failure, and leaves it to whoever reads', async () => {
    const from = origin(SEGMENT);
    const cache = new SegmentCache(from, 16 * SEGMENT);
    from.failures.push(new Error('no replica'));
    cache.ahead(CHUNK, SEGMENT, 0, 10);
    await Promise.resolve();
    await new Promise(setImmediate);
    expect(cache.bytes).toBe(0);
    expect(await cache.read(CHUNK, SEGMENT, 0, 10)).toHaveLength(1);
  });

  it('has no more than a bound on its way', () => {
    const from = origin(0);
    const never = { read: () => new Promise<Uint8Array>(() => {}) };
    const cache = new SegmentCache(never, 2 ** 40);
    for (let i = 0; i < 100; i++)
      cache.ahead(`${i}`.padStart(32, '0') as ChunkId, 2 ** 20, 0, 2 ** 20);
    expect(cache.bytes).toBe(32 * 2 ** 20);
    expect(from.asked).toHaveLength(0);
  });
});
