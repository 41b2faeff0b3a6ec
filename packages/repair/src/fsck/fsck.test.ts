import { LIMITS, type View } from '@holdfast/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestChunkPeers } from '../testing/chunk-cluster.ts';
import { type FsckParts, fsck } from './fsck.ts';

const cluster = new TestChunkPeers();
beforeAll(() => cluster.add({ repairs: false }));
afterAll(() => cluster.close());

it.each([
  { chunks: 0, listings: 1 },
  { chunks: 3, listings: 1 },
  { chunks: LIMITS.knownChunksMax + 1, listings: 2 },
])('lists a volume of $chunks chunks $listings times, and checks them all', async (wanted) => {
  const chunks = Array.from({ length: wanted.chunks }, () => ({
    chunk: cluster.chunkIn(0),
    length: 1,
  }));
  await Promise.all(
    chunks.map(({ chunk }) => cluster.peer(1).store.write(chunk, Uint8Array.of(1), 1)),
  );
  const volume = { number: 1, shard: 1, name: 'v', state: 'ready', policy: { replicas: 1 } };
  const asked: View['view'][] = [];
  const queryShard = async (_shard: number, _volume: number, { view }: View): Promise<unknown> => {
    asked.push(view);
    return { chunks };
  };
  const view = async (): Promise<unknown> => ({ volumes: [volume] });
  const parts = {
    map: () => cluster.map,
    registry: { view },
    queryShard,
    call: cluster.peer(1).peers.call,
  };
  const observer = { onProgress() {}, signal: new AbortController().signal };
  const checked = await Array.fromAsync(fsck(parts as FsckParts, { readData: false }, observer));
  expect(checked).toMatchObject([{ chunks: wanted.chunks, goodCopies: wanted.chunks }]);
  expect(asked).toEqual(Array(wanted.listings).fill('chunks'));
});
