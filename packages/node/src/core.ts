/** Puts together the parts that every call needs: registry, cluster map, connections, consensus, metadata. */

import { join } from 'node:path';
import { ConsensusMetrics, EarlierIntents } from '@holdfast/consensus';
import { FreezeRequests, freezer } from '@holdfast/control/volumes/freezes';
import { VolumeSnapshots } from '@holdfast/control/volumes/snapshots';
import { VolumeLifecycle } from '@holdfast/control/volumes/volumes';
import { DATA_NAMES, intentsPath } from '@holdfast/data-directory/names';
import { diskReserve } from '@holdfast/durable';
import type { EventOutbox } from '@holdfast/history/events/outbox';
import type { LoadMeter } from '@holdfast/history/reports/load-meter';
import { IntentLogs } from '@holdfast/intent-log';
import { type ClusterMap, levelOf, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { ChunkPeers, chunkPeersOf } from '@holdfast/repair';
import {
  allAddressesFor,
  joinAddress,
  Peers,
  type Ports,
  portsFrom,
  RPC,
  RpcServer,
} from '@holdfast/rpc';
import type { Log } from '@holdfast/runtime';
import { BulkGate, type Workers } from '@holdfast/runtime';
import {
  type QueryShard,
  type RunInShard,
  replicaAsker,
  type ShardCallerOptions,
  type ShardCalls,
  shardQuerier,
  shardRunner,
} from '@holdfast/shard/calls/shard-calls';
import { ChunkCollector } from '@holdfast/shard/gc/chunk-collector';
import { type AskReplica, askReplicas, freedByAll } from '@holdfast/shard/gc/replica-answers';
import { compareStates, type DigestsAnswer } from '@holdfast/shard/integrity/state-comparison';
import { StateGuard } from '@holdfast/shard/integrity/state-guard';
import { IntentLogCollector } from '@holdfast/shard/intent-log/collector';
import { takeIntents } from '@holdfast/shard/intent-log/fetch';
import { OutageWatch } from '@holdfast/shard/outage-watch';
import { AddressBook } from '@holdfast/shard/system/address-book';
import { MapCache } from '@holdfast/shard/system/map-cache';
import { Registry } from '@holdfast/shard/system/registry';
import type { SystemShard } from '@holdfast/shard/system/system-shard';
import { VolumeShards } from '@holdfast/shard/volume-shards';
import { WireServer } from '@holdfast/wire';
import { nothing } from '@holdfast/wire/shape';
import { Registry as MetricsRegistry } from 'prom-client';
import type { PeerConfig } from './config.ts';
import { openInlineDestination } from './inline-destination.ts';
import { logBeginsOf, peerShards, SystemReplica } from './leaders/peer-shards.ts';
import { ShardGroups } from './leaders/shard-groups.ts';
import { GenerationKeeper } from './membership/generation-keeper.ts';
import type { PeerIdentityFiles, PeerSettings } from './membership/identity.ts';
import { IdentityKeeper } from './membership/identity-keeper.ts';
import { Incarnation } from './membership/incarnation.ts';
import { type Consensus, openConsensus } from './open-consensus.ts';
import { followActivity } from './peer-activity.ts';
import type { Teardown } from './teardown.ts';

/** What {@link buildCore} starts from. */
export interface CoreInput {
  readonly config: PeerConfig;
  readonly identity: PeerIdentityFiles;
  readonly settings: PeerSettings;
  readonly log: Log;
  readonly workers: Workers;
  /** The events and the load of this peer, until they are reported. */
  readonly outbox: EventOutbox;
  readonly meter: LoadMeter;
  readonly teardown: Teardown;
  /** Aborted when the peer begins to stop. */
  readonly stopping: AbortSignal;
  /** Something happened after which the process must not go on. */
  readonly onFatal: (error: unknown) => void;
}

/** The core of a running peer. Only the files that put the peer together see all of it. */
export interface Core extends CoreInput, Consensus {
  readonly self: PeerNumber;
  readonly ports: Ports;
  readonly map: MapCache;
  readonly incarnation: Incarnation;
  readonly generations: GenerationKeeper;
  readonly book: AddressBook;
  readonly peers: Peers;
  readonly rpc: RpcServer;
  readonly wire: WireServer;
  readonly metrics: MetricsRegistry;
  readonly registry: Registry;
  readonly keeper: IdentityKeeper;
  readonly groups: ShardGroups;
  readonly volumes: VolumeLifecycle;
  readonly snapshots: VolumeSnapshots;
  readonly freezes: FreezeRequests;
  readonly shardCalls: ShardCalls;
  /** For calls of the leader of any shard. */
  readonly shardCaller: ShardCallerOptions;
  /** What the cluster itself does in volume shards, wherever they are led. */
  readonly runInShard: RunInShard;
  readonly queryShard: QueryShard;
  /** See VolumeShards.queryStale. */
  readonly queryStale: QueryShard;
  readonly askReplica: AskReplica;
  readonly replicaState: VolumeShards['replicaState'];
  readonly intentPeers: VolumeShards['intentPeers'];
  readonly blockedVolumes: VolumeShards['blockedVolumes'];
  readonly shardLevel: VolumeShards['levelOf'];
  /** The system shard on this peer, if it is a member or has been one. */
  readonly systemShard: () => SystemShard | undefined;
  readonly stateGuard: StateGuard;
  /** Repair and moves between disks go through it, and writers of chunks hear when it yields. */
  readonly bulk: BulkGate;
}

/** The IP address that a peer listens on. */
export function bindOf({ config, settings }: Pick<CoreInput, 'config' | 'settings'>): string {
  return config.bind ?? allAddressesFor(settings.address);
}

/** Makes the core; nothing listens yet and no shard is open. */
export async function buildCore(input: CoreInput): Promise<Core> {
  const { config, identity, log, meter, teardown, stopping, onFatal } = input;
  const self = identity.number;
  const network = await openNetwork(input);
  const { map, book, peers, rpc, wire, incarnation, generations } = network;
  const metrics = new MetricsRegistry();
  const consensusMetrics = new ConsensusMetrics(metrics);
  const ofProcess = { config, identity, log, meter, teardown, onFatal, consensusMetrics };
  const ofNetwork = { rpc, peers, book, map, incarnation, generations };
  const consensus = await openConsensus({ ...ofProcess, ...ofNetwork });
  const { raft, wal } = consensus;
  followActivity(input.workers, raft, map);
  const stateGuard = new StateGuard({ self, raft, map: () => map.current, metrics, log });
  const system = new SystemReplica({ dataDirectory: config.dataDirectory, stateGuard, map, wal });
  const systemShard = (): SystemShard | undefined => system.current;
  const registry = new Registry({ self, raft, shard: systemShard, map, peers, stopping });
  const shared = { ...consensus, ...network, registry, metrics, stateGuard, systemShard };
  const caller = { self, raft, map, peers, stopping };
  const volumeShards = await openVolumeShards(input, shared, caller);
  volumeShards.register(wire);
  consensusMetrics.observe({
    wal,
    proposals: () => raft.proposals(),
    sessions: () => volumeShards.sessions(),
  });
  watchState(input, shared, volumeShards);
  const parts = peerShards(system, volumeShards);
  const groups = new ShardGroups({
    self,
    raft,
    parts,
    map,
    registry,
    incarnation,
    generations,
    log,
  });
  teardown.add('shards', () => groups.close());
  return {
    ...input,
    ...shared,
    self,
    keeper: keepIdentity({ ...input, ...shared }),
    groups,
    ...ownWork(registry, volumeShards, caller, log),
    ...statusOf(volumeShards),
  };
}

/** Has all connections between peers use the present certificate and trust. */
function keepIdentity(
  parts: CoreInput & Network & Pick<Core, 'registry' | 'transport'>,
): IdentityKeeper {
  const keeper = new IdentityKeeper(parts);
  keeper.onChange((tls) => {
    for (const user of [parts.rpc, parts.wire, parts.peers]) user.renew(tls);
    parts.transport.reconnect();
  });
  return keeper;
}

type Network = Pick<
  Core,
  'ports' | 'map' | 'incarnation' | 'generations' | 'book' | 'peers' | 'rpc' | 'wire' | 'bulk'
>;

/** Who the other peers are, and the connections to and from them. */
async function openNetwork(input: CoreInput): Promise<Network> {
  const { config, identity, settings, log, teardown, onFatal } = input;
  const ports = portsFrom(settings.port);
  const map = await MapCache.open(config.dataDirectory, (error) =>
    log.warn({ event: 'map.unwritten', error }),
  );
  teardown.add('map', () => map.close());
  const incarnation = await Incarnation.open(config.dataDirectory, map);
  const generations = await GenerationKeeper.open({
    dataDirectory: config.dataDirectory,
    self: identity.number,
    address: joinAddress(settings.address, ports.grpc),
    map,
    log,
    onFatal,
  });
  teardown.add('generations', () => generations.close());
  const book = new AddressBook(map, (peer) => incarnation.excludes(peer));
  const { clusterId, tls } = identity;
  const peers = new Peers({ clusterId, tls, addressOf: (peer) => book.of(peer, 'grpcAddress') });
  teardown.add('peers', () => peers.close());
  const level = (): number => levelOf(map.current);
  const access = { tls, clusterId, isRevoked: incarnation.isRevoked, level, host: bindOf(input) };
  const rpc = new RpcServer({
    ...access,
    port: ports.grpc,
    admit: (peer) => incarnation.admit(peer),
  });
  const wire = new WireServer({
    ...access,
    port: ports.wire,
    onProblem: (event, fields) => log.info({ event, ...fields }),
  });
  return { ports, map, incarnation, generations, book, peers, rpc, wire, bulk: new BulkGate() };
}

/** Looks through the metadata on this peer's disk, and compares it with that of others, until the peer stops. */
function watchState(
  { identity, teardown, workers }: CoreInput,
  core: Pick<Core, 'rpc' | 'peers' | 'raft' | 'stateGuard' | 'systemShard'>,
  shards: VolumeShards,
): void {
  const { rpc, peers, raft, stateGuard, systemShard } = core;
  stateGuard.start(workers, () => [async () => systemShard()?.inspect(), ...shards.inspections()]);
  teardown.add('state guard', () => stateGuard.close());
  const digests = (): DigestsAnswer => shards.digests();
  rpc.handle(RPC.digests, ['node'], nothing, () => Promise.resolve(digests()));
  const comparison = compareStates({
    self: identity.number,
    raft,
    peers,
    digests,
    onOutvoted: (shard, index) => shards.outvoted(shard, index),
    workers,
  });
  // Not waited for: a silent peer has seconds to answer.
  teardown.add('state comparison', () => void comparison.stop());
}

function statusOf(
  shards: VolumeShards,
): Pick<Core, 'replicaState' | 'intentPeers' | 'blockedVolumes' | 'shardLevel'> {
  return {
    replicaState: (shard) => shards.replicaState(shard),
    intentPeers: (shard) => shards.intentPeers(shard),
    blockedVolumes: () => shards.blockedVolumes(),
    shardLevel: (shard) => shards.levelOf(shard),
  };
}

function callsOf(shards: () => VolumeShards): ShardCalls {
  return {
    run: (request, signal) => shards().run(request, signal),
    look: (request, signal) => shards().look(request, signal),
    pause: async (request, signal) => shards().service(request.shard).pause(request, signal),
    replica: (question, signal) => shards().replicaReply(question, signal),
  };
}

function ownWork(
  registry: Registry,
  shards: VolumeShards,
  caller: Omit<ShardCallerOptions, 'here'>,
  log: CoreInput['log'],
): Pick<
  Core,
  | 'volumes'
  | 'snapshots'
  | 'freezes'
  | 'shardCalls'
  | 'shardCaller'
  | 'runInShard'
  | 'queryShard'
  | 'queryStale'
  | 'askReplica'
> {
  const shardCalls = callsOf(() => shards);
  const options = { ...caller, here: shardCalls };
  const run = shardRunner(options);
  const look = shardQuerier(options);
  const freezes = new FreezeRequests();
  const whileFrozen = freezer(options, { registry, freezes }, ({ name }) =>
    log.warn({ event: 'snapshot.not-frozen', volume: name }),
  );
  const level = () => levelOf(caller.map.current);
  const snapshots = new VolumeSnapshots({ registry, run, look, whileFrozen, level });
  const volumes = new VolumeLifecycle({ registry, run, snapshots });
  const askReplica = replicaAsker(options);
  const queryStale = shards.queryStale.bind(shards);
  return {
    volumes,
    snapshots,
    freezes,
    shardCalls,
    shardCaller: options,
    runInShard: run,
    queryShard: look,
    queryStale,
    askReplica,
  };
}

async function openVolumeShards(
  { config, identity, teardown, log, workers, onFatal }: CoreInput,
  {
    map,
    book,
    wal,
    raft,
    registry,
    metrics,
    stateGuard,
    leadership,
    incarnation,
    generations,
    bulk,
  }: Consensus & Network & Pick<Core, 'registry' | 'metrics' | 'stateGuard'>,
  caller: Omit<ShardCallerOptions, 'here'>,
): Promise<VolumeShards> {
  const peers = chunkPeersOf({ config, identity, book });
  const collector = new ChunkCollector({ ...peers, map: () => map.current });
  teardown.add('chunk collector', () => collector.close());
  const inline = openInlineDestination({
    peers: { ...peers, self: identity.number, map },
    registry,
    metrics,
    log,
    teardown,
  });
  const intentPeers = new ChunkPeers(peers);
  teardown.add('intent logs of others', () => intentPeers.close());
  const path = join(config.dataDirectory, DATA_NAMES.state, 'volumes');
  // A shard asks other shards, and this peer may lead those too.
  const calls = { ...caller, here: callsOf(() => shards) };
  const [look, askReplica] = [shardQuerier(calls), replicaAsker(calls)];
  const intents = await openIntentLogs({ config, teardown, log }, { wal, generations, bulk });
  const shards: VolumeShards = await VolumeShards.open(path, {
    raft,
    workers,
    incarnation,
    beforeCommand: generations.beforeCommand,
    outages: new OutageWatch(map),
    onFatal,
    onDamage: (problem) => stateGuard.damaged(problem),
    isOnlyCopy: () => !stateGuard.isElsewhere(),
    logBegins: logBeginsOf(wal).filter(([shard]) => shard !== SYSTEM_SHARD),
    intents,
    takeIntents: (peer, id, from) => takeIntents(intentPeers.call, map.current, { peer, id, from }),
    queryBase: ({ shard, volume }, wanted) => look(shard, volume, wanted),
    runInShard: shardRunner(calls),
    confirmFreed: async (shard, freed) => {
      incarnation.refuseWhileUnfinished();
      const question = { shard, chunks: [], freed };
      return freedByAll(await askReplicas(askReplica, question, 'majority'));
    },
    isPeerDown: (name) => isPeerDown(map.current, name),
    needsShortFollower: (shard) => leadership.needsShortFollower(shard),
    deleteChunks: (chunks) => collector.delete(chunks),
    onSyncedLost: (loss) => log.error({ event: 'synced.lost', ...loss }),
    onBlocked: (blocked) => log.error({ event: 'volume.blocked', ...blocked }),
    onReclaimRefused: (shard, error) => log.error({ event: 'reclaim.refused', shard, error }),
    inline,
  });
  teardown.add('volume shards', () => shards.close());
  const logCollector = new IntentLogCollector(intents, look, workers);
  logCollector.start();
  teardown.add('intent log collector', () => logCollector.close());
  return shards;
}

async function openIntentLogs(
  { config, teardown, log }: Pick<CoreInput, 'config' | 'teardown' | 'log'>,
  { wal, generations, bulk }: Pick<Consensus & Network, 'wal' | 'generations' | 'bulk'>,
): Promise<IntentLogs> {
  const intents = await IntentLogs.open({
    directory: intentsPath(config.dataDirectory),
    reserveBytes: (await diskReserve(config.dataDirectory)).forMetadata,
    earlier: new EarlierIntents(wal),
    isOutdated: () => generations.isBarred,
    onFailure: (error) => log.warn({ event: 'intents.failed', error }),
    onSlow: () => bulk.slowed(),
  });
  teardown.add('intent logs', () => intents.close());
  return intents;
}

/** False for a client, which has no peer. */
function isPeerDown(map: ClusterMap | undefined, host: string): boolean {
  const state = map?.peers.find(({ name }) => name === host)?.state;
  return state === 'down' || state === 'out';
}
