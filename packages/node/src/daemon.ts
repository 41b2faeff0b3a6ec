/** Starts the parts of a peer in order, and stops them in reverse order. */

import { setMaxListeners } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { HostPart } from '@holdfast/api/shapes/peer';
import type { DiskSet } from '@holdfast/chunk-store';
import { shardLogs } from '@holdfast/consensus';
import { Liveness } from '@holdfast/control/health/liveness';
import { observePeer, observeWorkers } from '@holdfast/control/health/metrics';
import {
  type ConditionSource,
  type StatusParts,
  shardStatuses,
  volumeCountHere,
} from '@holdfast/control/health/peer-answer';
import { notReady } from '@holdfast/control/health/readiness';
import { observeSpace } from '@holdfast/control/space/metrics';
import { serveFreezes } from '@holdfast/control/volumes/freezes';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { notingEvents } from '@holdfast/history/events/log-events';
import { EventOutbox } from '@holdfast/history/events/outbox';
import { LoadMeter } from '@holdfast/history/reports/load-meter';
import { HoldfastError, type PeerNumber, type ShardId, SYSTEM_SHARD } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { Workers, withDeadline } from '@holdfast/runtime';
import { createLog } from '@holdfast/runtime/create-log';
import { localSocketOf } from '@holdfast/wire';
import type { PeerConfig } from './config.ts';
import { Controller } from './controller.ts';
import { bindOf, buildCore, type Core } from './core.ts';
import { serveMembership } from './doors/grpc.ts';
import { listenProbes } from './doors/http/probes.ts';
import type { AdminParts } from './doors/http/server.ts';
import { listenSocket, listenTls } from './doors/http/server.ts';
import { wireGate } from './doors/rights/wire-rules.ts';
import { serveCalls } from './doors/wire.ts';
import { serveCallBacks, watchOwnReach } from './leaders/call-backs.ts';
import { ShardLevels } from './leaders/shard-levels.ts';
import { inspectDirectory, lockDirectory } from './membership/claim-directory.ts';
import type { Discovery } from './membership/discovery.ts';
import { refuseDuplicateIdentity, serveTwinSearch } from './membership/duplicate-identity.ts';
import { found } from './membership/first-start.ts';
import { HeartbeatSender } from './membership/heartbeat.ts';
import {
  hasStarted,
  isFounding,
  keepAddress,
  markStarted,
  type PeerIdentityFiles,
  type PeerSettings,
  readIdentity,
} from './membership/identity.ts';
import { copyIdentity } from './membership/identity-copy.ts';
import { factsOf } from './membership/join.ts';
import { searchPeers } from './membership/peer-search.ts';
import { extendIfEnded } from './membership/renewal.ts';
import { openChunks } from './open-chunks.ts';
import { openControl } from './open-control.ts';
import { beginDiscovery } from './open-discovery.ts';
import { recoveryHandlers } from './recovery/calls.ts';
import { setOldMetadataAside } from './recovery/catch-up.ts';
import { keepCopy } from './recovery/kept-copy.ts';
import { refuseLeftBehind } from './recovery/left-behind.ts';
import { PastGuard } from './recovery/past-guard.ts';
import { Recovery } from './recovery/recovery.ts';
import { Survivor } from './recovery/survivor.ts';
import { Teardown } from './teardown.ts';

/** Milliseconds that a stop waits for leadership to be taken over. */
const HAND_OVER_MS_MAX = 3_000;

/** A peer that runs. */
export interface RunningPeer {
  readonly clusterId: string;
  readonly peer: PeerNumber;
  readonly name: string;
  readonly core: Core;
  /** Resolves with the reason when the peer can no longer run; it must then be closed, and started anew. */
  readonly failed: Promise<unknown>;
  /** Resolves when the peer has stored the plan of a recovery, or that it went back in time. It must then be closed and started again, to apply it. */
  readonly mustRestart: Promise<void>;
  /** Stops in order: leadership is handed over, calls in flight end, everything is on disk. */
  close(): Promise<void>;
}

/** What the process gives its peer. */
export interface PeerSurroundings {
  /** Default: standard error. */
  readonly log?: Log;
  /** How the other parts of this host are now. Default: it has none. */
  readonly hostParts?: () => readonly HostPart[];
}

/**
 * Starts the peer of a data directory made by initCluster or joinCluster. Resolves when it serves;
 * the cluster may still be without a quorum. Throws UNREACHABLE (no cluster there), BAD_CONFIG, DIRECTORY_IN_USE,
 * NEWER_FORMAT, CORRUPT, PORT_IN_USE, CONFLICT (see {@link refuseDuplicateIdentity} and GenerationKeeper.refusal); then nothing runs and data is as it was.
 */
export async function startPeer(
  config: PeerConfig,
  o: PeerSurroundings = {},
): Promise<RunningPeer> {
  const outbox = new EventOutbox();
  let log: Log = o.log ?? createLog(config.logLevel);
  const teardown = new Teardown(log);
  const { promise: failed, resolve: fail } = Promise.withResolvers<unknown>();
  const onFatal = (error: unknown): void => {
    log.error({ event: 'peer.failed', error });
    fail(error);
  };
  const stopper = new AbortController();
  const { signal: stopping } = stopper;
  // Everyone who waits for a quorum listens: as many as there are calls in flight.
  setMaxListeners(0, stopping);
  try {
    const { identity, settings } = await openDirectory(config, teardown);
    log = notingEvents(log, outbox, identity.name);
    await Promise.all([
      refuseDuplicateIdentity(config, identity, log),
      refuseLeftBehind(config.dataDirectory, identity),
    ]);
    await keepCopy(config.dataDirectory, log);
    await setOldMetadataAside(config.dataDirectory, identity.number, log);
    const workers = new Workers(log);
    const input = { config, identity, settings, log, workers, teardown, stopping, onFatal };
    const core = await buildCore({ ...input, outbox, meter: new LoadMeter() });
    serveTwinSearch({ rpc: core.rpc, peers: core.peers, book: core.book });
    const { survivor, recovery } = await openRecovery(core);
    const heartbeat = await serve(core, recovery, o.hostParts ?? (() => []));
    await foundCluster(core);
    await keepLevels(core);
    await keepAddress(config.dataDirectory, settings);
    await copyIdentity(config.dataDirectory);
    // Not sooner: a renewal writes the same files.
    teardown.add(
      'identity',
      core.keeper.start(() => heartbeat.isHeard),
    );
    const { clusterId, name, number: peer } = identity;
    log.info({ event: 'peer.started', clusterId, peer, name, ports: core.ports });
    const mustRestart = Promise.race([survivor.mustRestart, core.generations.mustRestart]);
    return { clusterId, peer, name, core, failed, mustRestart, close: () => stop(core, stopper) };
  } catch (error) {
    stopper.abort();
    await teardown.unwind();
    throw error;
  }
}

async function stop(core: Core, stopper: AbortController): Promise<void> {
  core.log.info({ event: 'peer.stopping' });
  try {
    await withDeadline('handing leadership over', HAND_OVER_MS_MAX, () =>
      core.leadership.handOver(),
    );
  } catch (error) {
    core.log.debug({ event: 'leadership.kept', error });
  }
  stopper.abort();
  await core.teardown.unwind();
  core.log.info({ event: 'peer.stopped' });
}

async function openDirectory(
  config: PeerConfig,
  teardown: Teardown,
): Promise<{ identity: PeerIdentityFiles; settings: PeerSettings }> {
  const { dataDirectory } = config;
  if ((await inspectDirectory(dataDirectory)) !== 'ours') throw noCluster(dataDirectory);
  const lock = await lockDirectory(dataDirectory);
  teardown.add('lock', () => lock.release());
  const identity = await readIdentity(dataDirectory);
  if (identity === undefined) throw noCluster(dataDirectory);
  const { number, incarnation, authority, authorityKeys, settings, role, name } = identity;
  if (
    role !== 'node' ||
    settings === undefined ||
    number === undefined ||
    incarnation === undefined ||
    authority === undefined ||
    authorityKeys === undefined
  ) {
    throw new HoldfastError(
      'BAD_CONFIG',
      `this host joined as ${role}: it keeps no data; mount the namespace with 'holdfast mount', or join again as a peer in another --data`,
    );
  }
  if (config.name !== undefined && config.name !== name) {
    throw new HoldfastError(
      'BAD_CONFIG',
      `the peer in ${dataDirectory} is named '${name}', not '${config.name}'; correct --name (HOLDFAST_NAME)`,
    );
  }
  if (hasStarted(dataDirectory) && !existsSync(join(dataDirectory, DATA_NAMES.log))) {
    // Coming back without its log under its old name, it could vote twice and forget what it acknowledged.
    throw new HoldfastError(
      'CORRUPT',
      `the log of this peer (${join(dataDirectory, DATA_NAMES.log)}) is gone; export what you miss ('holdfast volume export --offline'), then empty ${dataDirectory} and join the cluster again`,
    );
  }
  const files = { ...identity, number, incarnation, authority, authorityKeys };
  return {
    identity: { ...files, tls: await extendIfEnded(dataDirectory, files, Date.now()) },
    settings: { ...settings, ...config.overrides },
  };
}

function noCluster(dataDirectory: string): HoldfastError {
  return new HoldfastError(
    'UNREACHABLE',
    `there is no cluster in ${dataDirectory}; run 'holdfast init' or 'holdfast join TOKEN'`,
  );
}

function newLiveness({ config, rpc, map, registry, raft }: Core): Liveness {
  return new Liveness({
    downAfterMs: config.downAfterMs,
    outAfterMs: config.outAfterMs,
    now: () => performance.now(),
    isClockInDoubt: () => rpc.isClockInDoubt,
    raftHeardAt: (peer) => raft.heardAt(peer),
    peer: (number) => map.peer(number),
    execute: (change) => registry.execute(change),
  });
}

async function serve(
  core: Core,
  recovery: Recovery,
  hostParts: ConditionSource['hostParts'],
): Promise<HeartbeatSender> {
  const { self, config, map, book, peers, registry, rpc, wire, log, workers, teardown } = core;
  const { raft, groups, leadership, volumes, freezes } = core;
  const liveness = newLiveness(core);
  const chunks = await openChunks(core);
  const { store, repair, orphans, copies, tierPolicies, bucketWork, erasure } = chunks;
  const guard = newPastGuard(core);
  const heartbeat = newHeartbeat(core, { liveness, store, discovery: () => discovery });
  const facts = {
    hostParts,
    conflicts: () => guard.reasons(),
    refusal: () => core.keeper.refusal ?? heartbeat.refusal,
    silences: () => liveness.silences(),
  };
  const control = openControl(core, chunks, facts, recoveryHandlers(recovery));
  const { dispatcher, status, statusParts } = control;
  serveMembership(rpc, {
    self,
    identity: core.identity,
    registry,
    map,
    wire,
    liveness,
    log,
    findAbsent: chunks.findAbsent,
    shards: async () => (await status()).shards,
    isFounding: () => isFounding(config.dataDirectory),
  });
  serveCallBacks(rpc, { book, peers });
  serveFreezes(rpc, { registry, freezes });
  serveCalls(wire, dispatcher, map);
  await takePart(core, guard);
  repair.start();
  teardown.start({ tierPolicies, bucketWork, erasure });
  const discovery: Discovery = beginDiscovery(core);
  teardown.start({ heartbeat });
  guard.start(heartbeat);
  teardown.start({ reach: watchOwnReach({ self, map, peers, log, workers }, leadership.reach) });
  const { runInShard, queryShard } = core;
  const ofShards = { raft, groups, leadership, runInShard, queryShard };
  const controller = new Controller({
    ...ofShards,
    registry,
    map,
    liveness,
    volumes,
    log,
    workers,
  });
  teardown.start({ controller, orphans, copies, ...control.services });
  observe(core, { store, statusParts, heartbeat });
  const whyNotReady = () => [
    ...guard.reasons().filter(({ code }) => code === 'peer.went-back'),
    ...notReady(statusParts, { isHeard: heartbeat.isHeard, diskFailure: store.failure?.message }),
  ];
  const probes = { metrics: core.metrics, hostParts, notReady: whyNotReady };
  await listenAdmin(core, { ...probes, dispatcher, hostName: core.identity.name });
  return heartbeat;
}

function observe(
  { metrics, map, workers }: Core,
  o: { store: DiskSet; statusParts: StatusParts; heartbeat: HeartbeatSender },
): void {
  const { store, statusParts, heartbeat } = o;
  observeSpace(metrics, () => store.space());
  observeWorkers(metrics, workers);
  observePeer(metrics, {
    map: () => map.current,
    shards: () => shardStatuses(statusParts),
    volumes: () => volumeCountHere(statusParts) ?? 0,
    isHeard: () => heartbeat.isHeard,
  });
}

function newPastGuard(core: Core): PastGuard {
  const { self, config, map, book, peers, registry, incarnation, generations } = core;
  const { raft, rpc, log, workers, onFatal } = core;
  const ofCluster = { map, book, peers, registry, incarnation, generations };
  return new PastGuard({ ...ofCluster, self, config, raft, rpc, log, workers, onFatal });
}

/** Applies the plan of a recovery, if one is stored, and answers the peers that run one. */
async function openRecovery(core: Core): Promise<{ survivor: Survivor; recovery: Recovery }> {
  const { self, config, identity, map, incarnation, generations, wal, raft, wire } = core;
  const { systemShard, log, peers, book, registry, volumes, queryShard, stopping } = core;
  const common = { self, map, incarnation };
  const own = { config, identity, generations, wal, raft, wire, systemShard, log };
  const survivor = new Survivor({ ...common, ...own });
  await survivor.applyPlan();
  survivor.register(core.rpc);
  const others = { peers, book, registry, volumes, queryShard, stopping };
  return { survivor, recovery: new Recovery({ ...common, ...others }, survivor) };
}

/** Listens for peers, and then for mounts. No shard is opened before the others could say that this peer went back in time. */
async function takePart(core: Core, guard: PastGuard): Promise<void> {
  const { rpc, teardown, config } = core;
  await rpc.listen();
  teardown.add('grpc', () => rpc.close());
  await markStarted(config.dataDirectory);
  teardown.add('past guard', () => guard.close());
  await guard.greetAll();
  await openShards(core);
  await listenWire(core);
}

/** The shards of a new cluster have its feature level before the peer has started. */
async function keepLevels(core: Core): Promise<void> {
  const { raft, map, registry, shardCalls, shardLevel, log, workers } = core;
  const levels = new ShardLevels({ raft, map, registry, shardCalls, shardLevel, log, workers });
  if (core.identity.founding !== undefined) await levels.raise(core.stopping);
  core.teardown.start({ levels });
}

async function foundCluster({
  config,
  identity,
  settings,
  registry,
  log,
  self,
}: Core): Promise<void> {
  if (identity.founding === undefined) return;
  const facts = factsOf(identity.name, settings, identity.incarnation);
  await found(config.dataDirectory, identity, facts, registry);
  log.info({ event: 'cluster.founded', clusterId: identity.clusterId, peer: self });
}

/** Shards that the log knows take part at once; a new cluster's begin with this peer alone. */
async function openShards({ groups, wal, map, identity, self }: Core): Promise<void> {
  if (identity.founding !== undefined) {
    for (
      let shard = SYSTEM_SHARD;
      shard <= identity.founding.volumeShards;
      shard = (shard + 1) as ShardId
    ) {
      await groups.open(shard, [self]);
    }
    return;
  }
  for (const [shard] of shardLogs(wal)) await groups.open(shard, 'join');
  for (const record of map.current?.shards ?? []) await groups.openIfMember(record);
}

function newHeartbeat(
  { self, config, identity, settings, registry, peers, map, book, log, raft, workers }: Core,
  o: { readonly liveness: Liveness; readonly discovery: () => Discovery; readonly store: DiskSet },
): HeartbeatSender {
  const { name: _, ...sign } = factsOf(identity.name, settings, identity.incarnation);
  const finder = { self, identity, map, book, peers, log };
  return new HeartbeatSender({
    self,
    registry,
    peers,
    map,
    log,
    workers,
    followedTerm: () => followedTerm(raft),
    downAfterMs: config.downAfterMs,
    facts: () => ({
      ...sign,
      discoveryAddress: o.discovery().address,
      ...(o.store.failure === undefined ? {} : { isDiskFailed: true }),
    }),
    heardHere: async (facts) => {
      // A new cluster's first peer leads before there is a map to be in.
      if (registry.isLeader && map.current !== undefined) await o.liveness.heard(self, facts);
    },
    search: () => searchPeers(config.seeds, o.discovery(), finder),
  });
}

function followedTerm(raft: Core['raft']): number | undefined {
  const status = raft.status(SYSTEM_SHARD);
  const hasAll = status?.applied === status?.lastIndex && raft.mayLead(SYSTEM_SHARD);
  return hasAll && status?.role === 'follower' && status.leader !== 0 ? status.term : undefined;
}

async function listenWire(core: Core): Promise<void> {
  const { wire, config, identity, self, map, teardown } = core;
  wire.restrict(wireGate({ identity, raft: core.raft, replicaState: core.replicaState }));
  await wire.listen();
  teardown.add('wire', () => wire.close());
  const local = localSocketOf(config.dataDirectory, {
    clusterId: identity.clusterId,
    number: self,
  });
  if (local !== undefined) await wire.listenLocally(local);
  map.onChange(() => wire.dropRevoked());
}

async function listenAdmin(core: Core, operations: AdminParts): Promise<void> {
  const { config, identity, ports, incarnation, teardown } = core;
  const { tls, clusterId } = identity;
  const access = { tls, clusterId, isRevoked: incarnation.isRevoked };
  const admin = await listenTls(operations, access, { host: bindOf(core), port: ports.admin });
  teardown.add('admin', () => admin.close());
  core.keeper.onChange(admin.renew);
  const socket = await listenSocket(operations, config.adminSocket, access.isRevoked);
  teardown.add('admin socket', () => socket.close());
  const probes = await listenProbes(operations, { host: config.probeBind, port: ports.probe });
  teardown.add('probes', () => probes.close());
}
