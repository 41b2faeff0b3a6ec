import { type ChunkId, HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { PeerCall } from '../peers.ts';
import { TestChunkPeers } from '../testing/chunk-cluster.ts';
import { ChunkChecker, noFindings } from './chunk-checker.ts';

const LENGTH = 100_000;
const cluster = new TestChunkPeers();
/** The replicas of partition 0 in their order, and the peer that is none. */
let [first, second, third, other] = [0, 0, 0, 0];
beforeAll(async () => {
  for (let count = 0; count < 4; count++) await cluster.add({ repairs: false });
  const replicas: readonly number[] = cluster.map.partitions[0]?.replicas ?? [];
  [first = 0, second = 0, third = 0] = replicas;
  other = [1, 2, 3, 4].find((peer) => !replicas.includes(peer)) ?? 0;
});
afterAll(() => cluster.close());

async function on(peers: readonly number[], copies = 3): Promise<ChunkId> {
  const chunk = cluster.chunkIn(0);
  for (const peer of peers)
    await cluster.peer(peer).store.write(chunk, new Uint8Array(LENGTH), copies);
  return chunk;
}

async function checked(chunk: ChunkId, o: { isFreed?: boolean; failing?: string } = {}) {
  const call: PeerCall = (peer, method, ...rest) =>
    o.failing === `${method} on ${peer}`
      ? Promise.reject(new HoldfastError('UNREACHABLE'))
      : cluster.peer(1).peers.call(peer, method, ...rest);
  const { signal } = new AbortController();
  const checker = new ChunkChecker({ map: () => cluster.map, call, readData: true, signal });
  const findings = noFindings();
  const inUse = async (chunks: readonly ChunkId[]) => (o.isFreed ? [] : chunks);
  await checker.check({ chunks: [{ chunk, length: LENGTH }], replicas: 3, inUse }, findings);
  return {
    ...findings.counts,
    lost: [...findings.lost.values()],
    silent: [...findings.silentPeers],
  };
}

it('makes a missing copy, but no more than the chunk is to have', async () => {
  const chunk = await on([first], 2);
  expect(await checked(chunk)).toMatchObject({ goodCopies: 1, repairedCopies: 1, lost: [] });
  expect(cluster.holders(chunk)).toEqual([first, second].sort((a, b) => a - b));
});

it('finds the last copy on a peer where the map does not want one', async () => {
  expect(await checked(await on([other]))).toMatchObject({ repairedCopies: 3, lost: [] });
});

it('neither reports nor copies a chunk that was freed during the check', async () => {
  const halfDeleted = await on([third]);
  for (const chunk of [halfDeleted, await on([])])
    expect(await checked(chunk, { isFreed: true })).toMatchObject({ repairedCopies: 0, lost: [] });
  expect(cluster.holders(halfDeleted)).toEqual([third]);
});

it('reports all blocks of a chunk that nobody has', async () => {
  expect(await checked(await on([]))).toMatchObject({ lost: [new Set([0, 1])], silent: [] });
});

it('names a silent peer that may have the last copy', async () => {
  expect(await checked(await on([third]), { failing: `chunk.check on ${third}` })).toMatchObject({
    uncheckedCopies: 1,
    silent: [`peer-${third}`],
  });
});

it('counts a copy that could not be repaired', async () => {
  const chunk = await on([first, second]);
  expect(await checked(chunk, { failing: `chunk.repair on ${third}` })).toMatchObject({
    repairedCopies: 0,
    unrepairedCopies: 1,
    lost: [],
  });
});

it('does not overlook the copies of peers that are out, if nobody has taken their place', async () => {
  const chunk = await on([first, second]);
  for (const peer of [third, other])
    cluster.change({ op: 'set-peer-state', peer: peer as PeerNumber, state: 'out' });
  expect(await checked(chunk)).toMatchObject({ goodCopies: 2, uncheckedCopies: 1 });
});
