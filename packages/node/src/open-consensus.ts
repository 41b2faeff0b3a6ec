/** Puts together Raft: the write-ahead log, the transport, the driver, and who is to lead. */
import { EventEmitter } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  ConsensusDriver,
  type ConsensusMetrics,
  GrpcRaftTransport,
  openLog,
  type Wal,
} from '@holdfast/consensus';
import { ask } from '@holdfast/control/health/peer-answer';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { diskReserve } from '@holdfast/durable';
import type { LoadMeter } from '@holdfast/history/reports/load-meter';
import {
  type ClusterMap,
  IDLE_LEVEL,
  levelOf,
  type PeerNumber,
  type ShardId,
} from '@holdfast/protocol';
import type { Peers, RpcServer } from '@holdfast/rpc';
import type { Log } from '@holdfast/runtime';
import {
  type LeaderDiskSpace,
  leaderDiskSpace,
} from '@holdfast/shard/free-space/leader-disk-space';
import type { AddressBook } from '@holdfast/shard/system/address-book';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import { reaches } from './leaders/call-backs.ts';
import { Leadership } from './leaders/leadership.ts';
import type { GenerationKeeper } from './membership/generation-keeper.ts';
import type { PeerIdentityFiles } from './membership/identity.ts';
import type { Incarnation } from './membership/incarnation.ts';
import type { Teardown } from './teardown.ts';

const HALTED =
  'this build does not know an entry of the log, and applies no more; upgrade this host';

/** What {@link openConsensus} works with. */
export interface ConsensusParts {
  readonly config: { readonly dataDirectory: string };
  readonly identity: PeerIdentityFiles;
  readonly rpc: RpcServer;
  readonly peers: Peers;
  readonly book: AddressBook;
  readonly map: MapCache;
  readonly incarnation: Incarnation;
  readonly generations: GenerationKeeper;
  readonly consensusMetrics: ConsensusMetrics;
  readonly meter: LoadMeter;
  readonly log: Log;
  readonly teardown: Teardown;
  readonly onFatal: (error: unknown) => void;
}

/** Raft on one peer. */
export interface Consensus {
  readonly wal: Wal;
  readonly transport: GrpcRaftTransport;
  readonly raft: ConsensusDriver;
  readonly leadership: Leadership;
  /** Space here for what shards write that this peer leads. */
  readonly leaderDiskSpace: () => Promise<LeaderDiskSpace>;
}

/** No shard is open yet. The driver and the leadership call each other, but only once one is. Throws as openLog. */
export async function openConsensus(parts: ConsensusParts): Promise<Consensus> {
  const { config, identity, teardown, onFatal, log } = parts;
  const { rpc, book, map, incarnation, generations, consensusMetrics } = parts;
  const logDirectory = join(config.dataDirectory, DATA_NAMES.log);
  const walDirectory = join(logDirectory, 'wal');
  const spoolDirectory = join(logDirectory, 'states');
  for (const path of [walDirectory, spoolDirectory])
    await mkdir(path, { recursive: true, mode: 0o700 });
  // The log may clean itself while it is opened, when no shard can be compacted yet.
  const logEvents = new EventEmitter<{ pinned: Parameters<ConsensusDriver['compactNow']> }>();
  const wal = await openLog({
    directory: walDirectory,
    scarceBytes: (await diskReserve(walDirectory)).forMetadata,
    isOnlyCopy: () => isAlone(incarnation.plannedShards ?? map.current?.shards, identity.number),
    onMended: (files) => log.warn({ event: 'log.mended', files }),
    onFatal,
    onPinned: (group, tail) => logEvents.emit('pinned', group as ShardId, tail),
    onFlush: (flush) => {
      consensusMetrics.onFlush(flush);
      parts.meter.flush(flush.seconds);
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
  const raft: ConsensusDriver = new ConsensusDriver({
    self: identity.number,
    wal,
    transport,
    spoolDirectory,
    onFatal,
    observer: consensusMetrics,
    forgotten: (shard) => generations.forgotten(shard),
    onTimer: (sleptMs) => leadership.stalls.tick(sleptMs),
    mayIdle: () => levelOf(map.current) >= IDLE_LEVEL,
    onSlowDisk: (shard, to) => leadership.leavesSlowDisk(shard, to),
    onState: (shard, from) => log.info({ event: 'shard.receives-state', shard, from }),
    onHalted: (shard, index) => log.error({ event: 'shard.halted', shard, index, message: HALTED }),
    onRefused: (shard, from, reason) => log.warn({ event: 'raft.refused', shard, from, reason }),
    isReluctant: () => leadership.isReluctant,
    isLeaving: (shard) => leadership.isLeaving(shard),
    needsFullFollower: (shard) => leadership.needsFullFollower(shard),
  });
  logEvents.on('pinned', (shard, tail) => raft.compactNow(shard, tail));
  teardown.add('consensus', () => raft.close());
  const { leadership, spaceHere } = leadershipOf(parts, wal, raft);
  return { wal, transport, raft, leadership, leaderDiskSpace: spaceHere };
}

function leadershipOf(
  { config, identity, log, map, peers, book }: ConsensusParts,
  wal: Wal,
  raft: ConsensusDriver,
): { leadership: Leadership; spaceHere: Consensus['leaderDiskSpace'] } {
  const statePath = join(config.dataDirectory, DATA_NAMES.state);
  const spaceHere = async (): Promise<LeaderDiskSpace> => ({
    ...(await leaderDiskSpace(wal, statePath)),
    isSlow: leadership.isSlow,
    isUnreachable: leadership.reach.isUnreachable,
    leads: raft.shards().filter((shard) => raft.isLeader(shard)).length,
    unready: raft.shards().filter((shard) => !raft.mayLead(shard)),
  });
  const leadership: Leadership = new Leadership({
    self: identity.number,
    raft,
    isUp: (peer) => map.peer(peer)?.state === 'up',
    isWitness: (peer) => map.peer(peer)?.isWitness === true,
    isDraining: () => map.peer(identity.number)?.state === 'draining',
    spaceHere,
    spaceAt: async (peer) => (await ask({ peers }, peer, { isBrief: true }))?.leaderDiskSpace,
    reaches: async (peer) => (await reaches({ book, peers }, peer)) === true,
    log,
  });
  return { leadership, spaceHere };
}

/** Whether some shard has no other member; also before the cluster has a map. */
function isAlone(shards: ClusterMap['shards'] | undefined, self: PeerNumber): boolean {
  const members = shards?.map((shard) => shard.members) ?? [[self]];
  return members.some((all) => all.length === 1 && all[0] === self);
}
