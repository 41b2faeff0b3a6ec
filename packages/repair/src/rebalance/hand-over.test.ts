import {
  type ClusterMap,
  HoldfastError,
  type PartitionId,
  type PeerNumber,
} from '@holdfast/protocol';
import { expect, it, vi } from 'vitest';
import type { ChunkPage } from '../anti-entropy/listings.ts';
import { holdingsOf } from '../holdings.ts';
import { HandOver, type HandOverParts } from './hand-over.ts';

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

it.each(['list', 'push', 'verify', 'the other copy', 'the other number'])(
  'comes back to a spare copy when %s has failed',
  async (step) => {
    const partition = 0 as PartitionId;
    const self = 2 as PeerNumber;
    const map = {
      epoch: 1,
      peers: [],
      partitions: [{ replicas: [1, 2] }],
    } as unknown as ClusterMap;
    const chunk = '0'.repeat(32);
    let failing = step;
    let hasAnswered = true;
    const failed = (): undefined => {
      hasAnswered = false;
    };
    const release = vi.fn<(chunks: readonly string[]) => Promise<void>>();
    const handOver = new HandOver({
      self,
      map: () => map,
      store: {
        digests: { of: () => ({}), byCopies: () => [[1]], nonEmpty: () => [partition] },
        list: async () => ({ chunks: [{ chunk, length: 1, copies: 1 }], end: true }),
        release,
      },
      peers: { hasAnswered: () => hasAnswered, epochOf: () => 1, failed },
      call: async () => {
        if (failing === 'list') throw new HoldfastError('UNREACHABLE');
        return { header: { chunks: [], end: true } };
      },
      transfer: {
        push: async () => (failing === 'push' ? 'failed' : 'stored'),
        verified: async () => {
          if (failing === 'verify') return failed();
          // The replica answers, but its copy has rotted, or it has not heard of the lower number.
          if (failing === 'the other copy') return undefined;
          return failing === 'the other number' ? 2 : 1;
        },
      },
      metrics: { droppedChunks: { inc: () => {} } },
      log: { debug: () => {} },
    } as unknown as HandOverParts);
    handOver.expect([partition]);
    await handOver.run(partition, map, () => false);
    expect(handOver.strays(holdingsOf(map, self))).toEqual([partition]);
    failing = '';
    hasAnswered = true;
    await handOver.run(partition, map, () => false);
    expect(release).toHaveBeenLastCalledWith([chunk], expect.any(Function));
    expect(handOver.strays(holdingsOf(map, self))).toEqual([]);
  },
);

it('has a replica read its copy ever more seldom while that keeps a higher number', async () => {
  const [partition, self] = [0 as PartitionId, 2 as PeerNumber];
  const map = { epoch: 1, peers: [], partitions: [{ replicas: [1, 2] }] } as unknown as ClusterMap;
  const page = { chunks: [{ chunk: '0'.repeat(32), length: 1, copies: 1 }], end: true };
  const verified = vi.fn<() => Promise<number>>(async () => 2);
  const handOver = new HandOver({
    self,
    map: () => map,
    store: {
      digests: { of: () => ({}), byCopies: () => [[1]], nonEmpty: () => [partition] },
      list: async () => page,
      release: async () => {},
    },
    peers: { hasAnswered: () => true, epochOf: () => 1 },
    call: async () => ({ header: page }),
    transfer: { verified },
    metrics: { droppedChunks: { inc: () => {} } },
  } as unknown as HandOverParts);
  const readsIn = async (rounds: number): Promise<number> => {
    verified.mockClear();
    for (let round = 0; round < rounds; round++)
      for (const stray of handOver.strays(holdingsOf(map, self)))
        await handOver.run(stray, map, () => false);
    return verified.mock.calls.length;
  };
  handOver.expect([partition]);
  expect(await readsIn(512)).toBe(10);
  expect(await readsIn(2_048)).toBe(4);
  handOver.expect([partition]);
  expect(await readsIn(2)).toBe(2);
});
