/** Puts together the parts that every call needs: registry, cluster map, connections, consensus, metadata. */

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  ConsensusDriver,
  ConsensusMetrics,
  EarlierIntents,
  GrpcRaftTransport,
  openLog,
  type StateMachine,
  shardLogs,
  type Wal,
} from '@holdfast/consensus';
import { diskReserve } from '@holdfast/durable';
import type { EventOutbox } from '@holdfast/history/events/outbox';
import type { LoadMeter } from '@holdfast/history/reports/load-meter';
import { IntentLogs } from '@holdfast/intent-log';
import {
  type ClusterMap,
  levelOf,
  type PeerNumber,
  type ShardId,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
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
import { BulkGate, type Workers } from '@holdfast/runtime';
import { WireServer } from '@holdfast/wire';
import { nothing } from '@holdfast/wire/shape';
import { Registry as MetricsRegistry } from 'prom-client';
import type { PeerConfig } from './config.ts';
import { openInlineDestination } from './inline-destination.ts';
import { type LeaderDiskSpace, leaderDiskSpace } from './leaders/leader-disk-space.ts';
import { Leadership } from './leaders/leadership.ts';
import {
  type QueryShard,
  type RunInShard,
  replicaAsker,
  type ShardCallerOptions,
  type ShardCalls,
  shardQuerier,
  shardRunner,
} from './leaders/shard-calls.ts';
import { ShardGroups, type ShardParts } from './leaders/shard-groups.ts';
import { AddressBook } from './membership/address-book.ts';
import { DATA_NAMES, intentsPath } from './membership/data-directory.ts';
import { GenerationKeeper } from './membership/generation-keeper.ts';
import type { PeerIdentityFiles, PeerSettings } from './membership/identity.ts';
import { Incarnation } from './membership/incarnation.ts';
import { MapCache } from './membership/map-cache.ts';
import { Registry } from './membership/registry.ts';
import type { Log } from './process/log.ts';
import type { Teardown } from './process/teardown.ts';
import { ChunkCollector } from './shards/gc/chunk-collector.ts';
import { type AskReplica, askReplicas, freedByAll } from './shards/gc/replica-answers.ts';
import { compareStates, type DigestsAnswer } from './shards/integrity/state-comparison.ts';
import { StateGuard } from './shards/integrity/state-guard.ts';
import { IntentLogCollector } from './shards/intent-log/collector.ts';
import { takeIntents } from './shards/intent-log/fetch.ts';
import { SystemShard } from './shards/system-shard.ts';
import { VolumeShards } from './shards/volume-shards.ts';
import { reaches } from './status/call-backs.ts';
import { ask } from './status/peer-answer.ts';
import { FreezeRequests, freezer } from './volumes/freezes.ts';
import { VolumeSnapshots } from './volumes/snapshots.ts';
import { VolumeLifecycle } from './volumes/volumes.ts';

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

/** The core of a running peer. */
export interface Core extends CoreInput {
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
  readonly transport: GrpcRaftTransport;
  readonly wal: Wal;
  readonly host: ConsensusDriver;
  readonly registry: Registry;
  readonly groups: ShardGroups;
  readonly leadership: Leadership;
  /** Space here for what shards write that this peer leads. */
  readonly leaderDiskSpace: () => Promise<LeaderDiskSpace>;
  readonly volumes: VolumeLifecycle;
  readonly snapshots: VolumeSnapshots;
  readonly freezes: FreezeRequests;
  readonly shardCalls: ShardCalls;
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
  const { config, identity, log, teardown, stopping } = input;
  const { dataDirectory } = config;
  const self = identity.number;
  const network = await openNetwork(input);
  const { map, peers, rpc, wire } = network;
  const metrics = new MetricsRegistry();
  const consensusMetrics = new ConsensusMetrics(metrics);
  const consensus = await openConsensus(input, { ...network, consensusMetrics });
  const holder: { shard?: SystemShard } = {};
  const systemShard = (): SystemShard | undefined => holder.shard;
  const { host } = consensus;
  const registry = new Registry({ self, host, shard: systemShard, map, peers, stopping });
  const stateGuard = new StateGuard({ self, host, map: () => map.current, metrics, log });
  const shared = { ...consensus, ...network, registry, metrics, stateGuard };
  const caller = { self, host, map, peers, stopping };
  const volumeShards = await openVolumeShards(input, shared, caller);
  volumeShards.register(wire);
  consensusMetrics.observe({
    wal: consensus.wal,
    proposals: () => host.proposals(),
    sessions: () => volumeShards.sessions(),
  });
  watchState(input, { rpc, peers, host, stateGuard, systemShard }, volumeShards);
  const parts = new PeerShards(dataDirectory, {
    map,
    system: holder,
    volumes: volumeShards,
    wal: consensus.wal,
    stateGuard,
  });
  const groups = new ShardGroups({ ...network, self, host, parts, registry, log });
  teardown.add('shards', () => groups.close());
  return {
    ...input,
    metrics,
    ...consensus,
    ...network,
    self,
    registry,
    groups,
    ...ownWork(registry, volumeShards, caller, log),
    ...statusOf(volumeShards),
    systemShard,
    stateGuard,
  };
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
  { identity, teardown, stopping }: CoreInput,
  core: Pick<Core, 'rpc' | 'peers' | 'host' | 'stateGuard' | 'systemShard'>,
  shards: VolumeShards,
): void {
  const { rpc, peers, host, stateGuard, systemShard } = core;
  stateGuard.start(() => [async () => systemShard()?.inspect(), ...shards.inspections()]);
  teardown.add('state guard', () => stateGuard.close());
  const digests = (): DigestsAnswer => shards.digests();
  rpc.handle(RPC.digests, ['node'], nothing, () => Promise.resolve(digests()));
  void compareStates({
    self: identity.number,
    host,
    peers,
    digests,
    onOutvoted: (shard, index) => shards.outvoted(shard, index),
    signal: stopping,
  });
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

function callsOf(shards: VolumeShards): ShardCalls {
  return {
    run: (request, signal) => shards.run(request, signal),
    look: (request, signal) => shards.look(request, signal),
    replica: (question, signal) => shards.replicaReply(question, signal),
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
  | 'runInShard'
  | 'queryShard'
  | 'queryStale'
  | 'askReplica'
> {
  const shardCalls = callsOf(shards);
  const options = { ...caller, here: shardCalls };
  const run = shardRunner(options);
  const look = shardQuerier(options);
  const freezes = new FreezeRequests();
  const whileFrozen = freezer(options, { registry, freezes }, ({ name }) =>
    log.warn({ event: 'snapshot.not-frozen', volume: name }),
  );
  const snapshots = new VolumeSnapshots({ registry, run, look, whileFrozen });
  const volumes = new VolumeLifecycle({ registry, run, snapshots });
  const askReplica = replicaAsker(options);
  const queryStale = shards.queryStale.bind(shards);
  return {
    volumes,
    snapshots,
    freezes,
    shardCalls,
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
    host,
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
  const holder: { look?: QueryShard; ask?: AskReplica } = {};
  const intents = await openIntentLogs({ config, teardown, log }, { wal, generations, bulk });
  const shards = await VolumeShards.open(path, {
    host,
    workers,
    incarnation,
    beforeCommand: generations.beforeCommand,
    onFatal,
    onDamage: (problem) => stateGuard.damaged(problem),
    isOnlyCopy: () => !stateGuard.isElsewhere(),
    logBegins: logBeginsOf(wal).filter(([shard]) => shard !== SYSTEM_SHARD),
    intents,
    takeIntents: (peer, id, from) => takeIntents(intentPeers.call, map.current, { peer, id, from }),
    queryBase: ({ shard, volume }, wanted) => (holder.look as QueryShard)(shard, volume, wanted),
    confirmFreed: async (shard, freed) => {
      incarnation.refuseWhileUnfinished();
      const question = { shard, chunks: [], freed };
      return freedByAll(await askReplicas(holder.ask as AskReplica, question, 'majority'));
    },
    isPeerDown: (name) => isPeerDown(map.current, name),
    needsShortFollower: (shard) => leadership.needsShortFollower(shard),
    deleteChunks: (chunks) => collector.delete(chunks),
    onSyncedLost: (loss) => log.error({ event: 'synced.lost', ...loss }),
    onBlocked: (blocked) => log.error({ event: 'volume.blocked', ...blocked }),
    onReclaimRefused: (shard, error) => log.error({ event: 'reclaim.refused', shard, error }),
    inline,
  });
  const calls = { ...caller, here: callsOf(shards) };
  holder.look = shardQuerier(calls);
  holder.ask = replicaAsker(calls);
  teardown.add('volume shards', () => shards.close());
  const logCollector = new IntentLogCollector(intents, holder.look, workers);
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

/** Whether some shard has no other member; also before the cluster has a map. */
function isAlone(shards: ClusterMap['shards'] | undefined, self: PeerNumber): boolean {
  const members = shards?.map((shard) => shard.members) ?? [[self]];
  return members.some((all) => all.length === 1 && all[0] === self);
}

/** For each shard the last entry that its log no longer has. */
function logBeginsOf(wal: Wal): (readonly [ShardId, number])[] {
  return shardLogs(wal).map(([shard, log]) => [shard, log.firstIndex() - 1]);
}

const HALTED =
  'this build does not know an entry of the log, and applies no more; upgrade this host';

type Consensus = Pick<Core, 'wal' | 'transport' | 'host' | 'leadership' | 'leaderDiskSpace'>;

async function openConsensus(
  input: CoreInput,
  parts: Network & { readonly consensusMetrics: ConsensusMetrics },
): Promise<Consensus> {
  const { config, identity, teardown, onFatal, log } = input;
  const { rpc, book, map, incarnation, generations, consensusMetrics } = parts;
  const logDirectory = join(config.dataDirectory, DATA_NAMES.log);
  const walDirectory = join(logDirectory, 'wal');
  const spoolDirectory = join(logDirectory, 'states');
  for (const path of [walDirectory, spoolDirectory])
    await mkdir(path, { recursive: true, mode: 0o700 });
  const holder: { host?: ConsensusDriver; leadership?: Leadership } = {};
  const onPinned = (group: number): void => holder.host?.compactNow(group as ShardId);
  const wal = await openLog({
    directory: walDirectory,
    scarceBytes: (await diskReserve(walDirectory)).forMetadata,
    isOnlyCopy: () => isAlone(incarnation.plannedShards ?? map.current?.shards, identity.number),
    onMended: (files) => log.warn({ event: 'log.mended', files }),
    onFatal,
    onPinned,
    onFlush: (flush) => {
      consensusMetrics.onFlush(flush);
      input.meter.flush(flush.seconds);
    },
  });
  teardown.add('wal', () => wal.close());
  if (wal.tornBytes > 0) log.warn({ event: 'log.torn', bytes: wal.tornBytes });
  const transport = new GrpcRaftTransport({
    clusterId: identity.clusterId,
    self: identity.number,
    tls: () => identity.tls,
    addressOf: (peer) => book.of(peer, 'grpcAddress'),
    isRevoked: incarnation.isRevoked,
    peerOf: (call) => rpc.peerOf(call, ['node']),
    admission: generations,
  });
  transport.register(rpc.server);
  teardown.add('raft transport', () => transport.close());
  const host = new ConsensusDriver({
    self: identity.number,
    wal,
    transport,
    spoolDirectory,
    onFatal,
    observer: consensusMetrics,
    forgotten: (shard) => generations.forgotten(shard),
    onTick: () => holder.leadership?.stalls.tick(),
    onSlowDisk: (shard, to) => holder.leadership?.leavesSlowDisk(shard, to),
    onState: (shard, from) => log.info({ event: 'shard.receives-state', shard, from }),
    onHalted: (shard, index) => log.error({ event: 'shard.halted', shard, index, message: HALTED }),
    onRefused: (shard, from, reason) => log.warn({ event: 'raft.refused', shard, from, reason }),
    isReluctant: () => holder.leadership?.isReluctant ?? false,
    isLeaving: (shard) => holder.leadership?.isLeaving(shard) ?? false,
    needsFullFollower: (shard) => holder.leadership?.needsFullFollower(shard) ?? false,
  });
  holder.host = host;
  teardown.add('consensus', () => host.close());
  const leading = leadershipOf(input, { wal, host, ...parts });
  holder.leadership = leading.leadership;
  return { wal, transport, host, ...leading };
}

function leadershipOf(
  { config, identity, log }: CoreInput,
  { wal, host, map, peers, book }: Pick<Core, 'wal' | 'host' | 'map' | 'peers' | 'book'>,
): Pick<Core, 'leadership' | 'leaderDiskSpace'> {
  const statePath = join(config.dataDirectory, DATA_NAMES.state);
  const spaceHere = async (): Promise<LeaderDiskSpace> => ({
    ...(await leaderDiskSpace(wal, statePath)),
    isSlow: leadership.isSlow,
    isUnreachable: leadership.reach.isUnreachable,
    leads: host.shards().filter((shard) => host.isLeader(shard)).length,
    unready: host.shards().filter((shard) => !host.mayLead(shard)),
  });
  const leadership: Leadership = new Leadership({
    self: identity.number,
    host,
    isUp: (peer) => map.peer(peer)?.state === 'up',
    isWitness: (peer) => map.peer(peer)?.isWitness === true,
    isDraining: () => map.peer(identity.number)?.state === 'draining',
    spaceHere,
    spaceAt: async (peer) => (await ask({ peers }, peer, { isBrief: true }))?.leaderDiskSpace,
    reaches: async (peer) => (await reaches({ book, peers }, peer)) === true,
    log,
  });
  return { leadership, leaderDiskSpace: spaceHere };
}

/** State of the shards on this peer's disk. */
class PeerShards implements ShardParts {
  readonly #directory: string;
  readonly #map: MapCache;
  readonly #system: { shard?: SystemShard };
  readonly #volumes: VolumeShards;
  readonly #wal: Wal;
  readonly #stateGuard: StateGuard;

  constructor(
    dataDirectory: string,
    o: {
      readonly stateGuard: StateGuard;
      readonly map: MapCache;
      readonly system: { shard?: SystemShard };
      readonly volumes: VolumeShards;
      readonly wal: Wal;
    },
  ) {
    this.#directory = join(dataDirectory, DATA_NAMES.state, 'system');
    this.#map = o.map;
    this.#system = o.system;
    this.#volumes = o.volumes;
    this.#wal = o.wal;
    this.#stateGuard = o.stateGuard;
  }

  async open(shard: ShardId): Promise<StateMachine> {
    if (shard !== SYSTEM_SHARD) return this.#volumes.openShard(shard);
    const system = await SystemShard.open(this.#directory, {
      onDamage: (problem) => this.#stateGuard.mended(problem),
      isOnlyCopy: () => !this.#stateGuard.isElsewhere(),
      logBegin: new Map(logBeginsOf(this.#wal)).get(SYSTEM_SHARD) ?? 0,
    });
    const offer = (): void => {
      if (system.state.map !== undefined) this.#map.offer(system.state.map);
    };
    system.onApplied(offer);
    offer();
    this.#system.shard = system;
    return system;
  }

  async close(shard: ShardId): Promise<void> {
    if (shard !== SYSTEM_SHARD) return this.#volumes.closeShard(shard);
    await this.#system.shard?.close();
    delete this.#system.shard;
  }
}
