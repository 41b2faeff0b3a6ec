/** Metrics of membership and of the shards. */

import type { ClusterMap, PeerState } from '@holdfast/protocol';
import type { Workers } from '@holdfast/runtime';
import { Counter, collectDefaultMetrics, Gauge, type Registry } from 'prom-client';
import type { ShardStatus } from './peer-answer.ts';

/** Where the figures come from; asked at each scrape. */
export interface MetricSource {
  readonly map: () => ClusterMap | undefined;
  /** Shards with a replica here. */
  readonly shards: () => readonly ShardStatus[];
  readonly volumes: () => number;
  readonly isHeard: () => boolean;
}

const STATES: readonly PeerState[] = ['up', 'down', 'draining', 'out'];

const LAG_SAMPLE_MS = 3_600_000;
const SAMPLED_LAGS = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'];

/**
 * prom-client samples the event loop's lag every 10 ms, which wakes an idle peer more than all its work,
 * and has no switch for it. `nodejs_eventloop_lag_seconds` stays: it is measured at the scrape.
 */
function observeProcess(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: LAG_SAMPLE_MS });
  for (const name of SAMPLED_LAGS)
    registry.removeSingleMetric(`nodejs_eventloop_lag_${name}_seconds`);
}

/** Registers them, with those of the process. */
export function observePeer(registry: Registry, source: MetricSource): void {
  observeProcess(registry);
  const gauge = (
    name: string,
    help: string,
    collect: (set: Set) => void,
    labelNames: string[] = [],
  ): void => {
    new Gauge({
      name,
      help,
      labelNames,
      registers: [registry],
      collect() {
        this.reset();
        collect((labels, value) => this.set(labels, value));
      },
    });
  };
  gauge('holdfast_membership_epoch', 'Epoch of the cluster map that this peer has', (set) =>
    set({}, source.map()?.epoch ?? 0),
  );
  gauge(
    'holdfast_membership_heard',
    '1 while the leader of the system shard answers this peer',
    (set) => set({}, source.isHeard() ? 1 : 0),
  );
  gauge(
    'holdfast_membership_volumes',
    'Volumes of the cluster, on members of the system shard',
    (set) => set({}, source.volumes()),
  );
  gauge(
    'holdfast_membership_peers',
    'Peers of the cluster by state',
    (set) => countPeers(source.map(), set),
    ['state'],
  );
  gauge('holdfast_placement_moving_partitions', 'Partitions being copied to new replicas', (set) =>
    set({}, moving(source.map())),
  );
  const perShard = (name: string, help: string, value: (shard: ShardStatus) => number): void =>
    gauge(
      name,
      help,
      (set) => {
        for (const shard of source.shards()) set({ shard: String(shard.shard) }, value(shard));
      },
      ['shard'],
    );
  perShard(
    'holdfast_shard_leader',
    'Peer that leads the shard, 0 when none is known',
    (shard) => shard.leader,
  );
  perShard('holdfast_shard_term', 'Raft term of the shard', (shard) => shard.term);
  perShard(
    'holdfast_shard_commit_index',
    'Last committed log entry of the shard',
    (shard) => shard.commit,
  );
  perShard(
    'holdfast_shard_applied_index',
    'Last applied log entry of the shard',
    (shard) => shard.applied,
  );
}

/** Registers the metrics of background work. */
export function observeWorkers(registry: Registry, workers: Workers): void {
  const shared = { labelNames: ['worker'], registers: [registry] };
  new Counter({
    ...shared,
    name: 'holdfast_worker_failures_total',
    help: 'Rounds of a background worker that have failed, also in an outage',
    collect() {
      this.reset();
      for (const [worker, count] of workers.failures) this.inc({ worker }, count);
    },
  });
  new Gauge({
    ...shared,
    name: 'holdfast_worker_failing',
    help: 'Is 1 for a background worker that keeps failing',
    collect() {
      const failing = workers.failing().map(({ name }) => name);
      for (const worker of workers.failures.keys())
        this.set({ worker }, Number(failing.includes(worker)));
    },
  });
}

type Set = (labels: Record<string, string>, value: number) => void;

function countPeers(map: ClusterMap | undefined, set: Set): void {
  const peers = map?.peers ?? [];
  for (const state of STATES) set({ state }, peers.filter((peer) => peer.state === state).length);
}

function moving(map: ClusterMap | undefined): number {
  return map?.partitions.filter((partition) => partition.previous !== undefined).length ?? 0;
}
