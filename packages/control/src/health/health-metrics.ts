/** Keeps metrics of the cluster's health and of what volumes use. Finding that out asks every peer, so no scrape does it. */

import { volumesOf } from '@holdfast/api/status/reason';
import type { VolumeRecord } from '@holdfast/protocol';
import type { Rounds, Workers } from '@holdfast/runtime';
import type { Registry } from '@holdfast/shard/system/registry';
import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { UsedVolume } from '../space/space-survey.ts';
import type { ClusterStatus } from './status.ts';

/** Milliseconds between two looks on the leader, and until another peer checks again whether it leads. */
const LOOK_MS = 15_000;
const IDLE_MS = 1_000;
/** Volumes that have metrics: a scrape must not grow without bound. */
const VOLUMES_MAX = 1_000;

/** What {@link HealthMetrics} works with. */
export interface HealthMetricsParts {
  readonly registry: Pick<Registry, 'isLeader' | 'applied'>;
  readonly status: () => Promise<Pick<ClusterStatus, 'health' | 'reasons' | 'mirrors'>>;
  readonly space: { withUsage(volumes: readonly VolumeRecord[]): Promise<UsedVolume[]> };
  readonly metrics: MetricsRegistry;
  readonly workers: Workers;
}

interface Seen extends Required<Pick<ClusterStatus, 'health' | 'reasons' | 'mirrors'>> {
  readonly volumes: readonly UsedVolume[];
}

/** Runs on every peer. Only the leader of the system shard looks, and has these metrics. */
export class HealthMetrics {
  readonly #parts: HealthMetricsParts;
  readonly #rounds: Rounds;
  #seen: Seen | undefined;

  constructor(parts: HealthMetricsParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('health-metrics', LOOK_MS, () => this.look());
    this.#gauge('health', 'Is 1 for the health that the cluster has', ['state'], (gauge, seen) => {
      for (const state of ['ok', 'warning', 'error'])
        gauge.set({ state }, Number(state === seen.health));
    });
    this.#gauge('health_reasons', 'Reasons in the status', ['code', 'severity'], (gauge, seen) => {
      for (const { code, severity } of seen.reasons) gauge.inc({ code, severity });
    });
    const labels = ['volume', 'code', 'severity'];
    this.#gauge('volume_reasons', 'Reasons that concern a volume', labels, (gauge, seen) => {
      const all = seen.reasons.flatMap((reason) =>
        volumesOf(reason).map((volume) => ({
          volume,
          code: reason.code,
          severity: reason.severity,
        })),
      );
      for (const one of all.slice(0, VOLUMES_MAX)) gauge.inc(one);
    });
    const lag = "Age of the newest state that a mirror's standby has whole";
    this.#gauge('mirror_lag_seconds', lag, ['mirror', 'role'], (gauge, { mirrors }) => {
      for (const { name: mirror, role, lagMs } of mirrors)
        if (lagMs !== undefined) gauge.set({ mirror, role }, lagMs / 1_000);
    });
    this.#perVolume('used_bytes', 'Bytes of the files of a volume', (one) => bytesOf(one).used);
    this.#perVolume('used_inodes', 'Inodes of a volume', (one) => one.usedInodes);
    this.#perVolume(
      'quota_bytes',
      'Bytes that a volume may use, if it has a limit',
      (one) => bytesOf(one).limit || undefined,
    );
    this.#perVolume(
      'quota_inodes',
      'Inodes that a volume may use, if it has a limit',
      ({ policy }) => policy.quotaInodes || undefined,
    );
  }

  start(): void {
    this.#rounds.start();
  }

  /** Ends after the look that is under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** Answers the milliseconds until the next look. Throws outages. */
  async look(): Promise<number> {
    const { registry, status, space } = this.#parts;
    if (!registry.isLeader) {
      this.#seen = undefined;
      return IDLE_MS;
    }
    try {
      const records = Array.from(registry.applied().volumes, ({ record }) => record);
      const used = await space.withUsage(records.filter(({ state }) => state === 'ready'));
      const { health, reasons, mirrors = [] } = await status();
      const volumes = used.sort(fullestFirst).slice(0, VOLUMES_MAX);
      this.#seen = { health, reasons, mirrors, volumes };
    } catch (error) {
      this.#seen = undefined;
      throw error;
    }
    return LOOK_MS;
  }

  #perVolume(name: string, help: string, of: (volume: UsedVolume) => number | undefined): void {
    this.#gauge(`volume_${name}`, help, ['volume'], (gauge, { volumes }) => {
      for (const volume of volumes) {
        const value = of(volume);
        if (value !== undefined) gauge.set({ volume: volume.name }, value);
      }
    });
  }

  #gauge(
    name: string,
    help: string,
    labelNames: readonly string[],
    fill: (gauge: Gauge, seen: Seen) => void,
  ): void {
    const { metrics, registry } = this.#parts;
    const gauge: Gauge = new Gauge({
      name: `holdfast_${name}`,
      help: `${help}; from the leader of the system shard`,
      labelNames,
      registers: [metrics],
      collect: () => {
        gauge.reset();
        if (this.#seen !== undefined && registry.isLeader) fill(gauge, this.#seen);
      },
    });
  }
}

/** Of a block volume the figures of its file system, which holds less than the volume's size. `limit` 0: none. */
function bytesOf({ usedBytes, policy, fileSystem }: UsedVolume) {
  if (fileSystem === undefined) return { used: usedBytes, limit: policy.quotaBytes };
  return { used: fileSystem.totalBytes - fileSystem.freeBytes, limit: fileSystem.totalBytes };
}

/** Those nearest to a quota first, and then the largest. */
function fullestFirst(a: UsedVolume, b: UsedVolume): number {
  const share = (used = 0, quota = 0): number => (quota === 0 ? 0 : used / quota);
  const fullness = (one: UsedVolume): number => {
    const { used, limit } = bytesOf(one);
    return Math.max(share(used, limit), share(one.usedInodes, one.policy.quotaInodes));
  };
  return fullness(b) - fullness(a) || (b.usedBytes ?? 0) - (a.usedBytes ?? 0);
}
