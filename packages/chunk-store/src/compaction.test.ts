/** Compaction on a full disk, with the segments and the reserve that the store chooses for it. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChunkId, codeOf, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ChunkStore } from './store.ts';

const MIB = 2 ** 20;
const BYTES = randomBytes(MIB);

let directory: string;
let store: ChunkStore;
let chunks: ChunkId[];

async function open(): Promise<void> {
  store = await ChunkStore.open(directory, {
    registry: new Registry(),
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

/** Something else takes all of the disk but so many bytes. */
function leave(bytes: number): void {
  const length = String(diskFreeBytes() - bytes);
  execFileSync('fallocate', ['-l', length, join(directory, `other-${bytes}`)]);
}

async function restartWith(freeBytes: number): Promise<void> {
  await store.close();
  leave(freeBytes);
  await open();
}

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-compaction-'));
  // Segments of about 64 MiB, and a reserve of twice that.
  execFileSync('mkfs.ext4', [
    '-q',
    '-m0',
    '-N100',
    '-O',
    '^has_journal',
    `${directory}.image`,
    '4G',
  ]);
  execFileSync('mount', ['-o', 'loop', `${directory}.image`, directory]);
  leave(270 * MIB);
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
  rmSync(`${directory}.image`);
});

it.each([2, 5])('gives space back when one chunk in %i is deleted', async (step) => {
  const deleted = chunks.filter((_, at) => at % step === 0);
  await store.delete(deleted);
  while (await store.compact());
  expect((await store.space()).freeBytes).toBeGreaterThan((deleted.length / 2) * MIB);
  for (const chunk of chunks.filter((one) => !deleted.includes(one)))
    expect(BYTES.equals((await store.read(chunk, 0, MIB)).bytes)).toBe(true);
});

it('begins nothing that it has no space to finish, so that more can be deleted', async () => {
  await restartWith(40 * MIB);
  // Only from the two full segments: the rest of the short third one could be moved.
  await store.delete(chunks.slice(0, 120).filter((_, at) => at % 2 === 0));
  expect(await store.compact()).toBe(false);
  expect(diskFreeBytes()).toBeGreaterThan(32 * MIB);
  await store.delete(chunks);
  while (await store.compact());
  expect((await store.space()).freeBytes).toBeGreaterThan(0);
});
