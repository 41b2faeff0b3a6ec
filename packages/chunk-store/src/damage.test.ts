import { createHash } from 'node:crypto';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChunkId, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { Level } from 'level';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { ChunkIndex } from './chunk-index.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import { RecordReader } from './record-reader.ts';
import { Scrub } from './scrub.ts';
import { SegmentFiles } from './segment-files.ts';
import { SegmentSpace } from './segment-space.ts';
import { ChunkStore } from './store.ts';

const PARTITION = 7 as PartitionId;

/** The same in each run. */
function someBytes(length: number): Buffer {
  return createHash('shake256', { outputLength: length }).update(String(length)).digest();
}

const CHUNKS = Array.from({ length: 60 }, (_, index) => ({
  chunk: makeChunkId(PARTITION, 'abcdefabcdef', index),
  bytes: someBytes(1 + index * 50),
}));
/** Places of a file that lose a bit, one at a time. */
const PLACES = 8;

/** Bytes of level's log that it passes over when a record in them is damaged. */
const LEVEL_LOG_BLOCK = 32_768;

describe('a chunk store on a disk that lies', () => {
  let directory: string;
  let whole: string;
  const damage: unknown[] = [];
  const open = (at: string): Promise<ChunkStore> =>
    ChunkStore.open(at, {
      registry: new Registry(),
      segmentBytes: 1 << 20,
      reserveBytes: 0,
      checkpointBytes: 2_000,
      onDamage: (fields) => damage.push(fields),
    });

  /** Some were deleted, and some came after a restart: the index has a table and a log. */
  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-damage-'));
    whole = join(directory, 'whole');
    damage.length = 0;
    for (const part of [CHUNKS.slice(0, 30), CHUNKS.slice(30)]) {
      const store = await open(whole);
      for (const { chunk, bytes } of part) await store.write(chunk, bytes);
      await store.delete(part.slice(0, 5).map(({ chunk }) => chunk));
      await store.close();
    }
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const kept = CHUNKS.filter((_, index) => index % 30 >= 5);
  const expectWhole = async (at: string): Promise<void> => {
    const store = await open(at);
    const { chunks } = await store.list(PARTITION, '', 100);
    expect(chunks.map(({ chunk }) => chunk)).toEqual(kept.map(({ chunk }) => chunk));
    for (const { chunk, bytes } of kept)
      expect(bytes.equals((await store.read(chunk, 0, bytes.length)).bytes)).toBe(true);
    for (const { chunk } of CHUNKS) expect(store.isFreed(chunk)).toBe(!isKept(chunk));
    await store.close();
  };
  const isKept = (chunk: ChunkId): boolean => kept.some((one) => one.chunk === chunk);

  it('does not take a lack of memory for damage, and goes on afterwards', async () => {
    const store = await open(whole);
    onTestFinished(() => void vi.restoreAllMocks());
    const lack = new Error('IO error: Cannot allocate memory');
    vi.spyOn(SegmentFiles.prototype, 'use').mockRejectedValueOnce(lack);
    await expect(store.read(kept[0]!.chunk, 0, 1)).rejects.toMatchObject({ code: 'OVERLOADED' });
    const writing = vi.spyOn(Level.prototype, 'batch').mockRejectedValue(lack);
    const idOf = (index: number) => makeChunkId(PARTITION, 'abcdefabcdef', index);
    await store.write(idOf(100), someBytes(1));
    await expect(store.write(idOf(101), someBytes(1))).rejects.toMatchObject({
      code: 'OVERLOADED',
    });
    writing.mockRestore();
    await store.write(idOf(101), someBytes(1));
    expect((await store.list(PARTITION, '', 100)).chunks).toHaveLength(kept.length + 2);
    await store.close();
    expect(damage).toEqual([]);
  });

  it('has all that was written, whichever bit of its index flips, and wherever a file of it ends', async () => {
    const files = readdirSync(join(whole, 'index')).filter((name) => /^\d|^MANIFEST/.test(name));
    expect(files.some((name) => name.endsWith('.log'))).toBe(true);
    for (const name of files) {
      const image = readFileSync(join(whole, 'index', name));
      for (let place = 0; place < PLACES; place++) {
        const copy = join(directory, 'copy');
        cpSync(whole, copy, { recursive: true });
        const path = join(copy, 'index', name);
        const at = Math.floor((image.length * place) / PLACES);
        if (place % 4 === 3) truncateSync(path, at);
        else {
          const rotten = Buffer.from(image);
          rotten.writeUInt8(rotten.readUInt8(at) ^ (1 << (place % 8)), at);
          writeFileSync(path, rotten);
        }
        await expectWhole(copy);
        rmSync(copy, { recursive: true });
      }
    }
    expect(damage.length).toBeGreaterThan(0);
  });

  it('has all that was written when level would end the process that reads its index', async () => {
    const name = readdirSync(join(whole, 'index')).find((one) => one.endsWith('.ldb')) ?? '';
    const image = readFileSync(join(whole, 'index', name));
    // The length of the first key, two bytes before it: less than the eight that level adds to each.
    image.writeUInt8(7, image.indexOf('c/0007') - 2);
    writeFileSync(join(whole, 'index', name), image);
    await expectWhole(whole);
    expect(damage).toHaveLength(1);
  });

  it('misses nothing when level has passed over a part of its log and read what is behind it', async () => {
    const store = await open(whole);
    const chunks = Array.from({ length: 500 }, (_, index) =>
      makeChunkId(8 as PartitionId, 'abcdefabcdef', index),
    );
    for (const chunk of chunks) await store.write(chunk, someBytes(100));
    await store.close();
    const name = readdirSync(join(whole, 'index')).find((one) => one.endsWith('.log')) ?? '';
    const image = readFileSync(join(whole, 'index', name));
    expect(image.length).toBeGreaterThan(2 * LEVEL_LOG_BLOCK);
    image.writeUInt8(image.readUInt8(5_000) ^ 1, 5_000);
    writeFileSync(join(whole, 'index', name), image);
    const next = await open(whole);
    expect(chunks.filter((chunk) => next.length(chunk) === undefined)).toEqual([]);
    await next.close();
  });

  it('finds what has rotted before anybody asks for it, in bytes and heads', async () => {
    const [bytesOf, headOf] = kept as [(typeof kept)[0], (typeof kept)[0]];
    const path = join(whole, 'segment-00000001');
    const image = readFileSync(path);
    for (const at of [image.indexOf(bytesOf.bytes), image.indexOf(headOf.bytes) - 500])
      image.writeUInt8(image.readUInt8(at) ^ 1, at);
    writeFileSync(path, image);
    const files = new SegmentFiles(whole, 4);
    const index = await ChunkIndex.open(join(whole, 'index'));
    const found: ChunkId[] = [];
    const parts = { ...scrubbed(index, files), onDamage: (chunk: ChunkId) => found.push(chunk) };
    await new Scrub(parts).round(new AbortController().signal);
    await index.close();
    await files.close();
    expect(found).toEqual([bytesOf.chunk, headOf.chunk]);
    expect(parts.onRead).toHaveBeenCalledTimes(kept.length);
    // A good copy takes the place of either.
    const store = await open(whole);
    for (const { chunk, bytes } of [bytesOf, headOf]) await store.write(chunk, bytes);
    await store.close();
    rmSync(join(whole, 'index'), { recursive: true });
    await expectWhole(whole);
  });

  it('leaves the disk alone for the rest of the week when it has read all', async () => {
    const files = new SegmentFiles(whole, 4);
    const index = await ChunkIndex.open(join(whole, 'index'));
    const parts = scrubbed(index, files);
    const add = vi.spyOn(parts.workers, 'add');
    new Scrub(parts);
    const restMs = await add.mock.lastCall?.[2](new AbortController().signal, () => {});
    await index.close();
    await files.close();
    expect(parts.onRead).toHaveBeenCalledTimes(kept.length);
    expect(restMs).toBeGreaterThan(0.99 * parts.periodMs);
  });

  it('finds what rots in its index while it runs, also where no record is read from', async () => {
    const [files, index] = [
      new SegmentFiles(whole, 4),
      await ChunkIndex.open(join(whole, 'index')),
    ];
    const told = vi.fn<(error: unknown) => void>();
    index.onDamage = told;
    const scrub = new Scrub(scrubbed(index, files));
    await scrub.round(new AbortController().signal);
    const name = readdirSync(join(whole, 'index')).find((one) => one.endsWith('.ldb')) ?? '';
    const image = readFileSync(join(whole, 'index', name));
    // Of the filter, which says what the table does not have.
    const at = image.lastIndexOf('filter.leveldb') - 30;
    image.writeUInt8(image.readUInt8(at) ^ 1, at);
    writeFileSync(join(whole, 'index', name), image);
    await expect(scrub.round(new AbortController().signal)).rejects.toMatchObject({
      detail: { part: 'index' },
    });
    expect(told).toHaveBeenCalledTimes(1);
    await index.close();
    await files.close();
  });
});

/** What reads all that a store has, and tells nobody. */
function scrubbed(index: ChunkIndex, files: SegmentFiles) {
  return {
    index,
    space: new SegmentSpace(),
    reader: new RecordReader(files),
    onDamage: vi.fn<(chunk: ChunkId) => void>(),
    onRead: vi.fn<(bytes: number) => void>(),
    workers: new Workers(),
    periodMs: CHUNK_STORE_LIMITS.scrubPeriodMs,
  };
}
