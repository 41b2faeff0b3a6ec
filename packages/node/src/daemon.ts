/** Starts the parts of a peer in order, and stops them in reverse order. */

import { setMaxListeners } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DiskSet } from '@holdfast/chunk-store';
import { shardLogs } from '@holdfast/consensus';
import { notingEvents } from '@holdfast/history/events/log-events';
import { EventOutbox } from '@holdfast/history/events/outbox';
import { LoadMeter } from '@holdfast/history/reports/load-meter';
import {
  HoldfastError,
  type PeerNumber,
  type PeerRecord,
  type ShardId,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import { ChunkPeers, chunkPeersOf, type FsckParts, fsck } from '@holdfast/repair';
import { isOwnAddress, multiaddrHost, PORT_OFFSETS, splitAddress } from '@holdfast/rpc';
import { authoritySecret, certificateDigest } from '@holdfast/rpc/certificates';
import { sharingRuns, Workers, withDeadline } from '@holdfast/runtime';
import { localSocketOf, type TlsMaterial } from '@holdfast/wire';
import { notingChanges } from './api/calls/call-events.ts';
import { serveMembership } from './api/calls/membership-service.ts';
import { serveRegistry } from './api/calls/registry-service.ts';
import { listenProbes } from './api/http/probes.ts';
import type { AdminOperations, HistoryOperations } from './api/http/routes.ts';
import { listenSocket, listenTls } from './api/http/server.ts';
import { wireGate } from './api/rights/wire-rules.ts';
import { BucketSettings } from './bucket/bucket-settings.ts';
import type { KnownBucket } from './bucket/known-bucket.ts';
import type { PeerConfig } from './config.ts';
import { Controller } from './controller.ts';
import { bindOf, buildCore, type Core } from './core.ts';
import { BackupJobs } from './jobs/backup-jobs.ts';
import { BackupWatch } from './jobs/overdue-backups.ts';
import { SnapshotSchedules } from './jobs/snapshot-schedules.ts';
import { TrashKeeper } from './jobs/trash-keeper.ts';
import { spacesOf } from './jobs/trash-space.ts';
import { serveShards } from './leaders/shard-calls.ts';
import { ShardLevels } from './leaders/shard-levels.ts';
import { DATA_NAMES, inspectDirectory, lockDirectory } from './membership/data-directory.ts';
import { type Discovery, EventualDiscovery, LAST_KNOWN_ADDRESSES } from './membership/discovery.ts';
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
import { Liveness } from './membership/liveness.ts';
import { searchPeers } from './membership/peer-search.ts';
import { extendIfEnded, renewPeer } from './membership/renewal.ts';
import { createToken } from './membership/tokens.ts';
import { openChunks } from './open-chunks.ts';
import { openHistory } from './open-history.ts';
import { createLog, type Log } from './process/log.ts';
import { Teardown } from './process/teardown.ts';
import { setOldMetadataAside } from './recovery/catch-up.ts';
import { keepCopy } from './recovery/kept-copy.ts';
import { refuseLeftBehind } from './recovery/left-behind.ts';
import { PastGuard } from './recovery/past-guard.ts';
import { Recovery } from './recovery/recovery.ts';
import { Survivor } from './recovery/survivor.ts';
import { observeSpace } from './space/metrics.ts';
import { SpaceSurvey } from './space/space-survey.ts';
import { AbsentDataWatch } from './status/absent-data-watch.ts';
import { serveCallBacks, watchOwnReach } from './status/call-backs.ts';
import { clusterStatus, peerSpaces } from './status/gather.ts';
import { HealthMetrics, type HealthMetricsParts } from './status/health-metrics.ts';
import type { HostPart } from './status/host-parts.ts';
import { LeftVolumesWatch } from './status/left-volumes-watch.ts';
import { observePeer, observeWorkers } from './status/metrics.ts';
import {
  answerHere,
  type ConditionSource,
  shardStatuses,
  volumeCountHere,
} from './status/peer-answer.ts';
import { whoMisses } from './status/reachability.ts';
import { notReady } from './status/readiness.ts';
import { RepairMeter } from './status/repair-meter.ts';
import type { ClusterStatus } from './status/status.ts';
import { serveFreezes } from './volumes/freezes.ts';

/** Milliseconds between looks at our own certificate. */
const RENEWAL_LOOK_MS = 3_600_000;
/** Milliseconds between attempts to reach the peers of the map for discovery; those connected are not dialed again. */
const MEET_MS = 30_000;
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
    serveTwinSearch(core);
    const survivor = new Survivor(core);
    await survivor.applyPlan();
    survivor.register(core.rpc);
    const recovery = new Recovery(core, survivor);
    const renewAdmin = await serve(core, recovery, o.hostParts ?? (() => []));
    await foundCluster(core);
    await keepLevels(core);
    await keepAddress(config.dataDirectory, settings);
    await copyIdentity(config.dataDirectory);
    // Not sooner: a renewal writes the same files.
    keepCertificate(core, renewAdmin);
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
  const { number, incarnation, authority, settings, role, name } = identity;
  if (
    role !== 'node' ||
    settings === undefined ||
    number === undefined ||
    incarnation === undefined ||
    authority === undefined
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
  const files = { ...identity, number, incarnation, authority };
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

function newLiveness({ config, rpc, map, registry }: Core): Liveness {
  return new Liveness({
    downAfterMs: config.downAfterMs,
    outAfterMs: config.outAfterMs,
    now: () => performance.now(),
    isClockInDoubt: () => rpc.isClockInDoubt,
    peer: (number) => map.peer(number),
    execute: (change) => registry.execute(change),
  });
}

/** Answers as {@link listenAdmin}. */
async function serve(
  core: Core,
  recovery: Recovery,
  hostParts: ConditionSource['hostParts'],
): Promise<(tls: TlsMaterial) => void> {
  const { rpc, teardown, config } = core;
  const liveness = newLiveness(core);
  const chunks = await openChunks(core);
  const { store, repair, orphans, copies, findAbsent } = chunks;
  serveMembership(rpc, {
    ...core,
    clusterId: core.identity.clusterId,
    clusterName: core.identity.clusterName,
    authority: core.identity.authority,
    liveness,
    findAbsent,
    shards: async () => (await status()).shards,
    isFounding: () => isFounding(config.dataDirectory),
  });
  const schedules = new SnapshotSchedules({ ...core, now: Date.now });
  const jobs = new BackupJobs({ ...core, now: Date.now, clock: () => performance.now() });
  const backups = new BackupWatch({ ...core, now: Date.now, jobs });
  const absent = new AbsentDataWatch({ ...core, findAbsent, badCopies: () => badCopiesOf(store) });
  const left = new LeftVolumesWatch(core);
  let heartbeat: HeartbeatSender | undefined;
  const guard = new PastGuard(core);
  const source = {
    hostParts,
    failingWorkers: () => core.workers.failing(),
    conflicts: () => guard.reasons(),
    repair: () => repair.status(),
    repairMeter: new RepairMeter(),
    copies: () => copies.progress(),
    absentData: () => absent.status(),
    isDataChecked: () => absent.isChecked,
    hiddenVolumes: () => past.hiddenVolumes(),
    troubledImages: () => past.troubledImages(),
    leftVolumes: (countMax: number) => left.status(countMax),
    ...conditionOf(chunks),
    refusal: () => heartbeat?.refusal,
    silences: () => liveness.silences(),
    schedules: () => schedules.status(),
    backups: () => backups.status(),
    repositories: () => jobs.repositories(),
    trash: () => trash.status(),
  };
  const status = sharingRuns(() => clusterStatus(core, source));
  const spaces: AdminOperations['spaces'] = async () => spacesOf(await peerSpaces(core, source));
  const trash = new TrashKeeper({ ...core, now: Date.now, spaces });
  serveShards(rpc, core.shardCalls, (how) => answerHere(core, source, how));
  serveCallBacks(rpc, core);
  serveFreezes(rpc, core);
  const space = new SpaceSurvey(core, store);
  serveRegistry(notingChanges(core), { ...core, jobs, status });
  const past = openHistory(core, store, status);
  await takePart(core, guard);
  repair.start();
  startAll(teardown, { tierPolicies: chunks.tierPolicies, bucket: chunks.bucketWork });
  const discovery = beginDiscovery(core);
  heartbeat = beginHeartbeat(core, { liveness, discovery, store });
  guard.start(heartbeat);
  void watchOwnReach(core, core.leadership.reach);
  const controller = new Controller({ ...core, liveness });
  startAll(teardown, { controller, schedules, jobs, trash, orphans, copies, absent, left, past });
  const operations = adminOperations(core, { heartbeat, source, space, spaces, ...chunks });
  observe(core, { heartbeat, status, space, source });
  return listenAdmin(core, { ...operations, ...past.operations, recovery });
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

/** What the status needs of this peer's disks and bucket. */
function conditionOf({
  store,
  encryption,
  bucket,
  bucketWork,
}: Awaited<ReturnType<typeof openChunks>>) {
  return {
    space: () => store.space(),
    disks: () => store.report(),
    diskFailure: () => store.failure,
    encryption: () => encryption.of(store.report()),
    bucketFailure: () => bucket.failure,
    unclaimedObjects: () => bucketWork.keptObjects(),
  };
}

/** A disk that is out counts as one, which makes the peer look for data that nobody has now. */
function badCopiesOf({ damaged, disks }: DiskSet): number {
  return damaged.size + disks.all.length - disks.members.length;
}

function observe(
  core: Core,
  o: Pick<HealthMetricsParts, 'status' | 'space'> & {
    readonly heartbeat: HeartbeatSender;
    readonly source: ConditionSource;
  },
): void {
  const { heartbeat, status, space, source } = o;
  startAll(core.teardown, { health: new HealthMetrics({ ...core, status, space }) });
  observeSpace(core.metrics, source.space);
  observeWorkers(core.metrics, core.workers);
  observePeer(core.metrics, {
    map: () => core.map.current,
    shards: () => shardStatuses(core),
    volumes: () => volumeCountHere(core) ?? 0,
    isHeard: () => heartbeat.isHeard,
  });
}

function startAll(
  teardown: Teardown,
  all: Record<string, { start(): void; close(): Promise<void> }>,
): void {
  for (const [name, work] of Object.entries(all)) {
    work.start();
    teardown.add(name, () => work.close());
  }
}

/** The shards of a new cluster have its feature level before the peer has started. */
async function keepLevels(core: Core): Promise<void> {
  const levels = new ShardLevels(core);
  if (core.identity.founding !== undefined) await levels.raise(core.stopping);
  startAll(core.teardown, { levels });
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

function beginHeartbeat(
  core: Core,
  {
    liveness,
    discovery,
    store,
  }: { readonly liveness: Liveness; readonly discovery: Discovery; readonly store: DiskSet },
): HeartbeatSender {
  const { self, registry, peers, map, log, identity, settings } = core;
  const { name: _, ...sign } = factsOf(identity.name, settings, identity.incarnation);
  const heartbeat = new HeartbeatSender({
    self,
    registry,
    peers,
    map,
    log,
    downAfterMs: core.config.downAfterMs,
    facts: () => ({
      ...sign,
      discoveryAddress: discovery.address,
      ...(store.failure === undefined ? {} : { isDiskFailed: true }),
    }),
    heardHere: async (facts) => {
      // A new cluster's first peer leads before there is a map to be in.
      if (registry.isLeader && map.current !== undefined) await liveness.heard(self, facts);
    },
    search: () => searchPeers(core.config.seeds, discovery, core),
  });
  startAll(core.teardown, { heartbeat });
  return heartbeat;
}

/** Begun behind everything else: a peer works without it. */
function beginDiscovery(core: Core): Discovery {
  const { config, identity, settings, ports, map, log, self } = core;
  if (!config.discovery) return LAST_KNOWN_ADDRESSES;
  const options = {
    self,
    log,
    clusterId: identity.clusterId,
    secret: authoritySecret(identity.authority, 'discovery'),
    tls: () => identity.tls,
    isRevoked: (serial: string) => map.isRevoked(serial),
    directory: join(config.dataDirectory, DATA_NAMES.discovery),
    bind: bindOf(core),
    port: ports.discovery,
    address: settings.address,
  };
  const discovery = new EventualDiscovery(
    async () => (await import('./membership/kad-discovery.ts')).startKadDiscovery(options),
    (error) => log.warn({ event: 'discovery.absent', error }),
  );
  core.teardown.add('discovery', () => discovery.close());
  const { grpcAddress, wireAddress, adminAddress } = factsOf(
    identity.name,
    settings,
    identity.incarnation,
  );
  discovery.publish({ grpcAddress, wireAddress, adminAddress });
  const meet = (): void => {
    const others = (map.current?.peers ?? []).filter(({ number }) => number !== identity.number);
    discovery.meet(others.map((peer) => peer.discoveryAddress || likelyDiscovery(peer)));
  };
  meet();
  map.onChange(meet);
  const timer = setInterval(meet, MEET_MS);
  core.teardown.add('discovery timer', () => clearInterval(timer));
  return discovery;
}

/** Where a peer listens for others if it has taken the usual ports: it has not said so yet. */
function likelyDiscovery({ grpcAddress }: PeerRecord): string {
  const { host, port } = splitAddress(grpcAddress);
  return `${multiaddrHost(host)}/tcp/${port - PORT_OFFSETS.grpc + PORT_OFFSETS.discovery}`;
}

/** With what others see of this peer. The status that they are asked for is without that, or two would ask each other for ever. */
function statusForAdmins(core: Core, source: ConditionSource): () => Promise<ClusterStatus> {
  const { self, map, settings, teardown } = core;
  const others = new ChunkPeers(chunkPeersOf(core));
  teardown.add('status of others', () => others.close());
  const parts = { self, isOwn: isOwnAddress(settings.address), call: others.call };
  return sharingRuns(() =>
    clusterStatus(core, source, whoMisses({ ...parts, peers: map.current?.peers ?? [] })),
  );
}

function adminOperations(
  core: Core,
  o: {
    readonly heartbeat: HeartbeatSender;
    readonly source: ConditionSource;
    readonly space: SpaceSurvey;
    readonly spaces: AdminOperations['spaces'];
    readonly store: DiskSet;
    readonly findAbsent: AdminOperations['findAbsent'];
    readonly fsckParts: FsckParts;
    readonly bucket: KnownBucket;
    readonly encryption: AdminOperations['encryption'];
  },
): Omit<AdminOperations, 'recovery' | keyof HistoryOperations> {
  const { registry, volumes, snapshots, map, identity } = core;
  const digest = certificateDigest(identity.authority.cert);
  return {
    registry,
    volumes,
    snapshots,
    look: core.queryShard,
    status: statusForAdmins(core, o.source),
    space: o.space,
    store: o.store,
    config: core.config,
    spaces: o.spaces,
    findAbsent: o.findAbsent,
    bucket: new BucketSettings({
      ...core,
      known: o.bucket,
      peers: async () => (await clusterStatus(core, o.source)).nodes,
    }),
    encryption: o.encryption,
    fsck: (request, { onProgress, signal }) =>
      fsck(o.fsckParts, request, { onProgress, signal: AbortSignal.any([signal, core.stopping]) }),
    map: () => {
      if (map.current === undefined)
        throw new HoldfastError('NO_QUORUM', 'this peer has no map of the cluster yet');
      return map.current;
    },
    createToken: async (role, expiresAt, terms) => {
      const { text, record } = createToken(digest, role, expiresAt, terms);
      const { token } = await registry.execute({ op: 'create-token', token: record });
      return { token: text, record: token ?? { ...record, revoked: false, createdAt: '' } };
    },
    metrics: core.metrics,
    hostParts: o.source.hostParts,
    notReady: () => [
      ...o.source.conflicts().filter(({ code }) => code === 'peer.went-back'),
      ...notReady(core, {
        isHeard: o.heartbeat.isHeard,
        diskFailure: o.store.failure?.message,
      }),
    ],
  };
}

async function listenWire(core: Core): Promise<void> {
  const { wire, config, identity, self, map, teardown } = core;
  wire.restrict(wireGate(core));
  await wire.listen();
  teardown.add('wire', () => wire.close());
  const local = localSocketOf(config.dataDirectory, {
    clusterId: identity.clusterId,
    number: self,
  });
  if (local !== undefined) await wire.listenLocally(local);
  map.onChange(() => wire.dropRevoked());
}

/** The answer puts a renewed certificate in use. */
async function listenAdmin(
  core: Core,
  operations: AdminOperations,
): Promise<(tls: TlsMaterial) => void> {
  const { config, identity, ports, incarnation, teardown } = core;
  const { tls, clusterId } = identity;
  const access = { tls, clusterId, isRevoked: incarnation.isRevoked };
  const admin = await listenTls(operations, access, { host: bindOf(core), port: ports.admin });
  teardown.add('admin', () => admin.close());
  const socket = await listenSocket(operations, config.adminSocket, access.isRevoked);
  teardown.add('admin socket', () => socket.close());
  const probes = await listenProbes(operations, { host: config.probeBind, port: ports.probe });
  teardown.add('probes', () => probes.close());
  return admin.renew;
}

function keepCertificate(core: Core, renewAdmin: (tls: TlsMaterial) => void): void {
  const { config, identity, registry, log, rpc, wire, peers, transport } = core;
  const look = async (): Promise<void> => {
    const tls = await renewPeer(config.dataDirectory, identity, registry, Date.now());
    if (tls === undefined) return;
    await copyIdentity(config.dataDirectory);
    Object.assign(identity, { tls });
    rpc.renew(tls);
    wire.renew(tls);
    peers.renew(tls);
    renewAdmin(tls);
    transport.reconnect();
    log.info({ event: 'certificate.renewed' });
  };
  const renewal = core.workers.add('certificate', RENEWAL_LOOK_MS, async (_, failed) => {
    await look().catch((error: unknown) => {
      log.warn({ event: 'certificate.unrenewed', error });
      failed(error);
    });
    return RENEWAL_LOOK_MS;
  });
  renewal.start();
  // A renewal may wait for a quorum, and the peer has to stop without one.
  core.teardown.add('renewal', () => void renewal.stop());
}
