import { type ChunkId, HoldfastError, type PeerNumber, type View } from '@holdfast/protocol';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { TestChunkPeers } from '../testing/chunk-cluster.ts';
import { type AbsentDataParts, absentDataFinder, absentText } from './absent-data.ts';

const cluster = new TestChunkPeers();
beforeAll(async () => {
  for (let count = 0; count < 4; count++) await cluster.add({ repairs: false });
  cluster.change({ op: 'set-peer-state', peer: 1 as PeerNumber, state: 'down' });
});
afterAll(() => cluster.close());

/** A chunk of 1 KiB, in a partition that the map does not want on peer 4. */
async function on(...peers: number[]): Promise<ChunkId> {
  const chunk = cluster.chunkIn(
    cluster.map.partitions.findIndex(({ replicas }) => !replicas.includes(4 as PeerNumber)),
  );
  for (const peer of peers) await cluster.peer(peer).store.write(chunk, new Uint8Array(1024), 3);
  return chunk;
}

/** What goes with a peer, of a volume that lists one of these chunks a page. */
async function lostWith(
  leaving: number,
  listed: readonly ChunkId[],
  o: { freed?: ChunkId; silent?: number; failure?: HoldfastError; signal?: AbortSignal } = {},
): Promise<string> {
  const volume = { number: 1, shard: 1, name: 'v', state: 'trashed' };
  const look = async (_shard: number, _volume: number, view: View): Promise<unknown> => {
    if (o.failure) throw o.failure;
    if (view.view === 'known-chunks')
      return { inUse: view.chunks.filter((chunk) => chunk !== o.freed) };
    const chunk = listed.find((one) => view.view === 'chunks' && one > view.after);
    return { chunks: chunk ? [{ chunk, length: 1024 }] : [], next: chunk };
  };
  const view = async (asked: { view: string }): Promise<unknown> => ({
    volumes: asked.view === 'trash' ? [volume] : [],
  });
  const find = absentDataFinder({
    map: () => cluster.map,
    registry: { view } as AbsentDataParts['registry'],
    queryShard: look as AbsentDataParts['queryShard'],
    call: (peer, ...rest) =>
      peer === o.silent
        ? Promise.reject(new Error('cut'))
        : cluster.peer(2).peers.call(peer, ...rest),
  });
  return absentText(await find(o.signal ?? new AbortController().signal, leaving as PeerNumber));
}

it('counts what the replicas that are up have missed', async () => {
  const listed = [await on(1), await on(1, 3), await on(1)];
  expect(await lostWith(1, listed)).toBe("2 KiB of volume 'v' in the trash");
});

it('is content with a copy where the map does not want one', async () => {
  expect(await lostWith(1, [await on(1, 4)])).toBe('');
});

it('passes over chunks and volumes that were deleted meanwhile', async () => {
  const freed = await on(1);
  expect(await lostWith(1, [freed], { freed })).toBe('');
  expect(await lostWith(1, [freed], { failure: new HoldfastError('ENOENT') })).toBe('');
});

it('counts only what the leaving peer has, if it says so', async () => {
  const listed = [await on(3), await on(1)];
  expect(await lostWith(3, listed)).toMatch(/^1 KiB/);
  expect(await lostWith(3, listed, { silent: 3 })).toMatch(/^2 KiB/);
});

it('counts what may lie on a disk of the leaving peer that is out', async () => {
  const listed = [await on(), await on(4)];
  Object.assign(cluster.peer(3).store, { hasDiskOut: true });
  onTestFinished(() => void Object.assign(cluster.peer(3).store, { hasDiskOut: false }));
  expect(await lostWith(3, listed)).toMatch(/^1 KiB/);
});

it('does not guess when an answer that matters is missing, or the search was ended', async () => {
  const listed = [await on(1, 3)];
  expect(await lostWith(1, listed, { silent: 2 })).toBe('');
  await expect(lostWith(1, listed, { silent: 3 })).rejects.toThrow(/'peer-3' does not say/);
  const failure = new HoldfastError('NO_QUORUM');
  await expect(lostWith(1, listed, { failure })).rejects.toBe(failure);
  await expect(lostWith(1, listed, { signal: AbortSignal.abort() })).rejects.toThrow(/abort/);
});
