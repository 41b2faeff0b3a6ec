import type { PartitionId, PeerNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { HandOver, type HandOverParts } from './hand-over.ts';
import { holdingsOf } from './holdings.ts';

it('looks through a partition that has moved only if it had chunks by then', () => {
  const self = 1 as PeerNumber;
  const filled = new Set<number>();
  const digests = {
    of: (partition: PartitionId) => ({ count: filled.has(partition) ? 1 : 0 }),
    nonEmpty: () => filled,
  };
  const handOver = new HandOver({ self, store: { digests } } as unknown as HandOverParts);
  const straysIn = (placement: object) =>
    handOver.strays(holdingsOf({ peers: [], partitions: [placement, placement] } as never, self));

  expect(straysIn({ replicas: [2, 1], previous: [1] })).toEqual([]);
  filled.add(0);
  expect(straysIn({ replicas: [2, 1] })).toEqual([0]);
  filled.add(1);
  expect(straysIn({ replicas: [2, 1] })).toEqual([0]);
});
