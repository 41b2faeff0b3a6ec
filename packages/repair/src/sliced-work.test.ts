import { open } from 'node:fs/promises';
import type { ChunkId } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { SlicedWork } from './sliced-work.ts';
import { type ChunkPeer, TestChunkPeers } from './testing/chunk-cluster.ts';

const WAIT = { timeout: 240_000, interval: 20 };
const BYTES = Buffer.alloc(1_000, 1);
const LOST_COUNT = 200;
/** Trying all lost chunks takes four slices. */
const LIMITS = { sliceMs: 500, bytesPerSecond: 100 * BYTES.length };

let cluster: TestChunkPeers;
let one: ChunkPeer;
let two: ChunkPeer;

beforeEach(async () => {
  cluster = new TestChunkPeers();
  one = await cluster.add({ repairs: false, limits: LIMITS });
  two = await cluster.add({ repairs: false });
});
afterEach(() => cluster.close());

async function writeDamaged({ store }: ChunkPeer, chunk: ChunkId): Promise<void> {
  await store.write(chunk, BYTES);
  const place = store.place(chunk)!;
  const file = await open(place.file, 'r+');
  await file.write('rot', place.offset);
  await file.close();
  await expect(store.read(chunk, 0, 1)).rejects.toMatchObject({ code: 'CORRUPT' });
}

it.each([1, 2])(
  'repairs the rest while peer %i has many chunks without a good copy',
  async (peer) => {
    const lost = Array.from({ length: LOST_COUNT }, (_, partition) => cluster.chunkIn(partition));
    await Promise.all(lost.map((chunk) => writeDamaged(cluster.peer(peer), chunk)));
    const [missing, damaged] = [cluster.chunkIn(LOST_COUNT), cluster.chunkIn(LOST_COUNT)];
    await two.store.write(missing, BYTES);
    await two.store.write(damaged, BYTES);
    await writeDamaged(one, damaged);
    one.repair.start();
    await vi.waitFor(() => {
      expect(cluster.holders(missing)).toEqual([1, 2]);
      expect(one.store.damaged.has(damaged)).toBe(false);
    }, WAIT);
  },
);

it('gives every item turn after turn while others take longer than a slice', async () => {
  const work = new SlicedWork<string>(20, 2, new AbortController().signal);
  let turns = 0;
  for (let slice = 0; slice < 40 && turns < 2; slice++) {
    await work.run(['endless', 'endless too', 'short'], async (key, isOver) => {
      if (key === 'short') turns += 1;
      else await vi.waitUntil(isOver, WAIT);
    });
  }
  expect(turns).toBe(2);
});
