import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ChunkId, HoldfastError, partitionOf } from '@holdfast/protocol';
import { copyGoals } from '@holdfast/registry';
import { Workers } from '@holdfast/runtime';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { REPAIR_LIMITS } from '../limits.ts';
import { type ChunkPeer, TestChunkPeers } from '../testing/chunk-cluster.ts';
import { ChangedCopies, type ChangedCopiesParts } from './changed-copies.ts';

const SILENT = { debug() {}, info() {}, warn() {}, error() {} };
const BYTES = 1_000;

const WAIT = { timeout: 240_000, interval: 20 };

function until(check: () => void): Promise<void> {
  return vi.waitFor(check, WAIT);
}

describe('a volume that is to have another number of copies', { tags: 'long' }, () => {
  let cluster: TestChunkPeers;
  /** Of volume 1, as its shard knows them. */
  let chunks: ChunkId[];
  const followers: ChangedCopies[] = [];

  const follow = (peer: ChunkPeer, nowMs = () => performance.now()): ChangedCopies => {
    const follower = new ChangedCopies({
      workers: new Workers(),
      self: peer.number,
      map: () => peer.map,
      store: peer.store,
      goals: async () => copyGoals(cluster.registry.volumes),
      chunks: async ({ volume }, after) => {
        const rest = volume === 1 ? chunks.filter((chunk) => chunk > after) : [];
        const page = rest.slice(0, 7).map((chunk) => ({ chunk, length: BYTES }));
        const next = rest.length > page.length ? page.at(-1)?.chunk : undefined;
        return { chunks: page, ...(next !== undefined && { next }) };
      },
      transfer: peer.repair.transfer,
      handOver: (partitions) => peer.repair.handOver(partitions),
      log: SILENT,
      intervalMs: 50,
      nowMs,
    });
    followers.push(follower);
    follower.start();
    return follower;
  };
  const wanted = (chunk: ChunkId, copies: number): number[] =>
    (cluster.map.partitions[partitionOf(chunk)]?.replicas ?? [])
      .slice(0, copies)
      .sort((a, b) => a - b);
  const haveCopies = (copies: number): Promise<void> =>
    until(() => {
      for (const chunk of chunks) expect(cluster.holders(chunk)).toEqual(wanted(chunk, copies));
    });
  const setReplicas = (name: string, replicas: number): void =>
    cluster.change({ op: 'set-policy', name, policy: { replicas } });

  /** Four peers, and a volume whose chunks have so many copies. */
  beforeEach(async () => {
    cluster = new TestChunkPeers();
    for (let count = 0; count < 4; count++) await cluster.add();
    await vi.waitUntil(() => cluster.moving === 0, WAIT);
    cluster.change({ op: 'create-volume', name: 'v', policy: { replicas: 2 } });
    cluster.change({ op: 'volume-ready', volume: 1 as never });
    chunks = Array.from({ length: 20 }, (_, index) => cluster.chunkIn(index * 601)).sort();
    for (const chunk of chunks) {
      const bytes = randomBytes(BYTES);
      for (const number of wanted(chunk, 2))
        await cluster.peer(number).store.write(chunk, bytes, 2);
    }
  });
  afterEach(async () => {
    await Promise.all(followers.splice(0).map((follower) => follower.close()));
    await cluster.close();
  });

  it('is looked through again when the peers change, however long the rest would be', async () => {
    let nowMs = 0;
    setReplicas('v', 3);
    const peer = cluster.peer(1);
    const follower = follow(peer, () => nowMs);
    await until(() => expect(follower.progress()).toMatchObject([{ missingBytes: 0 }]));
    nowMs = 3_600_000;
    await until(() => expect(follower.progress()).toMatchObject([{ isEarly: false }]));
    const late = cluster.chunkIn(
      cluster.map.partitions.findIndex(({ replicas }) => replicas[2] === peer.number),
    );
    for (const number of wanted(late, 2))
      await cluster.peer(number).store.write(late, Buffer.alloc(BYTES), 2);
    chunks = [late];
    cluster.change({ op: 'set-peer-state', peer: cluster.peer(4).number, state: 'down' });
    await haveCopies(3);
  });

  it('gets more copies of what is there, and fewer; its clones count', async () => {
    for (const peer of cluster.peers) follow(peer);
    setReplicas('v', 3);
    await haveCopies(3);
    const snapshot = { volume: 1 as never, snapshot: 's', generation: 1 };
    cluster.change({ op: 'create-volume', name: 'c', policy: { replicas: 2 }, from: snapshot });
    cluster.change({ op: 'volume-ready', volume: 2 as never });
    // The clone keeps two copies, and the volume itself wants one only.
    setReplicas('v', 1);
    await haveCopies(2);
    setReplicas('c', 1);
    await haveCopies(1);
    await until(() => {
      const left = followers.flatMap((follower) => follower.progress());
      expect(left.filter((one) => one.missingBytes + one.surplusBytes > 0)).toEqual([]);
    });

    // Its only copy is on a peer that is out, and that the map does not name any more.
    chunks = [cluster.chunkIn(1)];
    const fetches = wanted(chunks[0] as ChunkId, 3).map((number) =>
      vi.spyOn(cluster.peer(number).repair.transfer, 'fetch'),
    );
    setReplicas('v', 3);
    await until(() => {
      for (const fetch of fetches) expect(fetch).toHaveResolvedWith('gone');
    });
    const left = followers.flatMap((follower) => follower.progress());
    expect(left.filter(({ missingBytes }) => missingBytes > 0)).toHaveLength(3);
  });

  it('gets them for chunks that come late with the old number; counts are early until writers know', async () => {
    let nowMs = 0;
    for (const peer of cluster.peers) follow(peer, () => nowMs);
    const counted = (isEarly: boolean): Promise<void> =>
      until(() => {
        for (const one of followers)
          expect(one.progress()).toMatchObject([{ missingBytes: 0, isEarly }]);
      });
    setReplicas('v', 3);
    await counted(true);
    for (const seconds of [15, 100, 1_000]) {
      const late = cluster.chunkIn(seconds);
      for (const number of wanted(late, 2))
        await cluster.peer(number).store.write(late, Buffer.alloc(BYTES), 2);
      chunks = [late];
      const before = followers.map((one) => one.progress()[0]);
      nowMs = seconds * 1_000;
      await vi.waitUntil(() => followers.every((one) => !before.includes(one.progress()[0])), WAIT);
      await haveCopies(3);
      await counted(false);
    }
  });

  it('is counted again at once after copying has taken hours', async () => {
    const peer = cluster.peer(1);
    const had = peer.store.digests.total;
    const follower = follow(peer, () => (peer.store.digests.total > had ? 7_200_000 : 0));
    setReplicas('v', 3);
    await until(() =>
      expect(follower.progress()).toMatchObject([{ missingBytes: 0, isEarly: false }]),
    );
  });

  it('keeps a copy that is too many while one that is to stay is bad', async () => {
    const chunk = chunks[0] as ChunkId;
    const [first = 0, second = 0] = cluster.map.partitions[partitionOf(chunk)]?.replicas ?? [];
    const { directory, store, repair } = cluster.peer(first);
    for (const name of readdirSync(directory).filter((entry) => entry.startsWith('segment-'))) {
      const path = join(directory, name);
      const bytes = readFileSync(path);
      const at = bytes.indexOf(Buffer.from(chunk, 'hex'));
      if (at >= 0) bytes.writeUInt8(bytes.readUInt8(at + 600) ^ 1, at + 600);
      writeFileSync(path, bytes);
    }
    // Or it would replace the bad copy at once.
    vi.spyOn(repair.transfer, 'fetch').mockResolvedValue('failed');
    expect(await store.wantedCopies.verified(chunk)).toBeUndefined();
    for (const peer of cluster.peers) follow(peer);
    setReplicas('v', 1);
    const others = chunks.filter((other) => other !== chunk);
    await until(() => {
      for (const other of others) expect(cluster.holders(other)).toEqual(wanted(other, 1));
    });
    expect(cluster.holders(chunk)).toContain(second);
  });
});

it('gives up the spare copies of one volume while there is no free space for the new ones of another', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [missing, spare] = ['1', '2'].map((number) => number.padStart(32, '0'));
  const handOver = vi.fn<ChangedCopiesParts['handOver']>();
  const follower = new ChangedCopies({
    workers: new Workers(),
    self: 3,
    map: () => ({ peers: [], partitions: [{ replicas: [1, 2, 3] }] }),
    store: {
      entry: () => undefined,
      length: (chunk: ChunkId) => (chunk === spare ? BYTES : undefined),
      isFreed: () => false,
      wantedCopies: { set: async () => {} },
    },
    goals: async () => [
      { volume: 1, copies: 3, revision: 1 },
      { volume: 2, copies: 2, revision: 2 },
    ],
    chunks: async ({ volume }: { volume: number }) => ({
      chunks: [{ chunk: volume === 1 ? missing : spare, length: BYTES }],
    }),
    transfer: { fetch: () => Promise.reject(new HoldfastError('ENOSPC')) },
    handOver,
    log: SILENT,
    intervalMs: 10_000,
    nowMs: () => Date.now(),
  } as unknown as ChangedCopiesParts);
  follower.start();
  await vi.advanceTimersByTimeAsync(3_600_000);
  await follower.close();
  expect(handOver).toHaveBeenCalledWith(new Set([0]));
});

it('rests when there is no free space for the copies of one volume, also if another has failed first', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const chunks = vi.fn<ChangedCopiesParts['chunks']>(async ({ volume }) => {
    throw new HoldfastError(volume === 1 ? 'NO_QUORUM' : 'ENOSPC');
  });
  const follower = new ChangedCopies({
    workers: new Workers(),
    map: () => undefined,
    goals: async () => [1, 2].map((volume) => ({ volume, copies: 3, revision: 1 })),
    chunks,
    log: SILENT,
    intervalMs: REPAIR_LIMITS.fullMs / 10,
    nowMs: () => Date.now(),
  } as unknown as ChangedCopiesParts);
  follower.start();
  await vi.advanceTimersByTimeAsync(REPAIR_LIMITS.fullMs);
  await follower.close();
  expect(chunks).toHaveBeenCalledTimes(2);
});
