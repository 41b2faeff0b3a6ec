/** Puts together the chunk store, its service and repair. */

import { EventEmitter } from 'node:events';
import { join } from 'node:path';
import { DiskSet, serveChunks, serveConversions } from '@holdfast/chunk-store';
import { type BucketWork, openBucketWork } from '@holdfast/cold-tier/bucket-work';
import { ErasureWork } from '@holdfast/cold-tier/erasure/erasure-work';
import { KnownBucket, type KnownBucketParts } from '@holdfast/cold-tier/known-bucket';
import { TierPolicies } from '@holdfast/cold-tier/tier-policies';
import { HostEncryption } from '@holdfast/control/space/host-encryption';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import {
  type ChunkId,
  type DiskReport,
  type Epoch,
  HoldfastError,
  levelOf,
  type PeerNumber,
  ROOT_VOLUME,
  type ShardId,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import {
  absentDataFinder,
  ChangedCopies,
  ChunkPeers,
  chunkPeersOf,
  chunkRules,
  type FindAbsentData,
  FreedChunkReview,
  type FsckParts,
  Orphans,
  Repair,
  serveFsck,
} from '@holdfast/repair';
import { REPAIR_LIMITS } from '@holdfast/repair/limits';
import type { BulkGate, Log, Workers } from '@holdfast/runtime';
import type { QueryShard, RunInShard } from '@holdfast/shard/calls/shard-calls';
import { ChunkCollector } from '@holdfast/shard/gc/chunk-collector';
import { type AskReplica, askReplicas, knownToAny } from '@holdfast/shard/gc/replica-answers';
import type { AddressBook } from '@holdfast/shard/system/address-book';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { WireServer } from '@holdfast/wire';
import type { Registry as MetricsRegistry } from 'prom-client';
import type { Identity } from './membership/identity.ts';
import type { Incarnation } from './membership/incarnation.ts';
import type { Teardown } from './teardown.ts';

/** What of a peer its chunks need. */
export interface ChunkParts {
  readonly self: PeerNumber;
  readonly identity: Pick<Identity, 'tls'> &
    KnownBucketParts['identity'] & { readonly number: PeerNumber };
  readonly stopping: AbortSignal;
  readonly config: {
    readonly dataDirectory: string;
    /** 0: as large as the disk. */
    readonly capacityBytes: number;
    readonly repairIntervalMs: number;
    readonly repairBytesPerSecond: number;
    readonly orphanAgeMs: number;
    readonly warmAfterMs: number;
    readonly compressAfterMs: number;
  };
  readonly map: MapCache;
  readonly incarnation: Incarnation;
  readonly book: AddressBook;
  readonly registry: Pick<Registry, 'execute' | 'view' | 'refreshMap'>;
  readonly wire: WireServer;
  readonly bulk: BulkGate;
  readonly runInShard: RunInShard;
  readonly queryShard: QueryShard;
  readonly askReplica: AskReplica;
  readonly metrics: MetricsRegistry;
  readonly log: Log;
  readonly workers: Workers;
  readonly teardown: Teardown;
  /** Something happened after which the process must not go on. */
  readonly onFatal: (error: unknown) => void;
}

/** The chunks of a peer, and what looks after them. */
export interface OpenChunks {
  readonly store: DiskSet;
  readonly repair: Repair;
  readonly orphans: Orphans;
  readonly copies: ChangedCopies;
  readonly tierPolicies: TierPolicies;
  readonly findAbsent: FindAbsentData;
  readonly fsckParts: FsckParts;
  readonly encryption: HostEncryption;
  readonly bucket: KnownBucket;
  readonly bucketWork: BucketWork;
  readonly erasure: ErasureWork;
}

/**
 * Opens the chunks of a peer, registers the methods that serve them, and makes what keeps them whole and
 * what frees those that nobody names. Both begin with their `start`, when other peers can reach this one.
 * Throws as DiskSet.open.
 */
export async function openChunks(parts: ChunkParts): Promise<OpenChunks> {
  const { self, identity, map, config, registry, queryShard, wire } = parts;
  const { log, workers, teardown, stopping } = parts;
  // Here too, when the map places them elsewhere: these may be the last bytes that there are.
  const freedChunkReview = openFreedChunkReview(parts, async (chunks) =>
    (await opening).undelete(chunks),
  );
  // What is found while the disks are opened needs no listener: repair begins with a round.
  const trouble = new EventEmitter<{ found: [] }>();
  const encryption = new HostEncryption(config.dataDirectory);
  const opening = openDisks(parts, encryption, freedChunkReview, () => trouble.emit('found'));
  const store = await opening;
  store.mover.start();
  teardown.add('chunks', () => store.close());
  const hasStubs = () =>
    store.hasDiskOut || store.report().some(({ archivedBytes }) => archivedBytes > 0);
  const peers = new ChunkPeers(chunkPeersOf(parts));
  teardown.add('chunk peers', () => peers.close());
  const common = { self, config, map, log, workers, call: peers.call };
  const bucket = await KnownBucket.open({ ...common, identity, registry, stopping, hasStubs });
  serveChunks(
    wire,
    store,
    { ...chunkRules(self, () => map.current), isYielding: () => parts.bulk.isYielding },
    { fetch: (chunk) => bucket.fetch(chunk), send: peers.sendChunk },
  );
  const review = freedChunkReview.review.bind(freedChunkReview);
  const repair = openRepair(parts, { store, call: peers.call, review });
  trouble.on('found', () => repair.wake());
  serveFsck(wire, { store, transfer: repair.transfer, review });
  teardown.add('repair', () => repair.close());
  const stopListening = map.onChange((newest) => repair.mapChanged(newest));
  teardown.add('repair maps', stopListening);
  const fsckParts = {
    registry,
    queryShard,
    map: () => map.current,
    call: peers.call,
    isObjectLost: async (chunk: ChunkId, readData: boolean) =>
      (await bucket.needed()).isLost(chunk, readData),
  };
  const orphans = searchOrphans(parts, store);
  serveConversions(wire, store.conversions, () => map.current?.epoch ?? 0);
  const erasure = new ErasureWork({ ...common, store, bulk: parts.bulk });
  teardown.add(
    'erasure maps',
    map.onChange(() => erasure.wake()),
  );
  return {
    store,
    repair,
    orphans,
    bucket,
    bucketWork: openBucketWork({ ...common, wire, known: bucket, store, orphans, erasure }),
    erasure,
    copies: followCopies(parts, store, repair),
    tierPolicies: new TierPolicies({
      registry,
      queryShard,
      workers,
      tiering: store.tiering,
      hasColdTier: () => bucket.current !== undefined || map.current?.parityMin !== undefined,
      onApplied: () => erasure.wake(),
    }),
    findAbsent: absentDataFinder(fsckParts),
    fsckParts,
    encryption,
  };
}

function openRepair(
  { self, map, config, registry, bulk, metrics, log, workers }: ChunkParts,
  own: Pick<ConstructorParameters<typeof Repair>[0], 'store' | 'call' | 'review'>,
): Repair {
  return new Repair({
    ...own,
    self,
    directory: join(config.dataDirectory, DATA_NAMES.chunks),
    map: () => map.current,
    bulk,
    report: ({ epoch, partitions }) =>
      registry.execute({ op: 'partitions-synced', peer: self, epoch: epoch as Epoch, partitions }),
    registry: metrics,
    log,
    workers,
    limits: { intervalMs: config.repairIntervalMs, bytesPerSecond: config.repairBytesPerSecond },
  });
}

function logDisk(log: Log, disk: Pick<DiskReport, 'path' | 'problem'> & { state: string }): void {
  const { path, state, problem } = disk;
  if (problem === undefined) log.info({ event: 'disk.changed', path, state });
  else log.error({ event: 'disk.out', path, state, reason: problem });
}

function followCopies(parts: ChunkParts, store: DiskSet, repair: Repair): ChangedCopies {
  const { self, map, config, registry, log, workers } = parts;
  return new ChangedCopies({
    self,
    map: () => map.current,
    store,
    goals: async () => (await registry.view({ view: 'copy-goals' })).goals,
    chunks: ({ shard, volume }, after) =>
      parts.queryShard(shard, volume, { view: 'chunks', after, count: REPAIR_LIMITS.pageCount }),
    transfer: repair.transfer,
    handOver: (partitions) => repair.handOver(partitions),
    log,
    workers,
    intervalMs: config.repairIntervalMs,
    nowMs: () => performance.now(),
  });
}

/** An old map lacks those that were added since. */
function volumeShardsOf({ map }: ChunkParts): readonly ShardId[] {
  return (map.current?.shards ?? [])
    .map(({ shard }) => shard)
    .filter((shard) => shard !== SYSTEM_SHARD);
}

function openCollector(parts: ChunkParts, name: string): ChunkCollector {
  const collector = new ChunkCollector({ ...chunkPeersOf(parts), map: () => parts.map.current });
  parts.teardown.add(name, () => collector.close());
  return collector;
}

function openFreedChunkReview(
  parts: ChunkParts,
  undeleteHere: (chunks: readonly ChunkId[]) => Promise<unknown>,
): FreedChunkReview {
  const collector = openCollector(parts, 'restoring collector');
  const freedChunkReview = new FreedChunkReview({
    shards: () => volumeShardsOf(parts),
    inUse: async (shard, chunks) => {
      const question = { shard, chunks, freed: [] };
      return knownToAny(await askReplicas(parts.askReplica, question, 'majority')).inUse;
    },
    undelete: async (chunks) => {
      await undeleteHere(chunks);
      await collector.undelete(chunks);
    },
    log: parts.log,
  });
  parts.teardown.add('freedChunkReview', () => freedChunkReview.close());
  return freedChunkReview;
}

/**
 * Throws CONFLICT while a recovery is unfinished, or a volume is lost. No shard names the chunks of
 * such a volume, but a lost host's disk may turn up with its metadata.
 */
async function refuseAfterLoss({ incarnation, registry }: ChunkParts): Promise<void> {
  if (incarnation.current === undefined) return;
  incarnation.refuseWhileUnfinished();
  const { volumes } = await registry.view({ view: 'volumes' });
  if (volumes.some(({ isLost }) => isLost))
    throw new HoldfastError('CONFLICT', 'unnamed chunks are kept while a volume is lost');
}

function searchOrphans(parts: ChunkParts, store: DiskSet): Orphans {
  const { config, metrics, log } = parts;
  const collector = openCollector(parts, 'orphan collector');
  return new Orphans({
    store,
    shards: () => volumeShardsOf(parts),
    refreshShards: () => parts.registry.refreshMap(),
    look: (shard, chunks) => parts.queryShard(shard, ROOT_VOLUME, { view: 'known-chunks', chunks }),
    lookAtAll: async (shard, chunks) => {
      const question = { shard, chunks, freed: [] };
      return knownToAny(await askReplicas(parts.askReplica, question, 'all'));
    },
    fence: async (shard, before) => {
      await refuseAfterLoss(parts);
      return parts.runInShard(shard, ROOT_VOLUME, { op: 'raise-gc-watermark', before });
    },
    deleteChunks: (chunks) => collector.delete(chunks),
    nowMs: Date.now,
    steadyMs: () => performance.now(),
    clocksOf: async (shard) => {
      const words = await askReplicas(parts.askReplica, { shard, chunks: [], freed: [] }, 'all');
      return words.map(({ peer, second }) => ({ peer, second }));
    },
    ageMs: config.orphanAgeMs,
    registry: metrics,
    log,
    workers: parts.workers,
  });
}

function openDisks(
  parts: ChunkParts,
  encryption: HostEncryption,
  freedChunkReview: FreedChunkReview,
  wakeRepair: () => void,
): Promise<DiskSet> {
  const { self, map, config, metrics, log } = parts;
  return DiskSet.open(config.dataDirectory, {
    unlock: (_disk, segments) => encryption.open(segments),
    owner: { clusterId: parts.identity.clusterId, peer: self },
    registry: metrics,
    ...(config.capacityBytes === 0 ? {} : { capacityBytes: config.capacityBytes }),
    bulk: parts.bulk,
    warmAfterMs: config.warmAfterMs,
    compressAfterMs: config.compressAfterMs,
    isAllowed: () => levelOf(map.current) >= 2,
    beforeLoss: (chunks) => freedChunkReview.beforeLoss(chunks),
    onFreedRead: (chunk) => freedChunkReview.wasRead(chunk),
    // The next start makes it anew from the segments.
    onIndexDamage: parts.onFatal,
    onDamage: (fields) => {
      log.error({ event: 'chunk.damaged', ...fields });
      wakeRepair();
    },
    onFailure: (error) => log.error({ event: 'disk.failed', error }),
    onDiskChange: (disk) => {
      logDisk(log, disk);
      wakeRepair();
    },
    workers: parts.workers,
  });
}
