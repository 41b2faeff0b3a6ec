/** Compaction on a full disk whose segments are larger than its reserve, as on all disks but tiny ones. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, statfsSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChunkId, codeOf, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ChunkStore } from './store.ts';

const MIB = 2 ** 20;
const SEGMENT_BYTES = 48 * MIB;
const RESERVE_BYTES = 16 * MIB;
const BYTES = randomBytes(MIB);

let directory: string;
let store: ChunkStore;
let chunks: ChunkId[];

async function open(): Promise<void> {
  store = await ChunkStore.open(directory, {
    registry: new Registry(),
    segmentBytes: SEGMENT_BYTES,
    reserveBytes: RESERVE_BYTES,
    moveBytesPerSecond: Number.POSITIVE_INFINITY,
  });
}

function diskFreeBytes(): number {
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize;
}

/** Writes until the store refuses. */
async function fill(): Promise<void> {
  for (;;) {
    const chunk = makeChunkId(7 as PartitionId, 'abcdefabcdef', chunks.length);
    await store.write(chunk, BYTES);
    chunks.push(chunk);
  }
}

/** Meanwhile, something else takes all of the disk but three quarters of the reserve. */
async function restart(): Promise<void> {
  await store.close();
  writeFileSync(join(directory, 'other'), Buffer.alloc(diskFreeBytes() - 0.75 * RESERVE_BYTES));
  await open();
}

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-compaction-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=164m', 'tmpfs', directory]);
  chunks = [];
  await open();
  await fill().catch((error: unknown) => {
    if (codeOf(error) !== 'ENOSPC') throw error;
  });
});
afterEach(async () => {
  await store.close();
  execFileSync('umount', [directory]);
  rmSync(directory, { recursive: true });
});

it.each([2, 5])('gives room back when one chunk in %i is deleted', async (step) => {
  await restart();
  const deleted = chunks.filter((_, at) => at % step === 0);
  await store.delete(deleted);
  while (await store.compact());
  expect((await store.space()).freeBytes).toBeGreaterThan((deleted.length / 2) * MIB);
  expect(statSync(join(directory, 'spare')).size).toBe(SEGMENT_BYTES);
  for (const chunk of chunks.filter((one) => !deleted.includes(one)))
    expect(BYTES.equals((await store.read(chunk, 0, MIB)).bytes)).toBe(true);
});

it('begins nothing that it has no room to finish, so that more can be deleted', async () => {
  rmSync(join(directory, 'spare'));
  await restart();
  await store.delete(chunks.filter((_, at) => at % 2 === 0));
  expect(await store.compact()).toBe(false);
  expect(diskFreeBytes()).toBeGreaterThan(RESERVE_BYTES / 2);
  await store.delete(chunks);
  while (await store.compact());
  expect((await store.space()).freeBytes).toBeGreaterThan(SEGMENT_BYTES / 2);
});
