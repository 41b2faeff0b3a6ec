/** The last report of each part of each host: the load and the containers of the present. */
import { HoldfastError } from '@holdfast/protocol';
import { HISTORY_LIMITS } from '../limits.ts';
import type { PresentLoad } from '../questions.ts';
import type {
  HiddenOnHost,
  HostReport,
  RefusedOnHost,
  SpaceOnHost,
  TroubleOnHost,
  WorkerOnHost,
} from '../reports/report.ts';
import {
  type Amounts,
  added,
  hostAmounts,
  hostLoad,
  ofAllHosts,
  volumeAmounts,
  volumeLoad,
} from './amounts.ts';

/** Milliseconds for which a silent host is still listed. */
const LISTED_MS = 86_400_000;

type Source = Omit<HostReport, 'source' | 'events'> & {
  readonly atMs: number;
};

interface Host {
  atMs: number;
  readonly sources: Map<string, Source>;
  /** The reports that were taken since a time. */
  taken: { readonly sinceMs: number; count: number };
}

/** Kept in memory only. All times are milliseconds since 1970. */
export class LastReports {
  readonly #hosts = new Map<string, Host>();

  /** Notes a report. Throws OVERLOADED when the host reports too often or for too many parts, or there are too many hosts. */
  take(name: string, { source, events: _, ...present }: HostReport, nowMs: number): void {
    const host = this.#hosts.get(name) ?? this.#newHost(name, nowMs);
    if (Math.abs(nowMs - host.taken.sinceMs) >= HISTORY_LIMITS.reportMs)
      host.taken = { sinceMs: nowMs, count: 0 };
    if (++host.taken.count > HISTORY_LIMITS.reportsMax)
      throw new HoldfastError('OVERLOADED', `host '${name}' reports too often`);
    host.atMs = nowMs;
    const { load, containers, workers, refused } = present;
    if ((load ?? containers ?? workers ?? refused) === undefined) return;
    for (const [known, last] of host.sources) if (!isFresh(last, nowMs)) host.sources.delete(known);
    if (!host.sources.has(source) && host.sources.size >= HISTORY_LIMITS.sourcesMax)
      throw new HoldfastError('OVERLOADED', `too many parts of host '${name}' report`);
    host.sources.set(source, { ...present, atMs: nowMs });
  }

  #newHost(name: string, nowMs: number): Host {
    if (this.#hosts.size >= HISTORY_LIMITS.hostsMax)
      throw new HoldfastError('OVERLOADED', 'too many hosts report');
    const host = { atMs: nowMs, sources: new Map(), taken: { sinceMs: nowMs, count: 0 } };
    this.#hosts.set(name, host);
    return host;
  }

  /** Forgets the hosts that have been silent for a day. */
  expire(nowMs: number): void {
    for (const [name, { atMs }] of this.#hosts)
      if (nowMs - atMs > LISTED_MS) this.#hosts.delete(name);
  }

  /** Whether a part of a host is not silent. */
  isReporting(host: string, source: string, nowMs: number): boolean {
    const last = this.#hosts.get(host)?.sources.get(source);
    return last !== undefined && isFresh(last, nowMs);
  }

  /** What the parts that are not silent have reported as hidden. */
  hiddenVolumes(nowMs: number): HiddenOnHost[] {
    return this.#ofAllParts(nowMs, ({ hidden }) => hidden);
  }

  /** What the mounts that are not silent have reported of their block volumes. */
  troubledImages(nowMs: number): TroubleOnHost[] {
    return this.#ofAllParts(nowMs, ({ images }) => images);
  }

  /** How full their block volumes are. */
  imageSpaces(nowMs: number): SpaceOnHost[] {
    return this.#ofAllParts(nowMs, ({ spaces }) => spaces);
  }

  /** The database servers that drivers have refused, unless these are silent. */
  refusedServers(nowMs: number): RefusedOnHost[] {
    return this.#ofAllParts(nowMs, ({ refused, containers = [] }) =>
      refused?.map((one) => {
        const users = containers.filter(({ volume }) => volume === one.volume);
        const [service, ...others] = new Set(users.flatMap((user) => user.service ?? []));
        return service === undefined || others.length > 0 ? one : { ...one, service };
      }),
    );
  }

  /** What the drivers that are not silent have reported of their background work. */
  failingWorkers(nowMs: number): WorkerOnHost[] {
    return this.#ofAllParts(nowMs, ({ workers }) => workers);
  }

  #ofAllParts<T extends object>(
    nowMs: number,
    listOf: (source: Source) => readonly T[] | undefined,
  ): (T & { host: string })[] {
    return [...this.#hosts].flatMap(([host, { sources }]) =>
      [...sources.values()]
        .filter((source) => isFresh(source, nowMs))
        .flatMap((source) => (listOf(source) ?? []).map((one) => ({ ...one, host }))),
    );
  }

  /** @param forecasts Days until full, by host. */
  present(forecasts: ReadonlyMap<string, number>, nowMs: number): PresentLoad {
    const hosts = [...this.#hosts].sort(byName).map(([name, { atMs, sources }]) => {
      const fresh = [...sources.values()].filter((source) => isFresh(source, nowMs));
      const row = fresh.reduce<Amounts | undefined>(
        (sum, { load }) => (load ? added(sum, hostAmounts(load), 1_000 / load.ms) : sum),
        undefined,
      );
      return { name, atMs, fresh, row, days: row && forecasts.get(name) };
    });
    const rows = hosts.map(({ row }) => row).filter((row) => row !== undefined);
    const days = hosts.map((host) => host.days).filter((one) => one !== undefined);
    return {
      at: new Date(nowMs).toISOString(),
      cluster: hostLoad(ofAllHosts(rows) ?? [], 1),
      ...(days.length > 0 && { daysUntilFull: Math.min(...days) }),
      hosts: hosts.map((host) => ({
        name: host.name,
        reportedAt: new Date(host.atMs).toISOString(),
        ...(host.row && { load: hostLoad(host.row, 1) }),
        ...(host.days !== undefined && { daysUntilFull: host.days }),
      })),
      volumes: volumesOf(hosts),
    };
  }
}

function isFresh({ atMs }: Source, nowMs: number): boolean {
  return Math.abs(nowMs - atMs) < HISTORY_LIMITS.silentMs;
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}

type Containers = PresentLoad['volumes'][number]['containers'];

function volumesOf(
  hosts: readonly { readonly name: string; readonly fresh: readonly Source[] }[],
): PresentLoad['volumes'] {
  const volumes = new Map<string, { row?: Amounts; containers: Containers }>();
  const volumeNamed = (name: string) => {
    return volumes.getOrInsertComputed(name, () => ({ containers: [] }));
  };
  for (const { name: host, fresh } of hosts)
    for (const { load, containers = [] } of fresh) {
      for (const { volume, ...container } of containers)
        volumeNamed(volume).containers.push({ ...container, host });
      if (load === undefined) continue;
      for (const traffic of load.volumes) {
        const volume = volumeNamed(traffic.name);
        volume.row = added(volume.row, volumeAmounts(traffic, 0), 1_000 / load.ms);
      }
    }
  return [...volumes].sort(byName).map(([name, { row = [], containers }]) => ({
    name,
    load: volumeLoad(row, 1),
    containers,
    services: [...new Set(containers.flatMap(({ service }) => service ?? []))].sort(),
  }));
}
