/** What a mount has told programs of finds space, whoever fills the peers meanwhile. Real stores and connections. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChunkCluster, ChunkWriter } from '@holdfast/chunks';
import {
  type ChunkId,
  codeOf,
  type InodeNumber,
  madeAtOf,
  type Operation,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Cluster } from '../../packages/client/src/cluster/cluster.ts';
import { DirtyChunks } from '../../packages/client/src/write-back/data/dirty-chunks.ts';
import { TestChunkPeers } from '../../packages/repair/src/testing/chunk-cluster.ts';

const POLICY = { replicas: 2, minReplicas: 2 };
const VOLUME = { policy: POLICY } as VolumeRecord;
const BYTES = Buffer.alloc(60 * 1024);
/** What such a chunk takes of a store. */
const RECORD = 64 * 1024;
const CAPACITY = 16;
const SHARE = 4;

describe('room that peers have promised to a mount', () => {
  let peers: TestChunkPeers;
  let cluster: Cluster;
  let directory: string;

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-promised-'));
    peers = new TestChunkPeers();
    const promises = { ampleBytes: 8 * RECORD, reservationBytes: SHARE * RECORD };
    for (let i = 0; i < 2; i++)
      await peers.add({ repairs: false, capacityBytes: CAPACITY * RECORD, promises });
    const tls = peers.authority.issue('client', 'h1');
    const addresses = peers.peers.map(({ address }) => address);
    cluster = new Cluster({
      identity: { clusterId: 'c0ffee', name: 'h1', role: 'client', tls, addresses },
    });
    await cluster.ready();
  });
  afterEach(async () => {
    await cluster.close();
    await peers.close();
    rmSync(directory, { recursive: true });
  });

  /** The contents of a mount, whose chunks can be held up. Its clock stands still. */
  function mount(holder: string): { contents: DirtyChunks; stall: () => () => void } {
    let stalled: Promise<void> | undefined;
    const slow: ChunkCluster = {
      map: cluster.map,
      operationWaitMs: 0,
      identity: {},
      connections: cluster.connections,
      refresh: () => cluster.refresh(),
      ready: async () => stalled,
    };
    const owedBytes = (): number => contents.dirtyBytes;
    const writer = new ChunkWriter(slow, () => 0, { holder, owedBytes });
    const contents: DirtyChunks = new DirtyChunks({
      directory: join(directory, holder),
      writer,
      source: { read: async () => [], ahead: () => {} },
      isWriteBack: () => true,
      policyOf: () => POLICY,
      notes: new Map(),
    });
    const stall = (): (() => void) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      stalled = promise;
      return resolve;
    };
    return { contents, stall };
  }

  /** Writes until it is refused; answers how many chunks were stored. */
  async function fill(write: () => Promise<unknown>): Promise<number> {
    for (let count = 0; ; count++) {
      try {
        await write();
      } catch (error) {
        if (codeOf(error) !== 'ENOSPC') throw error;
        return count;
      }
    }
  }

  function fillByImport(): Promise<number> {
    const writer = new ChunkWriter(cluster);
    return fill(() => writer.write(BYTES, POLICY));
  }

  /** Resolves as an `fsync` after the write of this chunk would. */
  function synced(contents: DirtyChunks, chunk: ChunkId): Promise<Operation> {
    const source = { kind: 'chunk', chunk, chunkOffset: 0, chunkLength: BYTES.length } as const;
    const extents = [{ offset: 0, length: BYTES.length, source }];
    const ino = 2 as InodeNumber;
    return contents.durable({
      op: 'write-extents',
      ino,
      extents,
      append: false,
      killPrivileges: false,
    });
  }

  it("is for chunks that no shard refuses as too old, although the mount's clock is behind", async () => {
    const { contents } = mount('a'.repeat(16));
    const before = Math.floor(Date.now() / 1000);
    const waitedFor = await contents.write(BYTES, VOLUME);
    expect(contents.usesWriteBack(VOLUME)).toBe(true);
    const { chunk } = await contents.write(BYTES, VOLUME);
    expect(madeAtOf(waitedFor.chunk)).toBe(0);
    expect(madeAtOf(chunk)).toBeGreaterThanOrEqual(before);
    await synced(contents, chunk);
  });

  it('takes its chunks and small writes when imports, repair and other mounts have filled them', async () => {
    const { contents, stall } = mount('one');
    const other = mount('other');
    for (const first of [contents, other.contents]) await first.write(BYTES, VOLUME);
    const goOn = stall();
    const { chunk } = await contents.write(BYTES, VOLUME);
    await fillByImport();
    for (const { store } of peers.peers) await fill(() => store.write(peers.chunkIn(1), BYTES));
    await fill(() => other.contents.store(BYTES, 1 as VolumeNumber));
    goOn();
    await synced(contents, chunk);
    expect(peers.holders(chunk)).toEqual([1, 2]);
    expect(await fill(() => contents.store(BYTES, 1 as VolumeNumber))).toBe(SHARE - 1);
    await expect(contents.write(BYTES, VOLUME)).rejects.toMatchObject({ code: 'ENOSPC' });
  });

  it('is there for its next daemon, and is not taken by what the mount writes later', async () => {
    const killed = mount('one');
    await killed.contents.write(BYTES, VOLUME);
    killed.stall();
    const { chunk } = await killed.contents.write(BYTES, VOLUME);
    await fillByImport();
    const later = new ChunkWriter(cluster, () => 0, {
      holder: 'one',
      owedBytes: () => killed.contents.dirtyBytes,
    });
    await fill(() => later.write(BYTES, POLICY));
    await synced(mount('one').contents, chunk);
    expect(peers.holders(chunk)).toEqual([1, 2]);
  });

  it('is not claimed as for a promise by a chunk that is waited for, also when nothing is owed', async () => {
    const write = vi.spyOn(peers.peer(1).store, 'write');
    const writer = new ChunkWriter(cluster, () => 0, { holder: 'one', owedBytes: () => 0 });
    await writer.write(BYTES, POLICY);
    await writer.store(BYTES, POLICY, { usesReservation: true });
    expect(write.mock.calls.map((call) => call[4]?.keepBytes === 0)).toEqual([false, true]);
  });

  it('lets it fill them to the end, also after clients that came and went', async () => {
    for (let i = 0; i < 3; i++) await new ChunkWriter(cluster).write(BYTES, POLICY);
    const { contents } = mount('one');
    const write = async (): Promise<unknown> =>
      synced(contents, (await contents.write(BYTES, VOLUME)).chunk);
    expect(await fill(write)).toBe(CAPACITY - 3);
  });
});
