import { createHash } from 'node:crypto';
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import {
  type ChunkId,
  codeForLength,
  type ErasureCode,
  HoldfastError,
  stripeOf,
} from '@holdfast/protocol';
import { expect, test } from 'vitest';
import { type ChunkShare, ShareCollector, splitChunk } from './coding.ts';
import { gatherParts } from './gather.ts';

const BLOCK = 65_536;
const CODES = [2, 3, 4].flatMap((data) => [1, 2].map((parity) => ({ data, parity })));
const noise = (outputLength: number) => createHash('shake256', { outputLength }).digest();

/** What each part gives for a range. */
function sharesOf(bytes: Buffer, code: ErasureCode, range: { offset: number; length: number }) {
  const shape = { ...code, length: bytes.length, blocks: blockChecksums(bytes), replicas: 3 };
  const { offset, length } = stripeOf(shape, range);
  return splitChunk(bytes, code).map(
    (part, index): ChunkShare => ({
      part: { ...shape, index },
      bytes: part.subarray(offset, offset + length),
    }),
  );
}

test.for(CODES)(
  'each set of $data parts of $data+$parity gives each range, and no smaller set does',
  (widest) => {
    for (const length of [widest.data * BLOCK, (2 * widest.data - 2) * BLOCK + 3]) {
      const [bytes, code] = [noise(length), codeForLength(widest, length) as ErasureCode];
      const ranges = [
        [0, length],
        [BLOCK + 5, 100],
        [length - 2, 2],
        [length / 2 - 999, 2_000],
      ];
      for (const [offset = 0, size = 0] of ranges.map((range) => range.map(Math.floor))) {
        const range = { offset, length: size };
        const shares = sharesOf(bytes, code, range);
        for (let bits = 0; bits < 2 ** shares.length; bits++) {
          const [collector, left] = [
            new ShareCollector(range),
            shares.filter((_, at) => bits & (1 << at)),
          ];
          const found = left
            .values()
            .map((share) => collector.add(share))
            .find(Boolean);
          const isRight = found && bytes.subarray(offset, offset + size).equals(found);
          expect(isRight, `${length} ${offset} ${bits}`).toBe(
            left.length >= code.data || undefined,
          );
        }
      }
    }
  },
);

test('a sum that is wrong in spite of its own checksum gives no bytes, and the other sum helps out', () => {
  const [bytes, range] = [noise(2 * BLOCK), { offset: 0, length: BLOCK }];
  const [, second, p, q] = sharesOf(bytes, { data: 2, parity: 2 }, range) as ChunkShare[];
  const collector = new ShareCollector(range);
  collector.add(second as ChunkShare);
  expect(collector.add({ ...p, bytes: noise(BLOCK).reverse() })).toBeUndefined();
  expect(bytes.subarray(0, BLOCK).equals(collector.add(q as ChunkShare) as Uint8Array)).toBe(true);
});

test('a gathering asks no more hosts than it needs, and goes on without those that fail or hang', async () => {
  const [bytes, range] = [noise(4 * BLOCK), { chunk: '' as ChunkId, offset: 0, length: 4 * BLOCK }];
  const shares = sharesOf(bytes, { data: 4, parity: 2 }, range);
  const gather = async (failing: number[], hanging?: number) => {
    const [asked, overtaken]: [number[], number[]] = [[], []];
    const found = await gatherParts(range, {
      hosts: [...shares.keys()],
      atOnce: 4,
      ...(hanging !== undefined && { hedgeMs: 1 }),
      onOvertaken: (host) => overtaken.push(host),
      ask(host) {
        asked.push(host);
        if (host === hanging) return new Promise(() => {});
        return failing.includes(host)
          ? Promise.reject(new Error())
          : Promise.resolve(shares[host] as ChunkShare);
      },
    });
    return {
      isRead: found instanceof Uint8Array && bytes.equals(found),
      asked: asked.length,
      overtaken,
    };
  };
  expect(await gather([])).toEqual({ isRead: true, asked: 4, overtaken: [] });
  expect(await gather([1])).toEqual({ isRead: true, asked: 5, overtaken: [] });
  expect(await gather([1], 0)).toEqual({ isRead: true, asked: 6, overtaken: [0] });
  expect(await gather([0, 2, 5])).toMatchObject({ isRead: false, asked: 6 });
});

test('a gathering goes block by block when parts are damaged in different stripes', async () => {
  const bytes = noise(6 * BLOCK - 5);
  const gather = (badStripes: number[]) =>
    gatherParts(
      { chunk: '' as ChunkId, offset: 7, length: bytes.length - 7 },
      {
        hosts: [0, 1, 2],
        atOnce: 2,
        async ask(host, range) {
          const { offset, length } = stripeOf({ data: 2, length: bytes.length }, range);
          const bad = (badStripes[host] as number) * BLOCK;
          if (bad >= offset && bad < offset + length) throw new HoldfastError('CORRUPT');
          return sharesOf(bytes, { data: 2, parity: 1 }, range)[host] as ChunkShare;
        },
      },
    );
  expect(bytes.subarray(7).equals((await gather([0, 1, 2])) as Uint8Array)).toBe(true);
  expect(await gather([1, 1, 2])).not.toBeInstanceOf(Uint8Array);
});
