/** Passes what the mount's server sees on to the metrics, the load reports and the log. */
import type { ClusterClient } from '@holdfast/client';
import type { Log } from '@holdfast/runtime';
import type { MountObserver } from '../server/dispatcher.ts';
import { DatabaseServers, type RunningServers, type ServerFile } from './database-servers.ts';
import { log } from './log.ts';
import type { MountMetrics } from './metrics.ts';
import type { MountReports } from './reports.ts';

/** Milliseconds in which failed requests are logged once, with their number. */
const FAILURES_EVERY_MS = 10_000;

interface ObserverParts {
  readonly metrics: MountMetrics;
  readonly reports: MountReports;
  readonly client: ClusterClient;
  readonly runningServers: RunningServers;
  readonly onStale: () => void;
}

/** Metrics count every failed request. The log gets only the first failure of each interval, with a count. */
export class LoggingObserver implements MountObserver {
  readonly #metrics: MountMetrics;
  readonly #meter: MountReports['meter'];
  readonly #log: Log;
  readonly #databases: DatabaseServers;
  readonly #runningServers: RunningServers;
  readonly onStale: () => void;
  #failures = 0;
  #quietUntilMs = 0;

  constructor({ metrics, reports, client, runningServers, onStale }: ObserverParts) {
    this.#runningServers = runningServers;
    this.#databases = new DatabaseServers(client, (fields) => log.warn(fields));
    this.#metrics = metrics;
    this.#meter = reports.meter;
    this.#log = reports.log;
    this.onStale = onStale;
  }

  onServerFile(file: ServerFile): void {
    // A backup or an upload may have the same names, and must not take the volume from programs on other hosts.
    if (this.#runningServers.add(file)) this.#databases.noticed(file);
  }

  onRequest(op: string, seconds: number, errno: number, bytes: number, volume: number): void {
    this.#metrics.onRequest(op, seconds, errno, bytes);
    // A wait for a lock is the programs' own doing, and would hide all other latency.
    if (op !== 'setlkw') this.#meter.request(volume, seconds, bytes, op === 'write');
  }

  onProblem(event: string, fields: Readonly<Record<string, unknown>>): void {
    this.#metrics.onProblem(event, fields);
    if (event !== 'request.failed' && event !== 'request.postponed') {
      this.#log.warn({ event, ...fields });
      return;
    }
    if (event === 'request.failed') this.#meter.failure();
    this.#failures += 1;
    if (performance.now() < this.#quietUntilMs) return;
    this.#log.warn({ event, ...fields, failures: this.#failures });
    this.#failures = 0;
    this.#quietUntilMs = performance.now() + FAILURES_EVERY_MS;
  }
}
