import type { ChunkId, Extent } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { chunkRangesOf } from './chunk-ranges.ts';

function part(chunk: string, chunkOffset: number, length: number): Extent {
  const source = { chunk: chunk as ChunkId, chunkOffset, chunkLength: 400_000 };
  return { offset: 0, length, source: { kind: 'chunk', ...source } };
}

it('joins near parts of a chunk, and keeps the order of chunks', () => {
  const hole: Extent = { offset: 0, length: 9, source: { kind: 'zero', allocated: false } };
  const extents = [
    part('b', 300, 10),
    hole,
    part('a', 0, 5),
    part('b', 300_000, 10),
    part('b', 100, 10),
    part('b', 302, 2),
  ];
  expect(chunkRangesOf(extents)).toMatchObject([
    { chunk: 'b', from: 100, to: 310 },
    { chunk: 'b', from: 300_000, to: 300_010 },
    { chunk: 'a', from: 0, to: 5 },
  ]);
});
