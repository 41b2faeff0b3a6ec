/** Lists every metric that Holdfast has, without starting a peer, for docs/reference/metrics.md. */

import { ChunkMetrics } from '@holdfast/chunk-store';
import { ConsensusMetrics } from '@holdfast/consensus';
import { HealthMetrics } from '@holdfast/control/health/health-metrics';
import { observePeer, observeWorkers } from '@holdfast/control/health/metrics';
import { BackupJobMetrics } from '@holdfast/control/jobs/backup-job-metrics';
import { BackupWatch } from '@holdfast/control/jobs/overdue-backups';
import { ScheduleMetrics } from '@holdfast/control/jobs/schedule-metrics';
import { registerTrashMetrics } from '@holdfast/control/jobs/trash-metrics';
import { observeSpace } from '@holdfast/control/space/metrics';
import type { PeerNumber } from '@holdfast/protocol';
import { RegistryState } from '@holdfast/registry';
import { OrphanMetrics, RepairMetrics } from '@holdfast/repair';
import { Workers } from '@holdfast/runtime';
import { createLog } from '@holdfast/runtime/create-log';
import { InlineMetrics } from '@holdfast/shard/inline/metrics';
import { StateGuard } from '@holdfast/shard/integrity/state-guard';
import { type Metric, Registry } from 'prom-client';

/** A metric as it is registered. */
export interface MetricFacts {
  readonly name: string;
  readonly help: string;
  readonly type: string;
  readonly labels: readonly string[];
}

/** Metrics of the peer, at /metrics of its probe port; those of the process itself are left out. */
export function peerMetricFacts(): readonly MetricFacts[] {
  const registry = new Registry();
  const none = (): number => 0;
  observeWorkers(registry, new Workers());
  observePeer(registry, {
    map: () => undefined,
    shards: () => [],
    volumes: none,
    isHeard: () => false,
  });
  new ConsensusMetrics(registry).observe({
    wal: { segmentCount: 0, isFull: false },
    proposals: () => [],
    sessions: () => [],
  });
  new ChunkMetrics(registry, {
    storedChunks: none,
    liveBytes: none,
    deadBytes: none,
    retainedBytes: none,
    damagedChunks: none,
    pendingBytes: none,
    isFailed: () => false,
  });
  new RepairMetrics(registry, () => ({ behindPartitions: 0, missingChunks: 0 }));
  new OrphanMetrics(registry);
  new InlineMetrics(registry);
  new StateGuard({
    self: 1 as PeerNumber,
    raft: { status: () => undefined, stateless: () => [] },
    map: () => undefined,
    metrics: registry,
    log: createLog('silent'),
  });
  new ScheduleMetrics(registry, () => []);
  registerTrashMetrics(registry, () => undefined);
  const nobody = { isLeader: false, applied: () => new RegistryState() };
  new BackupWatch({
    registry: nobody,
    jobs: { ofVolume: () => undefined },
    metrics: registry,
    now: none,
  });
  const never = () => Promise.withResolvers<never>().promise;
  observeSpace(registry, never);
  new HealthMetrics({
    registry: nobody,
    status: never,
    space: { withUsage: never },
    metrics: registry,
    workers: new Workers(),
  });
  new BackupJobMetrics(registry, { volumes: () => [], repositories: () => [] });
  return metricFacts(registry).filter(({ name }) => name.startsWith('holdfast_'));
}

/** What is registered there, by name. */
export function metricFacts(registry: Registry): readonly MetricFacts[] {
  // The registry keeps the metrics themselves; its types show less of them than they have.
  const metrics = registry.getMetricsAsArray() as unknown as readonly (Metric & {
    readonly name: string;
    readonly help: string;
    readonly labelNames?: readonly string[];
  })[];
  return metrics
    .map((metric) => ({
      name: metric.name,
      help: metric.help,
      type: metric.constructor.name.toLowerCase(),
      labels: metric.labelNames ?? [],
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
