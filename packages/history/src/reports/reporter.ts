/** Sends the load and the events of one process to the peers that keep the history. */
import { type ClusterMap, HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { pause, type Rounds, Workers } from '@holdfast/runtime';
import { printable } from '../events/event.ts';
import type { EventOutbox } from '../events/outbox.ts';
import { HISTORY_LIMITS } from '../limits.ts';
import { historyPeers } from './history-peers.ts';
import { type HostReport, REPORT_METHOD } from './report.ts';

/** Milliseconds that a peer has to take a report. */
export const REPORT_MS_MAX = 2_000;
/** Milliseconds in which a burst of events is gathered into one report. */
const GATHER_MS = 100;

/** Milliseconds for which a process that stops waits for a peer to take its last events. */
const LAST_TRY_MS = 300;

/** How reports get to peers. */
export interface ReportRoute {
  /** Undefined while there is none. */
  readonly map: () => ClusterMap | undefined;
  /** Settles within {@link REPORT_MS_MAX}. */
  readonly send: (peer: PeerNumber, report: HostReport, signal: AbortSignal) => Promise<unknown>;
}

/** Options of {@link Reporter}. */
export interface ReporterOptions extends ReportRoute {
  /** See {@link HostReport}. */
  readonly source: string;
  readonly outbox: EventOutbox;
  /** Those of the process. Default: it has no others. */
  readonly workers?: Workers;
  /** Of a peer, which tells of its failing workers when it is asked. Those of other parts go into their reports. */
  readonly isPeer?: boolean;
  /** Asked for each regular report. If it rejects, that report is left out. */
  readonly measure: () => Promise<Omit<HostReport, 'source' | 'workers' | 'events'>>;
}

/** Load is sent once, every five seconds. Events are sent at once, and again until each peer has them. */
export class Reporter {
  readonly #options: ReporterOptions;
  readonly #load: Rounds;
  readonly #events: Rounds;
  /** For each peer the revision of the outbox that it has. */
  readonly #delivered = new Map<PeerNumber, number>();

  constructor(options: ReporterOptions) {
    this.#options = options;
    const { workers = new Workers() } = options;
    this.#load = workers.add('load-reports', HISTORY_LIMITS.reportMs, this.#sendLoad.bind(this));
    this.#events = workers.add(
      'event-reports',
      HISTORY_LIMITS.reportMs,
      this.#sendEvents.bind(this),
    );
    options.outbox.onEvent(() => this.#events.wake());
  }

  start(): void {
    this.#load.start();
    this.#events.start();
  }

  /** Gives up the reports under way, and tries once more to send the last events. */
  async close(): Promise<void> {
    await Promise.all([this.#load.stop(), this.#events.stop()]);
    await this.#deliver(AbortSignal.timeout(LAST_TRY_MS));
  }

  async #sendLoad(signal: AbortSignal): Promise<number> {
    const { source, measure, map, send, isPeer } = this.#options;
    const startedMs = performance.now();
    const measured = await measure().catch(() => undefined);
    if (measured !== undefined) {
      const report = { source, ...measured, ...(!isPeer && this.#failingWorkers()) };
      await Promise.allSettled(historyPeers(map()).map(async (peer) => send(peer, report, signal)));
    }
    return Math.max(0, startedMs + HISTORY_LIMITS.reportMs - performance.now());
  }

  #failingWorkers(): Pick<HostReport, 'workers'> {
    const failing =
      this.#options.workers?.failing().slice(0, HISTORY_LIMITS.reportedWorkersMax) ?? [];
    if (failing.length === 0) return {};
    return { workers: failing.map((one) => ({ ...one, failure: printable(one.failure) })) };
  }

  /** Sends each peer the events that it lacks. Tells for each whether there were any. */
  #deliver(signal: AbortSignal): Promise<PromiseSettledResult<boolean>[]> {
    const { source, outbox, map, send } = this.#options;
    return Promise.allSettled(
      historyPeers(map()).map(async (peer) => {
        const { events, revision } = outbox.after(this.#delivered.get(peer) ?? 0);
        if (events.length === 0) return false;
        await send(peer, { source, events }, signal);
        this.#delivered.set(peer, revision);
        return true;
      }),
    );
  }

  async #sendEvents(signal: AbortSignal): Promise<number> {
    const sent = await this.#deliver(signal);
    if (sent.every((one) => one.status === 'fulfilled' && !one.value))
      return HISTORY_LIMITS.reportMs;
    await pause(GATHER_MS, signal);
    // There may be more than one report holds.
    return sent.some((one) => one.status === 'fulfilled' && one.value)
      ? 0
      : HISTORY_LIMITS.reportMs;
  }
}

/** What {@link routeOfClient} needs of a client's connection to the cluster. */
export interface ClientConnections {
  /** Throws while there is none. */
  readonly map: ClusterMap;
  readonly connections: {
    to(
      peer: PeerNumber,
      lane: 'meta',
    ):
      | {
          call(
            method: string,
            header: unknown,
            options: { deadlineMs: number; signal: AbortSignal },
          ): Promise<unknown>;
        }
      | undefined;
  };
}

/** The route of a mount or a volume driver: the connections that it keeps to the voters anyway. */
export function routeOfClient(cluster: ClientConnections): ReportRoute {
  return {
    map() {
      try {
        return cluster.map;
      } catch {
        return undefined;
      }
    },
    async send(peer, report, signal) {
      const connection = cluster.connections.to(peer, 'meta');
      if (connection === undefined) throw new HoldfastError('UNREACHABLE');
      return connection.call(REPORT_METHOD, report, { deadlineMs: REPORT_MS_MAX, signal });
    },
  };
}
