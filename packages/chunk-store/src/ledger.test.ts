import { makeChunkId, type PartitionId } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { PartitionDigests } from './digests.ts';
import { Ledger } from './ledger.ts';
import { SegmentSpace } from './segment-space.ts';

it('counts a replaced chunk as sound, though a reader met the old record while the index was written', async () => {
  const chunk = makeChunkId(7 as PartitionId, 'abcdefabcdef', 1);
  const damaged = new Set([chunk]);
  const enter = async (changesNow: () => unknown): Promise<void> => {
    changesNow();
    damaged.add(chunk);
  };
  const index = { get: () => undefined, marker: () => undefined, enter } as never;
  const ledger = new Ledger({
    index,
    damaged,
    space: new SegmentSpace(),
    digests: new PartitionDigests(),
  });
  const head = { kind: 'chunk', chunk, length: 1, copies: 0, blocks: [0] } as const;
  await ledger.enter([{ append: { head, bytes: new Uint8Array(1) }, segment: 1, offset: 0 }]);
  expect([...damaged]).toEqual([]);
});
