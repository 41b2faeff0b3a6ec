import { join } from 'node:path';
import type { StateMachine } from '@holdfast/consensus';
import { ConsensusCluster, type TestPeer } from '@holdfast/consensus/testing/cluster';
import { IntentLogs } from '@holdfast/intent-log';
import { type IntentSink, openIntentLog } from '@holdfast/intent-log/stream';
import {
  type ChunkId,
  type Command,
  type CommandResult,
  encode,
  HoldfastError,
  INTERNAL_SESSION,
  type Operation,
  type PeerNumber,
  ROOT_INODE,
  type SessionId,
  type ShardId,
  type View,
  type VolumeNumber,
} from '@holdfast/protocol';
import { CLUSTER_ID } from '@holdfast/rpc/testing/certificate-for';
import { type TlsMaterial, WireClient, WireServer } from '@holdfast/wire';
import { Registry } from 'prom-client';
import { expect } from 'vitest';
import { InlineMetrics } from '../inline/metrics.ts';
import type { InlineDestination } from '../inline/options.ts';
import type { SessionNoticeHeader } from '../sessions/leases.ts';
import type { IncarnationSource } from '../shard-recovery.ts';
import { VolumeShards } from '../volume-shards.ts';

export const SHARD = 1 as ShardId;
export const VOLUME = 7 as VolumeNumber;
export const ROOT = { parent: ROOT_INODE };
export type Peer = TestPeer<StateMachine>;

export interface VolumePeers {
  readonly cluster: ConsensusCluster<StateMachine>;
  readonly wires: Map<number, { server: WireServer; address: string }>;
  readonly deleted: Set<ChunkId>;
  readonly clients: WireClient[];
  readonly shards: Map<PeerNumber, VolumeShards>;
  readonly intents: Map<PeerNumber, IntentLogs>;
  /** The damage that peers have reported. */
  readonly damages: string[];
}
let world: VolumePeers | undefined;

/** Starts peers with their volume shards, which clients reach over TLS. */
export async function start(
  peers: number,
  o: {
    leaseMs?: number;
    recallWaitMs?: number;
    now?: () => number;
    everyEntries?: number;
    incarnation?: IncarnationSource;
    inline?: InlineDestination;
    isOnlyCopy?: () => boolean;
    onSyncedLost?: (loss: unknown) => void;
    onFatal?: (error: unknown) => void;
    onBlocked?: (blocked: unknown) => void;
  } = {},
): Promise<VolumePeers> {
  const wires: VolumePeers['wires'] = new Map();
  const deleted: VolumePeers['deleted'] = new Set();
  const shards: VolumePeers['shards'] = new Map();
  const intents: VolumePeers['intents'] = new Map();
  const damages: string[] = [];
  const cluster = await ConsensusCluster.start<StateMachine>({
    peers,
    shards: [SHARD],
    driver: {
      compaction: { everyEntries: o.everyEntries ?? 8192, tailEntries: 10, silentMs: 0 },
    },
    async openMachine(directory, shard, peer) {
      const logs = await IntentLogs.open({
        directory: join(directory, 'intents'),
        reserveBytes: 0,
      });
      intents.set(peer.number, logs);
      const volumes = await VolumeShards.open(join(directory, 'volumes'), {
        raft: peer.driver,
        intents: logs,
        takeIntents: (from, id, index) => intents.get(from)!.take(id, index),
        deleteChunks: async (chunks) => {
          for (const chunk of chunks) deleted.add(chunk);
          return chunks;
        },
        collectGraceMs: 0,
        onDamage: (problem) => damages.push(problem),
        // Unless a test is about leases, its sessions must not expire on a slow machine.
        leaseMs: 600_000,
        ...o,
      });
      shards.set(peer.number, volumes);
      const port = Number(wires.get(peer.number)?.address.split(':')[1] ?? 0);
      const server = new WireServer({
        tls: peer.tls,
        clusterId: CLUSTER_ID,
        isRevoked: () => false,
        host: '127.0.0.1',
        port,
      });
      volumes.register(server);
      const bound = await server.listen();
      wires.set(peer.number, { server, address: `127.0.0.1:${bound.port}` });
      return volumes.openShard(shard);
    },
    async killMachines({ number }) {
      await wires.get(number)!.server.close();
      await shards.get(number)!.abandon();
      await intents.get(number)!.close();
    },
  });
  world = { cluster, wires, deleted, clients: [], shards, intents, damages };
  await internal({ op: 'init-volume', ...VOLUME_OPTIONS }, VOLUME);
  return world;
}

/**
 * A destination whose chunk writes always fail. With it, the inline mover runs but moves nothing.
 */
export const NOWHERE: InlineDestination = {
  chunks: {
    write: () => Promise.reject(new HoldfastError('NO_REPLICA')),
    read: () => Promise.reject(new HoldfastError('NO_REPLICA')),
    fenced: () => {},
  },
  policyOf: () => Promise.resolve(undefined),
  metrics: new InlineMetrics(new Registry()),
};

export const VOLUME_OPTIONS = {
  name: 'v',
  mode: 0o755,
  uid: 0,
  gid: 0,
  quotaBytes: 0,
  quotaInodes: 0,
};

/** Stops what `start` started. */
export async function stop(): Promise<void> {
  await Promise.all(world!.clients.map((client) => client.close()));
  await world!.cluster.stop();
}

export function commandOf(
  session: SessionId,
  sequence: number,
  o: { readonly operation: Operation; readonly volume: VolumeNumber },
): Command {
  const timeNs = BigInt(Date.now()) * 1_000_000n;
  return { v: 1, session, sequence, answeredBelow: 1, timeNs, ...o };
}

async function internal(operation: Operation, volume: VolumeNumber): Promise<void> {
  const leader = await world!.cluster.leader(SHARD);
  const data = encode(commandOf(INTERNAL_SESSION, 1, { operation, volume }));
  expect(await leader.driver.propose(SHARD, data)).toMatchObject({ ok: true });
}

/** A mount as the shard sees one: it follows the leader, and repeats what was not answered. */
export class VolumeSession {
  readonly id: SessionId;
  readonly notices: SessionNoticeHeader[] = [];
  #sequence = 0;
  readonly #world: VolumePeers;
  readonly #tls: Promise<TlsMaterial>;
  readonly #clients = new Map<number, WireClient>();
  onRecall: () => void = () => {};
  onLeader: (notice: unknown) => void = () => {};

  /** `tls`: the certificate of its host; by default it has one of its own. */
  constructor(on: VolumePeers, id: string, tls: Promise<TlsMaterial> = on.cluster.client()) {
    this.#world = on;
    this.#tls = tls;
    this.id = id.padStart(16, '0') as SessionId;
  }

  async #client(peer: Pick<Peer, 'number'>): Promise<WireClient> {
    const known = this.#clients.get(peer.number);
    if (known !== undefined) return known;
    const client = new WireClient({
      tls: await this.#tls,
      clusterId: CLUSTER_ID,
      address: this.#world.wires.get(peer.number)!.address,
      connectTimeoutMs: 1000,
      onNotice: (method, header) => {
        if (method === 'shard.leader') return this.onLeader(header);
        if (method !== 'session.notice') throw new RangeError(method);
        this.notices.push(header as SessionNoticeHeader);
        if ((header as SessionNoticeHeader).notice.notice === 'recall') this.onRecall();
      },
    });
    this.#clients.set(peer.number, client);
    this.#world.clients.push(client);
    return client;
  }

  /** Calls one peer once; answers 'ok' or the code of its error. */
  async callPeer(number: PeerNumber, method: string, header: object): Promise<string> {
    const client = await this.#client({ number });
    return client.call(method, { shard: SHARD, ...header }).then(
      () => 'ok',
      (error: HoldfastError) => error.code,
    );
  }

  /** Begins an intent log on a peer, as a mount does. */
  async openLog(number: PeerNumber, epoch: number): Promise<IntentSink> {
    return openIntentLog(await this.#client({ number }), { shard: SHARD, session: this.id, epoch });
  }

  /** Calls the leader until it answers, or refuses. */
  async call<T>(method: string, header: object): Promise<T> {
    return this.#world.cluster.until(async () => {
      const leader = await this.#world.cluster.leader(SHARD);
      try {
        const client = await this.#client(leader);
        return (await client.call<T>(method, { shard: SHARD, ...header })).header;
      } catch (error) {
        const isOutage = error instanceof HoldfastError && error.kind === 'outage';
        if (isOutage && error.code !== 'DELEGATED') return undefined;
        throw error;
      }
    });
  }

  execute(operation: Operation, volume = VOLUME, sequence?: number): Promise<CommandResult> {
    this.#sequence += 1;
    const command = commandOf(this.id, sequence ?? this.#sequence, { operation, volume });
    return this.call('meta.execute', { command });
  }

  view<T>(view: View): Promise<T> {
    return this.call('meta.view', { session: this.id, volume: VOLUME, view });
  }

  keepalive(hasSuccessor = false): Promise<{ leaseMs: number }> {
    return this.call('meta.keepalive', { session: this.id, hasSuccessor });
  }

  /** Simulates the end of the mount's process. The next call comes from its successor. */
  async endProcess(): Promise<void> {
    await this.keepalive(true);
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
    this.#clients.clear();
  }

  async open(): Promise<this> {
    await this.execute({ op: 'open-session', host: 'here' }, 0 as VolumeNumber);
    await this.keepalive();
    return this;
  }

  create(name: string): Promise<CommandResult> {
    const inode = { kind: 'file', mode: 0o644, uid: 0, gid: 0, rdev: 0, target: '' } as const;
    return this.execute({ op: 'create', ...ROOT, name, ...inode, exclusive: true });
  }

  async names(): Promise<string[]> {
    const view = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 1000 } as const;
    const { entries } = await this.view<{ entries: { name: string }[] }>(view);
    return entries.map(({ name }) => name);
  }
}
