/** A disk that reads nothing for a while has lost nothing. */
import { randomBytes } from 'node:crypto';
import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeChunkId, type PartitionId } from '@holdfast/protocol';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ChunkStore } from './store.ts';

const BYTES = randomBytes(200_000);
const id = (n: number) => makeChunkId(7 as PartitionId, 'abcdefabcdef', n);
let directory: string;
let store: ChunkStore;

/** The first read only ends early, as one does whose beginning is cached. */
async function beginOutage(): Promise<void> {
  await using file = await open(directory);
  vi.spyOn(Object.getPrototypeOf(file) as FileHandle, 'read')
    .mockImplementationOnce(async (into) => ({
      bytesRead: 1,
      buffer: (into as unknown as Buffer).fill(0),
    }))
    .mockRejectedValue(Object.assign(new Error('i/o error'), { code: 'EIO' }));
}

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'holdfast-outage-'));
  store = await ChunkStore.open(directory, {
    registry: new Registry(),
    segmentBytes: 1 << 20,
    retentionMs: 0,
    // Between compaction's scan and its move.
    beforeLoss: beginOutage,
  });
  for (let n = 0; n < 8; n++) await store.write(id(n), BYTES);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await store.close();
  // A compaction in the background may have begun another outage.
  vi.restoreAllMocks();
  await rm(directory, { recursive: true });
});

it('compaction keeps a chunk that it could read only in part', async () => {
  await store.delete([1, 2, 3, 4].map(id));
  await store.compact().catch(() => {});
  vi.restoreAllMocks();
  expect(BYTES.equals((await store.read(id(0), 0, BYTES.length)).bytes)).toBe(true);
});

it('a freed chunk can still be brought back afterwards', async () => {
  await store.delete([id(0)]);
  await beginOutage();
  await expect(store.undelete([id(0)])).rejects.toMatchObject({ code: 'DISK_FAILED' });
  vi.restoreAllMocks();
  await store.undelete([id(0)]);
  expect(BYTES.equals((await store.read(id(0), 0, BYTES.length)).bytes)).toBe(true);
});
