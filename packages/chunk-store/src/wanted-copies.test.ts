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

  it('is in the digests as a start would count it', async () => {
    const partition = 3 as PartitionId;
    const idOf = (counter: number) => makeChunkId(partition, 'abcdefabcdef', counter);
    for (const [counter, copies] of [1, 2, 2, 2, 0, 200].entries())
      await store.write(idOf(counter), new Uint8Array(100), copies);
    const { version } = store.digests;
    await store.wantedCopies.set([0, 0, 1, 9].map(idOf), 3);
    expect(store.digests.changedSince(version)).toHaveLength(1);
    await store.delete([idOf(1)]);
    await store.release([idOf(2)]);
    const digests = () => store.digests.byCopies(partition).sort(([a], [b]) => a - b);
    const running = digests();
    expect(Object.fromEntries(running)).toEqual({ 0: 2, 2: 1, 3: 1 });
    await store.close();
    await open();
    expect(digests()).toEqual(running);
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
