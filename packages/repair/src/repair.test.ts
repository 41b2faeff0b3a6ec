import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { splitChunk } from '@holdfast/chunks';
import {
  type ChunkId,
  LIMITS,
  type PartitionId,
  type PeerNumber,
  partitionOf,
} from '@holdfast/protocol';
import { WireClient } from '@holdfast/wire';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type ChunkPeer, TestChunkPeers } from './testing/chunk-cluster.ts';
import type { ChunkTransfer } from './transfer.ts';

const WAIT = { timeout: 240_000, interval: 20 };

function until(check: () => void | Promise<void>): Promise<void> {
  return vi.waitFor(check, WAIT);
}

describe('repair', () => {
  let cluster: TestChunkPeers;
  beforeEach(() => {
    cluster = new TestChunkPeers();
  });
  afterEach(() => cluster.close());

  const replicas = (chunk: ChunkId): number[] =>
    [...(cluster.map.partitions[partitionOf(chunk)]?.replicas ?? [])].sort((a, b) => a - b);
  const write = async (
    peers: readonly ChunkPeer[],
    count: number,
    partition: (index: number) => number = (index) => index * 601,
  ): Promise<Map<ChunkId, Buffer>> => {
    const chunks = new Map<ChunkId, Buffer>();
    for (let index = 0; index < count; index++) {
      const chunk = cluster.chunkIn(partition(index) % 16_384);
      const bytes = randomBytes(1_000 + index);
      chunks.set(chunk, bytes);
      for (const peer of peers) await peer.store.write(chunk, bytes);
    }
    return chunks;
  };
  const expectWhole = async (peer: ChunkPeer, chunks: Map<ChunkId, Buffer>): Promise<void> => {
    for (const [chunk, bytes] of chunks) {
      const read = await peer.store.read(chunk, 0, bytes.length);
      expect(bytes.equals(read.bytes)).toBe(true);
    }
  };
  const metric = async (peer: ChunkPeer, name: string, reason?: string): Promise<number> => {
    const { values } = (await peer.metrics.getSingleMetric(name)?.get()) ?? { values: [] };
    return values
      .filter(({ labels }) => reason === undefined || labels['reason'] === reason)
      .reduce((sum, { value }) => sum + value, 0);
  };
  const allSettled = (): Promise<void> => until(() => expect(cluster.moving).toBe(0));
  const client = async (number: number, role: string): Promise<WireClient> =>
    new WireClient({
      tls: cluster.authority.issue(role, role === 'node' ? '9' : 'app'),
      clusterId: cluster.authority.clusterId,
      address: cluster.peer(number).address,
      expectPeer: number as PeerNumber,
      connectTimeoutMs: 2_000,
    });

  it('brings a store up to date that missed writes, many in one partition too', async () => {
    const [one, two, three] = [await cluster.add(), await cluster.add(), await cluster.add()];
    await allSettled();
    const scattered = await write([one, two], 60);
    const together = await write([two], 150, () => 5);
    await until(() => {
      for (const chunk of [...scattered.keys(), ...together.keys()])
        expect(cluster.holders(chunk)).toEqual([1, 2, 3]);
    });
    for (const chunks of [scattered, together]) {
      await expectWhole(three, chunks);
      await expectWhole(one, chunks);
    }
    await until(() =>
      expect(three.repair.status()).toEqual({ behindPartitions: 0, missingChunks: 0 }),
    );
    expect(await metric(three, 'holdfast_repair_chunks_total', 'missing')).toBe(210);
  });

  it('rebuilds parts of a code with one parity part before it fetches third copies', async () => {
    const all = [await cluster.add(), await cluster.add(), await cluster.add({ repairs: false })];
    const empty = all.pop() as ChunkPeer;
    const copies = await write(all, 20, (index) => index);
    const bytes = randomBytes(2 * LIMITS.checksumBlockBytes);
    const code = { data: 2, parity: 1 };
    const parts = splitChunk(bytes, code);
    const blocks = parts.slice(0, 2).map((part) => crc32(part));
    const coded = Array.from({ length: 20 }, (_, index) => cluster.chunkIn(100 + index));
    for (const chunk of coded)
      for (const [index, { store }] of all.entries()) {
        const part = { ...code, index, length: bytes.length, blocks, replicas: 3 };
        await store.writePart(chunk, part, parts[index] as Uint8Array);
      }
    const has = (chunk: ChunkId): boolean => empty.store.length(chunk) !== undefined;
    const partsAtEachCopy: number[] = [];
    const writeCopy = empty.store.write.bind(empty.store);
    vi.spyOn(empty.store, 'write').mockImplementation((...args) => {
      partsAtEachCopy.push(coded.filter(has).length);
      return writeCopy(...args);
    });
    empty.isListening = false;
    empty.map = { ...cluster.map, parityMin: 1 };
    empty.repair.start();
    await until(() => expect([...copies.keys()].every(has)).toBe(true));
    expect(new Set(partsAtEachCopy)).toEqual(new Set([coded.length]));
  });

  it('says that it has no space for the copies that it lacks', async () => {
    const [one, full] = [await cluster.add(), await cluster.add({ capacityBytes: 1 })];
    await allSettled();
    await write([one], 1);
    await until(() =>
      expect(full.repair.status()).toMatchObject({ missingChunks: 1, isFull: true }),
    );
  });

  it('moves partitions to new peers, says so, and drops them where they are no more', async () => {
    const one = await cluster.add();
    const chunks = await write([one], 80);
    for (let count = 0; count < 3; count++) await cluster.add();
    await allSettled();
    expect(cluster.map.partitions.every(({ previous }) => previous === undefined)).toBe(true);
    await until(() => {
      for (const chunk of chunks.keys()) expect(cluster.holders(chunk)).toEqual(replicas(chunk));
    });
    for (const peer of cluster.peers) {
      const own = [...chunks].filter(([chunk]) => replicas(chunk).includes(peer.number));
      await expectWhole(peer, new Map(own));
      expect(peer.repair.status()).toEqual({ behindPartitions: 0, missingChunks: 0 });
    }
    expect(await metric(one, 'holdfast_repair_dropped_chunks_total')).toBeGreaterThan(0);
  });

  it.for([
    { why: 'it is not up again yet', first: 'up', isDrained: false },
    { why: 'the disk of their last replica has failed', first: 'draining', isDrained: true },
  ] as const)('keeps the chunks of a peer that was emptied, while $why', async (how) => {
    const [one, two] = [await cluster.add(), await cluster.add()];
    await allSettled();
    cluster.change({ op: 'set-peer-state', peer: two.number, state: 'draining' });
    await allSettled();
    two.isListening = false;
    const peers = cluster.map.peers.map((peer) =>
      peer.number === one.number
        ? { ...peer, state: how.first }
        : { ...peer, ...(how.isDrained && { isDrained: true as const }) },
    );
    two.map = { ...cluster.map, peers };
    const chunks = await write([one, two], 1);
    // Each is handed over in a round of its own, so the first round has ended.
    for (let round = 0; round < 2; round++) {
      const onlyThere = await write([two], 1);
      await until(() => expectWhole(one, onlyThere));
    }
    await expectWhole(two, chunks);

    // Listing them in each round would starve the partitions behind them.
    const handOver = async (partition: number): Promise<void> => {
      const onlyThere = await write([two], 1, () => partition);
      await until(() => expectWhole(one, onlyThere));
    };
    for (const partition of [1, 2]) await handOver(partition);
    const list = vi.spyOn(two.store, 'list');
    await handOver(3);
    expect(list.mock.calls.map(([partition]) => partition)).not.toContain(0);
  });

  it('copies and hands over the stubs of archived chunks, and prefers bytes where a peer has them', async () => {
    const [one, two] = [
      await cluster.add({ repairs: false }),
      await cluster.add({ repairs: false }),
    ];
    const stubOf = (bytes: Buffer) => ({ length: bytes.length, copies: 0, blocks: [crc32(bytes)] });
    const kept = await write([two], 1, () => 3);
    for (const [chunk, bytes] of kept) await one.store.writeStub(chunk, stubOf(bytes));
    const [archived, stub] = [cluster.chunkIn(3), stubOf(randomBytes(1_000))];
    await one.store.writeStub(archived, stub);
    const three = await cluster.add({ repairs: false });
    for (const [chunk, { length }] of [...kept, [archived, stub]] as const)
      expect(
        await three.repair.transfer.fetch({ chunk, length }, [one.number, two.number], 'missing'),
      ).toBe('stored');
    await expectWhole(three, kept);
    expect(
      await (three.repair.transfer as ChunkTransfer).push(
        { chunk: archived, ...stub },
        two.number,
        cluster.map.epoch,
      ),
    ).toBe('stored');
    for (const peer of [two, three])
      await expect(peer.store.read(archived, 0, 1)).rejects.toMatchObject({
        code: 'ARCHIVED',
        detail: stub,
      });
    const forged = { chunk: cluster.chunkIn(3), epoch: cluster.map.epoch, stub };
    const app = await client(2, 'client');
    await expect(app.call('chunk.write', forged, { deadlineMs: 60_000 })).rejects.toMatchObject({
      code: 'FORBIDDEN',
    });
    await app.close();
  });

  it('heals a chunk that rotted, from a good copy', async () => {
    const [one] = [await cluster.add(), await cluster.add()];
    await allSettled();
    const chunks = await write(cluster.peers, 3);
    const [[chunk, bytes]] = [...chunks] as [[ChunkId, Buffer]];
    rot(one, bytes);
    await expect(one.store.read(chunk, 0, 10)).rejects.toMatchObject({ code: 'CORRUPT' });
    await until(() => expectWhole(one, chunks));
    await until(() => expect(one.repair.status().missingChunks).toBe(0));
    expect(await metric(one, 'holdfast_repair_chunks_total', 'damaged')).toBe(1);
  });

  it('knows after a restart of a damaged chunk that it could not replace', async () => {
    const one = await cluster.add();
    const [[chunk, bytes]] = [...(await write([one], 1))] as [[ChunkId, Buffer]];
    rot(one, bytes);
    await expect(one.store.read(chunk, 0, 10)).rejects.toMatchObject({ code: 'CORRUPT' });
    const notes = (peer: ChunkPeer): string => join(peer.directory, 'damaged.json');
    await until(() => expect(existsSync(notes(one))).toBe(true));
    await one.repair.close();
    // A store that is opened again checks its newest records anyway. So another one stands for it.
    const again = await cluster.add({ repairs: false });
    await again.store.write(chunk, bytes);
    rot(again, bytes);
    writeFileSync(notes(again), readFileSync(notes(one)));
    again.repair.start();
    await until(() => expect([...again.store.damaged]).toEqual([chunk]));
  });

  it('goes on with the others while a peer cannot be reached, and delays its report', async () => {
    const [one, two, three] = [await cluster.add(), await cluster.add(), await cluster.add()];
    await allSettled();
    await three.cut();
    const chunks = await write([two], 30);
    await until(() => expectWhole(one, chunks));
    // The table moves while peer 3 is away: it might have what nobody else has.
    await cluster.add();
    await until(() => {
      for (const chunk of chunks.keys()) {
        const reachable = replicas(chunk).filter((number) => number !== 3);
        expect(cluster.holders(chunk)).toEqual(expect.arrayContaining(reachable));
      }
    });
    expect(cluster.moving).toBeGreaterThan(0);
    cluster.change({ op: 'set-peer-state', peer: 3 as PeerNumber, state: 'out' });
    await allSettled();
    for (const chunk of chunks.keys())
      expect(cluster.holders(chunk)).toEqual(expect.arrayContaining(replicas(chunk)));
  });

  it('waits for an old holder that does not know yet that it is one', async () => {
    const one = await cluster.add();
    const chunks = await write([one], 10);
    one.isListening = false;
    const two = await cluster.add();
    await until(() => expectWhole(two, chunks));
    expect(cluster.moving).toBeGreaterThan(0);
    cluster.listen(one);
    await allSettled();
  });

  it('gives strays to the replicas before it deletes them', async () => {
    for (let count = 0; count < 4; count++) await cluster.add();
    await allSettled();
    const [chunk, lost] = [cluster.chunkIn(77), cluster.chunkIn(77)];
    const stranger = cluster.peers.find(({ number }) => !replicas(chunk).includes(number));
    if (stranger === undefined) throw new Error('every peer holds the partition');
    // Whatever is left of a chunk that nobody else has stays: what rotted may be all there is.
    const bytes = randomBytes(100);
    await stranger.store.write(lost, bytes);
    rot(stranger, bytes);
    await stranger.store.write(chunk, Buffer.from('written with an old map'));
    stranger.repair.wake();
    await until(() => expect(cluster.holders(chunk)).toEqual(replicas(chunk)));
    expect(cluster.holders(lost)).toEqual([stranger.number]);
  });

  it('replaces the only other copy of a stray, if that has rotted, before it deletes its own', async () => {
    for (let count = 0; count < 4; count++) await cluster.add();
    await allSettled();
    const [chunk, bytes] = [cluster.chunkIn(77), randomBytes(100)];
    const holder = cluster.peer(cluster.map.partitions[77]?.replicas[0] ?? 0);
    const stranger = cluster.peers.find(({ number }) => !replicas(chunk).includes(number));
    await holder.store.write(chunk, bytes, 1);
    rot(holder, bytes);
    await stranger?.store.write(chunk, bytes, 1);
    await until(() => expect(cluster.holders(chunk)).toEqual([holder.number]));
    await expectWhole(holder, new Map([[chunk, bytes]]));
  });

  it('keeps chunks of few copies on the first replicas only, wherever those move', async () => {
    const [one] = [await cluster.add(), await cluster.add(), await cluster.add()];
    await allSettled();
    const few = Array.from({ length: 40 }, (_, index) => cluster.chunkIn(index * 400));
    for (const chunk of few) await one.store.write(chunk, Buffer.from(`bytes of ${chunk}`), 2);
    const areOnFirstTwo = (): void => {
      for (const chunk of few) {
        const row = cluster.map.partitions[partitionOf(chunk)]?.replicas ?? [];
        expect(cluster.holders(chunk)).toEqual(row.slice(0, 2).sort((a, b) => a - b));
      }
    };
    await cluster.add();
    await allSettled();
    await until(areOnFirstTwo);
    const [chunk] = few as [ChunkId];
    const holder = cluster.peer(cluster.holders(chunk)[0] ?? 0);
    expect(await holder.store.read(chunk, 0, 5)).toMatchObject({ copies: 2 });
  });

  it('has a replica that moves up fetch chunks of few copies, which it has passed over before', async () => {
    for (let count = 0; count < 3; count++) await cluster.add();
    await allSettled();
    const few = cluster.chunkIn(7);
    const row = cluster.map.partitions[7]?.replicas.map((number) => cluster.peer(number));
    const [first, second, third] = row as [ChunkPeer, ChunkPeer, ChunkPeer];
    for (const { store } of [first, second]) await store.write(few, Buffer.from('few'), 2);
    // What it fetches of other partitions shows that its rounds have gone by.
    for (let round = 0; round < 3; round++) {
      const others = await write([second], 1, () => 8 + round);
      await until(() => expectWhole(third, others));
    }
    await first.repair.close();
    cluster.change({ op: 'set-peer-state', peer: first.number, state: 'out' });
    await allSettled();
    expect(cluster.holders(few)).toContain(third.number);
  });

  it('refuses writers with an old map, but not those with a newer one', async () => {
    for (let count = 0; count < 4; count++) await cluster.add({ repairs: count === 3 });
    const chunk = cluster.chunkIn(77);
    const stranger = cluster.peers.find(({ number }) => !replicas(chunk).includes(number));
    const wire = await client(stranger?.number ?? 0, 'client');
    const { epoch } = cluster.map;
    const body = Buffer.from('bytes');
    await expect(wire.call('chunk.write', { chunk, epoch }, { body })).rejects.toMatchObject({
      code: 'STALE_MAP',
      detail: { epoch },
    });
    await wire.call('chunk.write', { chunk, epoch: epoch + 1 }, { body });
    expect(cluster.holders(chunk)).toEqual([stranger?.number]);
    await wire.close();
  });

  it('carries on a deletion that a replica missed, and takes nothing back from it', async () => {
    const [one, two] = [await cluster.add(), await cluster.add()];
    await allSettled();
    const [chunk] = [...(await write([one, two], 1)).keys()] as [ChunkId];
    const wire = await client(1, 'node');
    await wire.call('chunk.delete', { chunks: [chunk] });
    await until(() => expect(cluster.holders(chunk)).toEqual([]));
    expect(await metric(one, 'holdfast_repair_chunks_total')).toBe(0);
    const push = wire.call('chunk.write', { chunk, epoch: 0 }, { body: Buffer.from('x') });
    await expect(push).rejects.toMatchObject({ code: 'CHUNK_FREED' });
    await wire.close();
    expect(one.repair.status()).toEqual({ behindPartitions: 0, missingChunks: 0 });
  });

  it('makes a good copy from two that are damaged in different blocks', async () => {
    const [one, two] = [await cluster.add(), await cluster.add()];
    await allSettled();
    const chunk = '9'.padStart(32, '0') as ChunkId;
    const bytes = randomBytes(150_000);
    await Promise.all([one, two].map(({ store }) => store.write(chunk, bytes)));
    rot(one, bytes);
    rot(two, bytes.subarray(140_000));
    for (const peer of [one, two]) await until(() => expectWhole(peer, new Map([[chunk, bytes]])));
  });

  it('takes the bytes from another holder when the first has them damaged', async () => {
    const [one, two] = [await cluster.add(), await cluster.add()];
    await allSettled();
    const chunks = await write([one, two], 1, () => 9);
    const [[chunk, bytes]] = [...chunks] as [[ChunkId, Buffer]];
    rot(one, bytes);
    const three = await cluster.add();
    expect(cluster.map.partitions[9 as PartitionId]?.replicas).toContain(3);
    await until(() => expectWhole(three, chunks));
    await until(() => expectWhole(one, new Map([[chunk, bytes]])));
  });
});

/** Flips a bit of some bytes on a peer's disk. */
function rot(peer: ChunkPeer, bytes: Buffer): void {
  for (const name of readdirSync(peer.directory).filter((file) => file.startsWith('segment'))) {
    const path = join(peer.directory, name);
    const image = readFileSync(path);
    const at = image.indexOf(bytes);
    if (at < 0) continue;
    image.writeUInt8(image.readUInt8(at) ^ 1, at);
    writeFileSync(path, image);
    return;
  }
  throw new Error('the bytes are not on the disk');
}
