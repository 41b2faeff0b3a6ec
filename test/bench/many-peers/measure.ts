/** `pnpm bench --simulate`: sizes, messages and costs of a simulated cluster, at rest and when its members change. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { whatIf } from '../../../packages/control/src/health/what-if.ts';
import {
  type ClusterMap,
  encode,
  PARTITION_COUNT,
  type PeerNumber,
} from '../../../packages/protocol/src/index.ts';
import { RegistryState } from '../../../packages/registry/src/index.ts';
import { facts } from '../../../packages/registry/src/testing/registry-bench.ts';
import { holdingsOf } from '../../../packages/repair/src/holdings.ts';
import { REPAIR_DEFAULTS } from '../../../packages/repair/src/limits.ts';
import { type LeaderCosts, SimulatedCluster, threadMs } from './simulated-cluster.ts';

/** Raft heartbeats in a second from a leader to a follower. Each is answered. */
const RAFT_HEARTBEATS = 5;

/** What one change of membership has cost. */
export interface ChangeFigures extends LeaderCosts {
  /** Simulated, until all was in its place. */
  readonly seconds: number;
  /** Of all copies, the share that went to another peer. */
  readonly movedPercent: number;
  /** How far the heap of the simulation grew beyond what it had before, garbage included. */
  readonly heapGrowthBytes: number;
}

/** Grows a cluster to one peer less than `peers`, and makes volumes. Then one peer joins, one dies, and one is drained. */
export async function simulate(peers: number, volumes: number) {
  const cluster = new SimulatedCluster();
  while (cluster.map.peers.length < peers - 1) cluster.join();
  await cluster.settle();
  cluster.takeCosts();
  for (let at = 0; at < volumes; at++) {
    const { volume } = cluster.execute({ op: 'create-volume', name: `volume-${at}`, policy: {} });
    cluster.execute({ op: 'volume-ready', volume: volume!.number });
  }
  const createVolumeMs = cluster.takeCosts().totalMs / volumes;
  const join = await changeOf(cluster, () => cluster.join());
  const atRest = {
    createVolumeMs,
    ...sizesOf(cluster),
    ...messagesOf(cluster.map),
    ...questionsOf(cluster),
  };
  const [dying, drained] = [2, 3] as [PeerNumber, PeerNumber];
  const isOut = (): boolean => cluster.map.peers.some(({ state }) => state === 'out');
  const death = await changeOf(cluster, () => cluster.kill(dying), isOut);
  cluster.execute({ op: 'remove-peer', peer: dying, force: false });
  await cluster.settle();
  const drain = await changeOf(cluster, () =>
    cluster.execute({ op: 'drain-peer', peer: drained, force: false }),
  );
  cluster.execute({ op: 'remove-peer', peer: drained, force: false });
  cluster.kill(drained);
  await cluster.settle();
  return { cluster, figures: { peers, volumes, atRest, join, death, drain } };
}

async function changeOf(
  cluster: SimulatedCluster,
  begin: () => unknown,
  isOver = (): boolean => true,
): Promise<ChangeFigures> {
  const { map: before, second } = cluster;
  cluster.takeCosts();
  const heapBytes = liveHeapBytes();
  let peakBytes = heapBytes;
  begin();
  await cluster.settle(() => {
    peakBytes = Math.max(peakBytes, process.memoryUsage().heapUsed);
    return isOver();
  });
  const moved = cluster.map.partitions.flatMap(({ replicas }, index) =>
    replicas.filter((peer) => !before.partitions[index]?.replicas.includes(peer)),
  );
  return {
    ...cluster.takeCosts(),
    seconds: cluster.second - second,
    movedPercent: (100 * moved.length) / (3 * PARTITION_COUNT),
    heapGrowthBytes: peakBytes - heapBytes,
  };
}

function sizesOf({ map, state }: SimulatedCluster) {
  const records = state.all();
  const before = liveHeapBytes();
  const loaded = new RegistryState();
  for (const { key, value } of records) loaded.load(key, value!);
  const volumeShards = (loaded.map?.shards.length ?? 0) - 1;
  const registryHeapBytes = liveHeapBytes() - before;
  const mapBytes = encode(map).length;
  return {
    volumeShards,
    volumes: loaded.volumeCount,
    mapBytes,
    registryBytes: records.reduce((sum, { value }) => sum + (value?.length ?? 0), 0),
    registryHeapBytes,
  };
}

/** Of the whole idle cluster, and at most of one peer. No two shards are taken to share a frame. */
function messagesOf(map: ClusterMap) {
  const { name: _, ...heartbeat } = facts('h1');
  const followers = map.shards.reduce((sum, { members }) => sum + members.length - 1, 0);
  const neighbours = map.peers.map(({ number }) => holdingsOf(map, number).shared.size);
  const replicas = map.peers.map(
    ({ number }) => map.shards.filter(({ members }) => members.includes(number)).length,
  );
  return {
    heartbeatsPerSecond: map.peers.length - 1,
    heartbeatBytes: encode(heartbeat).length,
    raftHeartbeatsPerSecond: followers * RAFT_HEARTBEATS,
    replicasOfPeerMax: Math.max(...replicas),
    digestCallsPerSecond:
      (1000 * neighbours.reduce((sum, count) => sum + count, 0)) / REPAIR_DEFAULTS.intervalMs,
  };
}

/** Processor time on the peer that is asked. */
function questionsOf(cluster: SimulatedCluster) {
  const timed = <T>(work: () => T): [T, number] => {
    const beganMs = threadMs();
    return [work(), threadMs() - beganMs];
  };
  const volumes = Array.from(cluster.state.volumes, ({ record }) => record);
  const [status, statusMs] = timed(() => cluster.status());
  const [{ length: volumeListBytes }, volumeListMs] = timed(() => encode({ volumes }));
  const config = {
    downAfterMs: 5_000,
    outAfterMs: 600_000,
    repairBytesPerSecond: REPAIR_DEFAULTS.bytesPerSecond,
  };
  const input = { ...status, map: cluster.map, volumes, users: new Map(), config };
  const [{ keepsWorking }, whatIfMs] = timed(() =>
    whatIf({ ...input, without: [1 as PeerNumber] }),
  );
  return {
    statusMs,
    statusBytes: JSON.stringify(status).length,
    whatIfMs,
    keepsWorking,
    volumeListMs,
    volumeListBytes,
  };
}

function liveHeapBytes(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed;
}
