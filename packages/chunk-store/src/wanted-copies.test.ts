import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChunkId, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ChunkStore } from './store.ts';

describe('the number of copies that a chunk is to have', () => {
  let directory: string;
  let store: ChunkStore;
  const open = async (): Promise<void> => {
    store = await ChunkStore.open(directory, {
      registry: new Registry(),
      segmentBytes: 1 << 16,
      reserveBytes: 0,
      retentionMs: 0,
    });
  };
  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-copies-'));
    await open();
  });
  afterEach(async () => {
    await store.close();
    rmSync(directory, { recursive: true });
  });

  it('stays after a start for a chunk that left and came back', async () => {
    const chunk = makeChunkId(3 as PartitionId, 'abcdefabcdef', 1);
    await store.write(chunk, new Uint8Array(100), 2);
    await store.release([chunk]);
    await store.write(chunk, new Uint8Array(100), 2);
    await store.wantedCopies.set([chunk], 3);
    await store.close();
    await open();
    expect(await store.wantedCopies.verified(chunk)).toBe(3);
  });

  it('stays as it was changed when the record moves, and after a start', async () => {
    const chunks = Array.from({ length: 12 }, (_, index) =>
      makeChunkId(3 as PartitionId, 'abcdefabcdef', index),
    );
    for (const chunk of chunks) await store.write(chunk, new Uint8Array(9_000), 2);
    const [kept, untouched, ...others] = chunks as [ChunkId, ChunkId, ...ChunkId[]];
    await store.wantedCopies.set([kept, makeChunkId(4 as PartitionId, 'abcdefabcdef', 1)], 5);
    const copiesOf = async (): Promise<unknown[]> =>
      Promise.all([kept, untouched].map((chunk) => store.wantedCopies.verified(chunk)));
    const placeOf = (): unknown => [store.place(kept)?.file, store.place(kept)?.offset];
    const before = placeOf();
    await store.delete(others);
    while (await store.compact());
    expect(placeOf()).not.toEqual(before);
    expect(await copiesOf()).toEqual([5, 2]);
    await store.close();
    await open();
    expect(await copiesOf()).toEqual([5, 2]);
  });
});
