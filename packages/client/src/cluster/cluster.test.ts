import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer as createPlainServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { sealedJson } from '@holdfast/durable/sealed-json';
import { type ClusterMap, HoldfastError, type ShardId, SYSTEM_SHARD } from '@holdfast/protocol';
import { WireServer } from '@holdfast/wire';
import { TestAuthority } from '@holdfast/wire/testing';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Snapshots } from '../admin/snapshots.ts';
import { Volumes } from '../admin/volumes.ts';
import { ClusterClient } from '../cluster-client.ts';
import { Cluster } from './cluster.ts';
import { loadIdentity } from './identity.ts';

const any = (value: unknown): unknown => value;
const CLUSTER = 'c0ffee';
const SHARD = 1 as ShardId;

describe('the cluster as a client sees it', () => {
  let authority: TestAuthority;
  let server: WireServer;
  let cluster: Cluster;
  /** Calls of the shard's leader that have come. */
  let calls: number;
  let hasCome: PromiseWithResolvers<void>;
  let answers: PromiseWithResolvers<void>;
  /** Takes connections, and never answers. */
  let silent: Server;
  let silentCalls: number;

  async function listenAsDead(): Promise<string> {
    silentCalls = 0;
    silent = createPlainServer((socket) => {
      silentCalls++;
      socket.on('error', () => {});
    });
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    return `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  }

  beforeEach(async () => {
    [calls, hasCome, answers] = [0, Promise.withResolvers(), Promise.withResolvers()];
    authority = new TestAuthority(CLUSTER);
    const place = { clusterId: CLUSTER, host: '127.0.0.1', port: 0 };
    const tls = authority.issue('node', '1');
    server = new WireServer({ ...place, tls, isRevoked: () => false });
    const { port } = await server.listen();
    const address = `127.0.0.1:${port}`;
    const peer = { number: 1, name: 'n1', state: 'up', wireAddress: address };
    const dead = { number: 2, name: 'n2', state: 'down', wireAddress: await listenAsDead() };
    const shards = [
      { shard: SYSTEM_SHARD, members: [1] },
      { shard: SHARD, members: [2, 1] },
    ];
    const map = { epoch: 1, peers: [dead, peer], shards };
    server.handle('registry.map', ['client'], any, async () => ({
      header: { map: map as unknown as ClusterMap },
    }));
    server.handle('meta.keepalive', ['client'], any, async () => {
      calls++;
      hasCome.resolve();
      await answers.promise;
      return { header: {} };
    });
    const identity = { clusterId: CLUSTER, role: 'client', name: 'h1', addresses: [address] };
    cluster = new Cluster({
      identity: { ...identity, tls: authority.issue('client', 'h1') } as never,
    });
  });
  afterEach(async () => {
    answers.resolve();
    await cluster.close();
    await server.close();
    silent.close();
    authority.close();
  });

  it('tells later programs of a host without a peer where the peers are now, living ones first', async () => {
    const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-saved-map-'));
    onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
    const save = (name: string, text: string) => writeFileSync(join(dataDirectory, name), text);
    const { tls, addresses, ...member } = cluster.identity;
    mkdirSync(join(dataDirectory, 'identity'));
    save('VERSION', '1\n');
    save('identity/identity.json', sealedJson({ ...member, addresses: ['127.0.0.1:1'] }));
    for (const [name, pem] of Object.entries(tls)) save(`identity/${name}.pem`, pem);
    const client = await ClusterClient.connect({ dataDirectory, addresses });
    const [dead, living] = client.cluster.map.peers.map(({ wireAddress }) => wireAddress);
    await client.close();
    expect((await loadIdentity(dataDirectory)).addresses).toEqual([living, dead, '127.0.0.1:1']);
  });

  it('counts each try to attach a volume, also those of one call', async () => {
    const tries: unknown[] = [];
    server.handle('registry.volume-attach', ['client'], any, async ({ header }) => {
      if (tries.push(header) === 1) throw new HoldfastError('NO_QUORUM');
      return { header: { use: 1 } };
    });
    const volumes = new Volumes(cluster);
    for (const name of ['v', 'w']) await volumes.attach(name, 'h1');
    expect(tries).toMatchObject([1, 2, 3].map((count) => ({ attempt: { count } })));
  });

  it('waits the outage of a shard out only once when waits are shared, and the next one again', async () => {
    let nowMs = performance.now();
    using _clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    server.handle('registry.volume', ['client'], any, async () => {
      calls++;
      nowMs += 8_000;
      throw new HoldfastError('NO_QUORUM');
    });
    const tries = async (): Promise<number> => {
      calls = 0;
      await expect(new Volumes(cluster).get('v')).rejects.toMatchObject({ code: 'NO_QUORUM' });
      return calls;
    };
    cluster.shareWaits();
    expect([await tries(), await tries()]).toEqual([4, 1]);
    answers.resolve();
    await cluster.callLeader(SHARD, 'meta.keepalive', {});
    expect(await tries(), 'after another shard has answered').toBe(1);
    nowMs += 60_000;
    await cluster.callLeader(SHARD, 'meta.keepalive', {});
    expect(await tries(), 'after it was not asked for long').toBe(4);
  });

  it('takes a refusal for the end of an outage when waits are shared', async () => {
    server.handle('registry.volume', ['client'], any, async () => {
      throw new HoldfastError(calls++ === 0 ? 'NOT_LEADER' : 'CONFLICT');
    });
    cluster.shareWaits();
    await expect(new Volumes(cluster).get('v')).rejects.toMatchObject({ code: 'CONFLICT' });
    expect(cluster.operationWaitMs).toBe(30_000);
  });

  it('connects to nobody any more once it is closed, also not for a call under way', async () => {
    const call = cluster.callLeader(SHARD, 'meta.keepalive', {}).catch((error: unknown) => error);
    await hasCome.promise;
    await cluster.close();
    expect(await call).toBeInstanceOf(HoldfastError);
    await expect(cluster.callLeader(SHARD, 'meta.keepalive', {})).rejects.toMatchObject({
      code: 'SHUTTING_DOWN',
    });
    expect(calls).toBe(1);
  });

  it('looks for a leader among those that live, before it asks one that is dead', async () => {
    answers.resolve();
    await cluster.callLeader(SHARD, 'meta.keepalive', {});
    expect([calls, silentCalls]).toEqual([1, 0]);
  });

  it('finds a shard that was to move to a peer which is dead', async () => {
    await cluster.ready();
    Object.assign(cluster.map, { shards: [{ shard: SHARD, members: [2] }] });
    answers.resolve();
    await cluster.callLeader(SHARD, 'meta.keepalive', {});
    expect(calls).toBe(1);
  });

  it('gives a long poll its time, however short the wait for a quorum is', async () => {
    await cluster.ready();
    vi.spyOn(cluster, 'operationWaitMs', 'get').mockReturnValue(1);
    vi.useFakeTimers({ toFake: ['performance', 'Date'] });
    onTestFinished(() => void vi.useRealTimers());
    const call = async (_method: string, _header: unknown, header: unknown) => ({ header });
    vi.spyOn(cluster.connections, 'to').mockReturnValue({ call } as never);
    const { header } = await cluster.callLeader(SHARD, 'meta.view', {}, undefined, {
      isLongPoll: true,
    });
    expect(header).toMatchObject({ deadlineMs: 8_000 });
  });

  it('gets past silent members, the old leader among them, when each takes all the time of a call', async () => {
    await cluster.ready();
    Object.assign(cluster.map, { peers: [], shards: [{ shard: SHARD, members: [1, 2, 3, 4, 5] }] });
    const asked: number[] = [];
    let gone: number[] = [];
    let time = new AbortController();
    const call = async (peer: number): Promise<unknown> => {
      asked.push(peer);
      if (!gone.includes(peer)) return { header: {} };
      time.abort(new DOMException('', 'TimeoutError'));
      throw new HoldfastError('EINTR');
    };
    vi.spyOn(cluster.connections, 'to').mockImplementation(
      (peer) => ({ call: () => call(peer) }) as never,
    );
    await cluster.callLeader(SHARD, 'meta.keepalive', {});
    gone = [1, 2];
    for (let i = 0; i < 3; i++) {
      time = new AbortController();
      await cluster.callLeader(SHARD, 'meta.keepalive', {}, time.signal).catch(() => {});
    }
    expect(asked).toEqual([1, 1, 2, 3]);
  });

  it('stops waiting for a leader when it hears of the next one, but only for that shard', async () => {
    await cluster.ready();
    const place = { clusterId: CLUSTER, host: '127.0.0.1', port: 0, isRevoked: () => false };
    const next = new WireServer({ ...place, tls: authority.issue('node', '2') });
    onTestFinished(() => next.close());
    next.handle('meta.keepalive', ['client'], any, async () => ({ header: 'next' }));
    const { port } = await next.listen();
    // Shorter than one try, so that only the notice can end it in time.
    vi.spyOn(cluster, 'operationWaitMs', 'get').mockReturnValue(7_000);
    const moving = cluster.callLeader(SHARD, 'meta.keepalive', {});
    const staying = cluster.callLeader(SYSTEM_SHARD, 'meta.keepalive', {});
    await hasCome.promise;
    Object.assign(cluster.map.peers[0] ?? {}, { state: 'up', wireAddress: `127.0.0.1:${port}` });
    for (const connection of server.connections) {
      connection.notify('shard.leader', { shard: SYSTEM_SHARD, leader: 9, term: 2 });
      connection.notify('shard.leader', { shard: SHARD, leader: 2, term: 2 });
    }
    expect(await moving).toEqual({ header: 'next', retried: true });
    answers.resolve();
    expect(await staying).toEqual({ header: {}, retried: false });
  });

  it('removes no younger snapshot of the name when it has to ask again', async () => {
    let snapshots = [{ name: 's', generation: 1 }];
    const asked: unknown[] = [];
    const volume = { name: 'v', number: 7, state: 'ready' };
    server.handle('registry.volume', ['client'], any, async () => ({ header: { volume } }));
    server.handle('registry.snapshots', ['client'], any, async () => ({ header: { snapshots } }));
    server.handle('registry.snapshot-remove', ['client'], any, async ({ header }) => {
      if (asked.push(header) > 1) return { header: {} };
      snapshots = [{ name: 's', generation: 2 }];
      throw new HoldfastError('NOT_LEADER', undefined, { detail: { isOutcomeUnknown: true } });
    });
    const client = new Snapshots({ cluster, volumes: new Volumes(cluster) } as never);
    await client.remove('v', 's');
    const meant = { volume: 'v', number: 7, name: 's', generation: 1 };
    expect(asked).toEqual([meant, meant]);
    await expect(client.remove('v', 'other')).rejects.toMatchObject({ code: 'NOT_FOUND' });
  });

  it('says at once that its peers speak another version of the protocol', async () => {
    const newer = createServer(authority.issue('node', '1'), (socket) => {
      socket.on('error', () => {});
      socket.once('data', () => socket.end(Buffer.from([0x48, 0x46, 9, ...Buffer.alloc(30)])));
    });
    await new Promise<void>((resolve) => newer.listen(0, '127.0.0.1', resolve));
    const { port } = newer.address() as AddressInfo;
    const addresses = [`127.0.0.1:${port}`];
    const refused = new Cluster({
      identity: { ...cluster.identity, addresses },
      operationWaitMs: 0,
    });
    await expect(refused.ready()).rejects.toMatchObject({ code: 'OTHER_VERSION' });
    await refused.close();
    newer.close();
  });
});
