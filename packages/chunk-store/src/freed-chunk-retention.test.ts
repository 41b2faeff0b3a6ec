import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChunkId, HoldfastError, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ChunkStore } from './store.ts';
import type { ChunkStoreOptions } from './store-options.ts';

const DAY_MS = 24 * 3_600_000;
const PARTITION = 7 as PartitionId;
let counter = 0;

/** Chunks that fill two segments of 1 MiB, and begin a third one. */
describe('chunks that were freed', () => {
  let directory: string;
  let store: ChunkStore;
  let nowMs: number;
  let asked: ChunkId[];
  let chunks: { chunk: ChunkId; bytes: Buffer }[];
  const open = (options: Partial<ChunkStoreOptions> = {}): Promise<ChunkStore> =>
    ChunkStore.open(directory, {
      registry: new Registry(),
      segmentBytes: 1 << 20,
      reserveBytes: 0,
      moveBytesPerSecond: Number.POSITIVE_INFINITY,
      nowMs: () => nowMs,
      beforeLoss: async (freed) => void asked.push(...freed),
      ...options,
    });

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-retention-'));
    nowMs = Date.UTC(2030);
    asked = [];
    store = await open();
    chunks = Array.from({ length: 6 }, () => ({
      chunk: makeChunkId(PARTITION, 'abcdefabcdef', counter++),
      bytes: randomBytes(400_000),
    }));
    for (const { chunk, bytes } of chunks) await store.write(chunk, bytes);
  });
  afterEach(async () => {
    await store.close();
    rmSync(directory, { recursive: true });
  });

  const ids = (from = 0, to = chunks.length): ChunkId[] =>
    chunks.slice(from, to).map(({ chunk }) => chunk);
  const compactAll = async (): Promise<void> => {
    while (await store.compact());
  };
  const reopen = async (isWithoutIndex: boolean): Promise<void> => {
    await store.close();
    if (isWithoutIndex) rmSync(join(directory, 'index'), { recursive: true });
    store = await open();
  };
  const expectReadable = async (from = 0, to = chunks.length): Promise<void> => {
    for (const { chunk, bytes } of chunks.slice(from, to))
      expect(bytes.equals((await store.read(chunk, 0, bytes.length)).bytes)).toBe(true);
  };

  it('can be read and brought back for a day, also after a start, and then go for good', async () => {
    await store.delete(ids(0, 4));
    for (const isWithoutIndex of [false, true]) {
      await compactAll();
      await expectReadable();
      expect(ids().map((chunk) => store.length(chunk) === undefined)).toEqual(
        chunks.map((_, index) => index < 4),
      );
      await reopen(isWithoutIndex);
    }
    await store.undelete(ids(0, 1));
    nowMs += DAY_MS - 1000;
    await compactAll();
    await expectReadable();
    nowMs += 1000;
    await compactAll();
    expect(asked.sort()).toEqual(ids(1, 4));
    await expectReadable(0, 1);
    await expectReadable(4);
    for (const chunk of ids(1, 4))
      await expect(store.read(chunk, 0, 1)).rejects.toMatchObject({ code: 'CHUNK_MISSING' });
    await reopen(true);
    expect((await store.list(PARTITION, '', 10)).chunks.map(({ chunk }) => chunk).sort()).toEqual(
      [...ids(0, 1), ...ids(4)].sort(),
    );
  });

  it('stay while nobody can say whether they are needed, and those that are come back', async () => {
    await store.close();
    let isOutage = true;
    const beforeLoss = async (freed: readonly ChunkId[]): Promise<void> => {
      if (isOutage) throw new HoldfastError('NO_QUORUM');
      await store.undelete(freed.filter((chunk) => chunk === chunks[1]?.chunk));
    };
    store = await open({ beforeLoss });
    await store.delete(ids(0, 4));
    nowMs += DAY_MS;
    await compactAll();
    await expectReadable();
    isOutage = false;
    await store.close();
    store = await open({ beforeLoss });
    await compactAll();
    await expectReadable(1, 2);
    expect(store.length(ids()[1] as ChunkId)).toBe(400_000);
    await expect(store.read(ids()[0] as ChunkId, 0, 1)).rejects.toMatchObject({
      code: 'CHUNK_MISSING',
    });
  });

  it.each([0, DAY_MS])(
    'that are freed while their segment is compacted can come back too (kept for %i ms)',
    async (retentionMs) => {
      await store.close();
      const beforeLoss = async (freed: readonly ChunkId[]): Promise<void> => {
        const [first, second] = ids() as [ChunkId, ChunkId];
        if (freed.includes(first)) await store.delete([second]);
        if (freed.includes(second) && retentionMs === 0) await store.undelete([second]);
      };
      store = await open({ beforeLoss, retentionMs });
      await store.delete(ids(0, 1));
      nowMs += DAY_MS;
      await compactAll();
      await expectReadable(1, 2);
    },
  );

  it('free space as soon as they take too much of the disk', async () => {
    await store.close();
    store = await open({ capacityBytes: 2_600_000 });
    await store.delete(ids(0, 4));
    await compactAll();
    expect((await store.space()).usedBytes).toBeLessThan(1_500_000);
    expect(asked).toHaveLength(4);
  });

  it('whose bytes are gone can be written again once they are asked back', async () => {
    const chunk = makeChunkId(PARTITION, 'abcdefabcdef', counter++);
    await store.delete([chunk]);
    await expect(store.write(chunk, Buffer.from('x'))).rejects.toMatchObject({
      code: 'CHUNK_FREED',
    });
    await store.undelete([chunk]);
    await store.write(chunk, Buffer.from('x'));
    expect(store.length(chunk)).toBe(1);
  });
});
