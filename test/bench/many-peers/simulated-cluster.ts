/**
 * Many peers in one process, in simulated seconds. The registry, placement, liveness, the choice of shards, the sending of maps and
 * the status are the real code. Disks, Raft and the network are left out: a peer just reports its copies after a while.
 */

import { describeCluster } from '../../../packages/control/src/health/describe.ts';
import { Liveness } from '../../../packages/control/src/health/liveness.ts';
import type { ShardStatus } from '../../../packages/control/src/health/peer-answer.ts';
import { mergeShards } from '../../../packages/control/src/health/shard-members.ts';
import type { ClusterStatus } from '../../../packages/control/src/health/status.ts';
import {
  type ClusterMap,
  decode,
  encode,
  FEATURE_LEVEL,
  type MapUpdate,
  MapUpdates,
  mapQuestion,
  type PartitionId,
  type PeerNumber,
  updatedMap,
} from '../../../packages/protocol/src/index.ts';
import {
  nextShardChange,
  type RegistryAnswer,
  type RegistryChange,
  TABLE_VERSION,
} from '../../../packages/registry/src/index.ts';
import { facts, RegistryBench } from '../../../packages/registry/src/testing/registry-bench.ts';

/** Seconds between two reports of a peer that copies, as in repair's rounds; and the reports in which it gets through. */
const REPORT_SECONDS = 10;
const REPORTS = 6;
/** Seconds after which a change must have ended. */
const SECONDS_MAX = 3_600;

/** What the leader of the system shard has done since the last {@link SimulatedCluster.takeCosts}. */
export interface LeaderCosts {
  commands: number;
  /** Processor time of the command that took longest, during which the peer does nothing else; and of all its work. */
  longestMs: number;
  totalMs: number;
  /** Bytes of the records that it stores. */
  storedBytes: number;
  /** Maps that it has sent to other peers, and their bytes. */
  maps: number;
  mapBytes: number;
}

const NO_COSTS: LeaderCosts = {
  commands: 0,
  longestMs: 0,
  totalMs: 0,
  storedBytes: 0,
  maps: 0,
  mapBytes: 0,
};

/** Milliseconds of processor time that this thread has had. Other work on the machine changes it little. */
export function threadMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** A cluster that begins with one peer, 'h1'. Each peer is a zone of its own. */
export class SimulatedCluster {
  readonly #registry = new RegistryBench();
  readonly #updates = new MapUpdates();
  readonly #liveness: Liveness;
  /** The map that each running peer has. They share its objects, or a hundred of them would fill the memory. */
  readonly #running = new Map<PeerNumber, ClusterMap>();
  /** How many reports each peer has made since nothing moved. */
  readonly #reports = new Map<PeerNumber, number>();
  #noted: ClusterMap | undefined;
  #shardsSettled: ClusterMap | undefined;
  #costs = { ...NO_COSTS };
  /** The map of one more host, which is made only of what it was sent. */
  receivedMap: ClusterMap | undefined;
  second = 0;

  constructor() {
    const first = {
      peer: facts('h1'),
      serial: '1',
      level: FEATURE_LEVEL,
      tableVersion: TABLE_VERSION,
    };
    this.execute({ op: 'init-cluster', clusterId: 'cc', name: 'many', volumeShards: 2, ...first });
    this.#running.set(1 as PeerNumber, this.map);
    this.#liveness = new Liveness({
      downAfterMs: 5_000,
      outAfterMs: 600_000,
      now: () => 1000 * this.second,
      isClockInDoubt: () => false,
      peer: (number) => this.#registry.peer(number),
      execute: async (change) => this.execute(change),
    });
  }

  get map(): ClusterMap {
    return this.#registry.map;
  }

  get state(): RegistryBench['state'] {
    return this.#registry.state;
  }

  /** Applies a change as each voter of the system shard does. Throws if it is refused. */
  execute(change: RegistryChange): RegistryAnswer {
    const beganMs = threadMs();
    const answer = this.#registry.do(change);
    for (const { value } of this.state.takeChanges()) this.#costs.storedBytes += value?.length ?? 0;
    if (this.#noted !== this.map) this.#updates.note(this.map);
    this.#noted = this.map;
    const tookMs = threadMs() - beganMs;
    this.#costs.commands += 1;
    this.#costs.totalMs += tookMs;
    this.#costs.longestMs = Math.max(this.#costs.longestMs, tookMs);
    return answer;
  }

  /** A new peer joins, and starts. */
  join(): void {
    const number = this.state.cluster?.nextPeer as PeerNumber;
    this.execute({ op: 'register-peer', peer: facts(`h${number}`), serial: `${number}` });
    this.#running.set(number, this.map);
  }

  /** The peer sends no more heartbeats. */
  kill(peer: PeerNumber): void {
    this.#running.delete(peer);
  }

  /** Lets seconds pass until `isOver` holds, no partition moves, and all peers have the newest map. */
  async settle(isOver: () => boolean = () => true): Promise<void> {
    for (const last = this.second + SECONDS_MAX; this.second < last;) {
      const before = this.map;
      await this.#tick();
      if (before === this.map && isOver() && this.state.movingPartitions === 0)
        return this.#reports.clear();
    }
    throw new Error(`the cluster has not settled within ${SECONDS_MAX} s`);
  }

  async #tick(): Promise<void> {
    this.second += 1;
    for (const number of this.#running.keys()) {
      const { name: _, ...heartbeat } = facts(`h${number}`);
      await this.#liveness.heard(number, heartbeat);
    }
    for (const verdict of this.#liveness.verdicts(this.map.peers)) this.execute(verdict);
    this.#changeShards();
    this.#sendMaps();
    for (const [number, map] of this.#running)
      if ((number + this.second) % REPORT_SECONDS === 0) this.#report(number, map);
  }

  #changeShards(): void {
    for (const { shard, isOpening } of this.map.shards)
      if (isOpening) this.execute({ op: 'open-shard', shard });
    while (this.#shardsSettled !== this.map) {
      const change = this.#counted(() => nextShardChange(this.map));
      if (change === undefined) this.#shardsSettled = this.map;
      else this.execute(change);
    }
  }

  #sendMaps(): void {
    const send = (known: ClusterMap | undefined) =>
      encode(this.#updates.answer(mapQuestion(known)));
    for (const [number, known] of this.#running) {
      if (known === this.map) continue;
      this.#costs.maps += 1;
      this.#costs.mapBytes += this.#counted(() => send(known)).length;
      this.#running.set(number, this.map);
    }
    const update = decode<MapUpdate>(send(this.receivedMap));
    this.receivedMap = updatedMap(this.receivedMap, update) ?? this.receivedMap;
  }

  /** A peer that was a replica before has everything at once. A new one gets a part of its partitions in each round. */
  #report(peer: PeerNumber, { epoch, partitions: all }: ClusterMap): void {
    const round = this.#reports.get(peer) ?? 0;
    const partitions: PartitionId[] = [];
    let isCopying = false;
    all.forEach(({ replicas, previous }, index) => {
      if (previous === undefined || !replicas.includes(peer) || this.state.hasSynced(index, peer))
        return;
      isCopying = true;
      if (previous.includes(peer) || index % REPORTS <= round)
        partitions.push(index as PartitionId);
    });
    if (isCopying) this.#reports.set(peer, round + 1);
    if (partitions.length > 0) this.execute({ op: 'partitions-synced', peer, epoch, partitions });
  }

  #counted<T>(work: () => T): T {
    const beganMs = threadMs();
    const result = work();
    this.#costs.totalMs += threadMs() - beganMs;
    return result;
  }

  /** The costs since the last call. */
  takeCosts(): LeaderCosts {
    const costs = this.#costs;
    this.#costs = { ...NO_COSTS };
    return costs;
  }

  /** The status, of what each replica would tell. */
  status(): ClusterStatus {
    const { map } = this;
    const told = map.shards.flatMap(({ shard, members }) => {
      const running = members.filter((member) => this.#running.has(member));
      const leader = running[0] ?? 0;
      return running.map(
        (): ShardStatus => ({ shard, members, leader, term: 1, commit: 1, applied: 1 }),
      );
    });
    const space = { totalBytes: 2 ** 40, freeBytes: 2 ** 39, usedBytes: 2 ** 39 };
    const peers = map.peers.map((peer) =>
      this.#running.has(peer.number) ? { ...peer, epoch: map.epoch, space } : peer,
    );
    return describeCluster({
      clusterName: 'many',
      self: 1 as PeerNumber,
      map,
      peers,
      shards: mergeShards(map.shards, told),
      volumes: this.state.volumeCount,
      schedules: [],
      backups: [],
      repositories: [],
      restores: [],
      copyChanges: [],
    });
  }
}
