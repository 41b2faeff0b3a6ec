import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeChunkId, type PartitionId } from '@holdfast/protocol';
import { Registry } from 'prom-client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ChunkIndex } from './chunk-index.ts';
import { ChunkStore } from './store.ts';

const SEGMENT_BYTES = 4 * 2 ** 20;
const TOMBSTONES = 6_000;

it('lets other work run while it compacts a segment of many records', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-records-'));
  const options = { registry: new Registry(), segmentBytes: SEGMENT_BYTES, reserveBytes: 0 };
  const store = await ChunkStore.open(directory, options);
  const idOf = (counter: number) => makeChunkId(3 as PartitionId, 'abcdefabcdef', counter);
  const chunks = Array.from({ length: TOMBSTONES }, (_, counter) => idOf(counter));
  await store.delete(chunks);
  const lookups = [vi.spyOn(ChunkIndex.prototype, 'get'), vi.spyOn(ChunkIndex.prototype, 'marker')];
  let mostInOneTurn = 0;
  let turn = setImmediate(function count() {
    for (const spy of lookups) {
      mostInOneTurn = Math.max(mostInOneTurn, spy.mock.calls.length);
      spy.mockClear();
    }
    turn = setImmediate(count);
  });
  onTestFinished(async () => {
    clearImmediate(turn);
    vi.restoreAllMocks();
    await store.close();
    rmSync(directory, { recursive: true });
  });
  for (const more of [0, 1])
    await store.write(idOf(TOMBSTONES + more), new Uint8Array(SEGMENT_BYTES * 0.75));
  while (await store.compact());
  expect(mostInOneTurn).toBeLessThan(TOMBSTONES / 2);
  expect(chunks.some((chunk) => store.isFreed(chunk))).toBe(false);
});
