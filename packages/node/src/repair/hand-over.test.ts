import type { ClusterMap, PartitionId } from '@holdfast/protocol';
import { expect, it, vi } from 'vitest';
import { HandOver, type HandOverParts } from './hand-over.ts';
import type { ChunkPage } from './listings.ts';

it.each([
  [[2], 0],
  [[2, 1], 1],
])('lists the second replica of chunks with %j copies %i times', async (numbers, listings) => {
  const list = vi.fn<() => Promise<ChunkPage>>(async () => ({ chunks: [], end: true }));
  const digests = { of: () => ({}), byCopies: () => numbers.map((copies) => [copies]) };
  const peers = { hasAnswered: () => true, epochOf: () => 1 };
  const parts = { self: 2, store: { digests, list }, peers } as unknown as HandOverParts;
  const map = { epoch: 1, partitions: [{ replicas: [1, 2] }] } as unknown as ClusterMap;
  await new HandOver(parts).run(0 as PartitionId, map, () => false);
  expect(list).toHaveBeenCalledTimes(listings);
});
