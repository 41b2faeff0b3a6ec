import { once } from 'node:events';
import { HoldfastError, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { ChunkCluster } from './cluster.ts';
import { ChunkReader } from './read.ts';

const CHUNK = makeChunkId(0 as PartitionId, '0'.repeat(12), 0, 0);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Three replicas, and a reader on the host of peer `own`. `read` reads so many times at once, and gives the peers that were asked. */
function threeReplicas(own?: number) {
  const world = { silent: 0, lacking: [] as number[], copies: 3 };
  const asked: number[] = [];
  const to = (peer: number) => ({
    call: async (_method: string, _header: unknown, { signal }: { signal: AbortSignal }) => {
      asked.push(peer);
      if (peer === world.silent) await once(signal, 'abort');
      if (world.lacking.includes(peer)) throw new HoldfastError('CHUNK_MISSING');
      return { header: { copies: world.copies }, body: new Uint8Array(1) };
    },
  });
  const replicas = [1, 2, 3];
  const reader = new ChunkReader({
    map: { peers: replicas.map((number) => ({ number, state: 'up' })), partitions: [{ replicas }] },
    operationWaitMs: 0,
    identity: { number: own },
    ready: async () => {},
    connections: { to },
  } as unknown as ChunkCluster);
  const read = async (length = 1): Promise<number[]> => {
    const reads = Array.from({ length }, () => reader.read(CHUNK, 0, 1));
    await Promise.all([...reads, vi.runAllTimersAsync()]);
    return asked.splice(0);
  };
  return { world, read };
}

it.each([1, 4])('asks a slow replica last for a while, on the host of peer %i', async (own) => {
  const { world, read } = threeReplicas(own);
  world.silent = 1;
  expect([await read(), await read()]).toEqual([[1, 2], [2]]);
  Object.assign(world, { silent: 0, lacking: [2, 3] });
  expect(await read()).toEqual([2, 3, 1]);
  vi.advanceTimersByTime(10_000);
  expect(await read()).toEqual([1]);
});

it('does not take a replica for slow that lacked a chunk', async () => {
  const { world, read } = threeReplicas();
  Object.assign(world, { silent: 2, lacking: [1] });
  expect([await read(), await read()]).toEqual([
    [1, 2, 3],
    [1, 3],
  ]);
});

it.each([
  [1, [1, 1, 1]],
  [2, [1, 2, 1]],
  [3, [1, 2, 3]],
  [0, [1, 2, 3]],
])('spreads reads of chunks with %i copies over the peers %j', async (copies, peers) => {
  const { world, read } = threeReplicas();
  world.copies = copies;
  await read();
  expect(await read(3)).toEqual(peers);
});
