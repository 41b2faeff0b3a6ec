import {
  type ClusterMap,
  type Epoch,
  makeChunkId,
  type PartitionId,
  type PeerNumber,
} from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { chunkRules } from './chunk-rules.ts';

/** Has peer 1, whose map is of epoch 5, look at a chunk. */
function admit(writerEpoch: number, second: string, third: object): void {
  const peers = [
    { number: 1, state: 'up' },
    { number: 2, state: second },
    { number: 3, state: 'up', ...third },
  ];
  const map = { epoch: 5, peers, partitions: [{ replicas: [1, 2] }] } as unknown as ClusterMap;
  const chunk = makeChunkId(0 as PartitionId, 'aaaaaaaaaaaa', 0, 1);
  chunkRules(1 as PeerNumber, () => map).admit({
    chunk,
    epoch: writerEpoch as Epoch,
    role: 'client',
  });
}

it('refuses a writer that may not know yet that the second peer is back', () => {
  const witness = { isWitness: true };
  expect(() => admit(4, 'up', witness)).toThrow(expect.objectContaining({ code: 'STALE_MAP' }));
  expect(() => admit(5, 'up', witness)).not.toThrow();
  expect(() => admit(4, 'down', witness)).not.toThrow();
  expect(() => admit(4, 'up', {})).not.toThrow();
});
