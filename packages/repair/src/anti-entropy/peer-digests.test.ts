import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { REPAIR_LIMITS } from '../limits.ts';
import { TestChunkPeers } from '../testing/chunk-cluster.ts';
import { PeerDigests } from './peer-digests.ts';

const WAIT = { timeout: 240_000, interval: 20 };

it.each([
  ['UNREACHABLE', REPAIR_LIMITS.retryMsMin],
  ['DEADLINE', REPAIR_LIMITS.retryMsMax],
] as const)(
  'after eight calls fail with %s at once, leaves the peer alone for %i ms',
  (code, ms) => {
    const now = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => now.mockRestore());
    const error = new HoldfastError(code);
    const digests = new PeerDigests(() => Promise.reject(error));
    const peer = 2 as PeerNumber;
    for (let call = 0; call < 8; call++) digests.failed(peer, error);
    now.mockReturnValue(ms - 1);
    expect(digests.isReachable(peer)).toBe(false);
    now.mockReturnValue(ms);
    expect(digests.isReachable(peer)).toBe(true);

    digests.failed(peer, error);
    now.mockReturnValue(ms + REPAIR_LIMITS.retryMsMin);
    expect(digests.isReachable(peer)).toBe(false);
  },
);

it('lists no partition in which peers differ only by chunks with few copies', async () => {
  const cluster = new TestChunkPeers();
  onTestFinished(() => cluster.close());
  for (let count = 0; count < 3; count++) await cluster.add();
  await vi.waitFor(() => expect(cluster.moving).toBeFalsy(), WAIT);
  const writeOnFirst = async (partition: number, copies: number) => {
    const chunk = cluster.chunkIn(partition);
    const [first] = cluster.map.partitions[partition]!.replicas;
    await cluster.peer(first!).store.write(chunk, Buffer.from('bytes'), copies);
    await vi.waitFor(() => expect(cluster.holders(chunk)).toHaveLength(copies), WAIT);
  };
  // Fetching such a chunk takes a round of repair.
  const someRounds = async () => {
    for (const partition of [8, 9]) await writeOnFirst(partition, 3);
  };
  await someRounds();
  const [, ...others] = cluster.map.partitions[7]!.replicas;
  const lists = others.map((other) => vi.spyOn(cluster.peer(other).store, 'list'));
  await writeOnFirst(7, 1);
  await someRounds();
  expect(lists.flatMap(({ mock }) => mock.calls.map(([partition]) => partition))).not.toContain(7);

  // What is missing beside them is still fetched.
  for (const copies of [2, 3, 2, 3]) await writeOnFirst(7, copies);
});

it('tells a peer that was out of freed chunks with one copy, even when the move ends first', async () => {
  const cluster = new TestChunkPeers();
  onTestFinished(() => cluster.close());
  for (let count = 0; count < 3; count++) await cluster.add();
  const settled = () => vi.waitFor(() => expect(cluster.moving).toBeFalsy(), WAIT);
  await settled();
  const away = cluster.peer(3);
  const isFirstIn = (partition: number) =>
    cluster.map.partitions[partition]!.replicas[0] === away.number;
  const partitions = [...Array(100).keys()].filter(isFirstIn);
  const chunks = partitions.map((partition) => cluster.chunkIn(partition));
  cluster.change({ op: 'set-peer-state', peer: away.number, state: 'out' });
  await settled();
  for (const peer of [1, 2]) await cluster.peer(peer).store.delete(chunks);
  await Promise.all(chunks.map((chunk) => away.store.write(chunk, Buffer.from('bytes'), 1)));

  const busy = vi.spyOn(away.store, 'delete').mockRejectedValue(new HoldfastError('OVERLOADED'));
  cluster.change({ op: 'set-peer-state', peer: away.number, state: 'up' });
  await settled();
  busy.mockRestore();
  await vi.waitFor(() => expect(away.store.digests.total).toBe(0), WAIT);
});
