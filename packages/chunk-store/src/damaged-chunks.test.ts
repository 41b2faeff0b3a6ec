/** Closed segments that rot, vanish or get shorter: repair has to hear of it, and their space has to come back. */
import {
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChunkId, type CopyOnDisk, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import type { ChunkStore } from './store.ts';
import { openTestStore } from './testing/store.ts';

/** Ten fill a segment. They need no padding. */
const BYTES = Buffer.alloc(100 * 1024, 7);

let directory: string;
let store: ChunkStore;

const id = (at: number): ChunkId => makeChunkId(7 as PartitionId, 'abcdefabcdef', at);
const ids = (from: number, to: number): ChunkId[] =>
  Array.from({ length: to - from }, (_, at) => id(from + at));
const placeOf = (at: number): CopyOnDisk => store.place(id(at)) as CopyOnDisk;

async function write(from: number, to: number): Promise<void> {
  for (const chunk of ids(from, to)) await store.write(chunk, BYTES);
}

async function restart(meanwhile?: () => void): Promise<void> {
  await store.close();
  meanwhile?.();
  store = await openTestStore(directory);
}

async function compact(): Promise<void> {
  while (await store.compact());
}

function rot({ file, offset }: CopyOnDisk, at: number): void {
  const image = readFileSync(file);
  image.writeUInt8(image.readUInt8(offset + at) ^ 1, offset + at);
  writeFileSync(file, image);
}

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-damaged-'));
  store = await openTestStore(directory);
  await write(0, 15);
});
afterEach(async () => {
  await store.close();
  rmSync(directory, { recursive: true });
});

it('notes what the check for another peer finds', async () => {
  rot(placeOf(0), 5);
  expect(await store.wantedCopies.verified(id(0))).toBeUndefined();
  expect([...store.damaged]).toEqual([id(0)]);
});

it.each([
  ['bytes', 5],
  ['head', -500],
])('notes a chunk whose %s compaction cannot read', async (_part, at) => {
  const place = placeOf(0);
  rot(place, at);
  await store.delete(ids(2, 10));
  await compact();
  expect([...store.damaged]).toEqual([id(0)]);
  await write(0, 1);
  await compact();
  expect(existsSync(place.file)).toBe(false);
});

it('writes a rotten tombstone anew, and deletes its segment', async () => {
  const before = placeOf(14);
  await store.delete([id(0)]);
  await write(15, 25);
  rot(before, BYTES.length + 9);
  await store.delete(ids(10, 20));
  await compact();
  expect(existsSync(before.file)).toBe(false);
  await restart(() => rmSync(join(directory, 'index'), { recursive: true }));
  expect(store.isFreed(id(0))).toBe(true);
});

it('goes on compacting when a segment has vanished', async () => {
  const [first, second] = [placeOf(0), placeOf(10)];
  // A segment each, until the first one is closed.
  for (const chunk of ids(15, 16 + CHUNK_STORE_LIMITS.openFilesMax))
    await store.write(chunk, Buffer.alloc(600_000));
  rmSync(first.file);
  await store.delete(ids(1, 14));
  await compact();
  expect([...store.damaged]).toEqual([id(0)]);
  expect(existsSync(second.file)).toBe(false);
});

it.each([
  [3, 9],
  [12, 13],
])('knows at the start what is lost of a segment that was cut in chunk %i', async (at, left) => {
  const { file, offset } = placeOf(at);
  // After two restarts the segment is not read any more.
  await restart();
  await restart(() => truncateSync(file, offset + 1));
  expect([[...store.damaged], store.digests.total]).toEqual([[id(at)], left]);
});

it('has the chunks of a segment again that is put back, but none that were deleted later', async () => {
  const { file } = placeOf(0);
  await store.delete([id(1)]);
  await restart();
  await restart(() => renameSync(file, `${file}.away`));
  expect(store.digests.total).toBe(5);
  await restart(() => renameSync(`${file}.away`, file));
  expect([store.digests.total, store.isFreed(id(1))]).toEqual([14, true]);
});

it('keeps a chunk deleted that had been released before, when both records are moved', async () => {
  const others = ids(100, 100 + CHUNK_STORE_LIMITS.moveRecords);
  await store.release([id(0)]);
  await Promise.all(others.map((chunk) => store.write(chunk, BYTES.subarray(0, 1))));
  await store.delete([id(0)]);
  await write(15, 25);
  const { file } = placeOf(10);
  await store.delete(ids(10, 20));
  await compact();
  expect([existsSync(file), store.isFreed(id(0))]).toEqual([false, true]);
});
