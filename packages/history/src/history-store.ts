/** All the history that one peer keeps. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { type Log, Semaphore } from '@holdfast/runtime';
import type { ClusterEvent, ReportedEvent } from './events/event.ts';
import { EventStore } from './events/event-store.ts';
import { isClientEvent } from './events/log-events.ts';
import { hostAmounts, volumeAmounts } from './load/amounts.ts';
import { daysUntilFull, FORECAST_MS } from './load/forecast.ts';
import { LastReports } from './load/last-reports.ts';
import type { RingSubject } from './load/ring-file.ts';
import { Rings } from './load/rings.ts';
import { loadHistory } from './load/series.ts';
import { slotsOf, TIERS } from './load/tiers.ts';
import type { AskHistory, HistoryAnswers, HistoryQuestion } from './questions.ts';
import type {
  HiddenOnHost,
  HostReport,
  RefusedOnHost,
  TroubleOnHost,
  WorkerOnHost,
} from './reports/report.ts';

/** Who reports, by its certificate. */
export interface ReportingHost {
  readonly name: string;
  /** Whether the report comes from its peer. Other parts may only tell of their own host, in a few kinds of events. */
  readonly isPeer: boolean;
}

/** Options of {@link HistoryStore}. */
export interface HistoryStoreOptions {
  /** It is made if it is missing; its parent must exist. */
  readonly directory: string;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly log: Log;
}

/** Takes reports and answers questions. A disk that fails costs history, and nothing else. */
export class HistoryStore {
  readonly rings: Rings;
  readonly events: EventStore;
  readonly #options: HistoryStoreOptions;
  readonly #last = new LastReports();
  readonly #saving = new Semaphore(1);
  #hasDirectory = false;
  #forecasts = new Map<string, number>();

  private constructor(options: HistoryStoreOptions) {
    this.#options = options;
    this.rings = new Rings(options);
    this.events = new EventStore({ ...options, path: join(options.directory, 'events') });
  }

  /** Reads what the directory has. Never throws: what cannot be read is logged, and begins anew. */
  static async open(options: HistoryStoreOptions): Promise<HistoryStore> {
    const store = new HistoryStore(options);
    await store.events.load();
    await store
      .#inDirectory(() => store.rings.load())
      .catch((error: unknown) => options.log.warn({ event: 'history.unreadable', error }));
    return store;
  }

  /**
   * Takes a report whose shape was checked. Its load is dated by our clock, not the host's. Throws OVERLOADED (see
   * {@link LastReports.take}), and FORBIDDEN for an event that is not the reporter's to tell.
   */
  take(host: ReportingHost, report: HostReport): void {
    const { load, events = [] } = report;
    const foreign = events.find(({ kind }) => !host.isPeer && !isClientEvent(kind));
    if (foreign !== undefined)
      throw new HoldfastError('FORBIDDEN', `only a peer may report the event ${foreign.kind}`);
    const nowMs = this.#options.now();
    this.#last.take(host.name, report, nowMs);
    for (const event of events) this.events.add(attributed(event, host, nowMs));
    if (load === undefined) return;
    this.rings.add(`host/${host.name}`, hostAmounts(load), load.ms);
    for (const traffic of load.volumes)
      this.rings.add(`volume/${traffic.name}`, volumeAmounts(traffic, load.ms / 1_000), load.ms);
  }

  /** See {@link LastReports.isReporting}. */
  isReporting(host: string, source: string): boolean {
    return this.#last.isReporting(host, source, this.#options.now());
  }

  /** See {@link LastReports.hiddenVolumes}. */
  hiddenVolumes(): HiddenOnHost[] {
    return this.#last.hiddenVolumes(this.#options.now());
  }

  /** See {@link LastReports.failingWorkers}. */
  failingWorkers(): WorkerOnHost[] {
    return this.#last.failingWorkers(this.#options.now());
  }

  /** See {@link LastReports.troubledImages}. */
  troubledImages(): TroubleOnHost[] {
    return this.#last.troubledImages(this.#options.now());
  }

  /** See {@link LastReports.refusedServers}. */
  refusedServers(): RefusedOnHost[] {
    return this.#last.refusedServers(this.#options.now());
  }

  /** Answers a question. Only 'history' and 'slots' read the disk, and throw DISK_FAILED when they cannot. */
  readonly ask: AskHistory = (question) =>
    this.#answer(question).catch((cause: NodeJS.ErrnoException) => {
      if (cause.syscall === undefined) throw cause;
      const message = `the history in ${this.#options.directory} cannot be read (${cause.code}); ask another peer with --host`;
      throw new HoldfastError('DISK_FAILED', message, { cause });
    }) as never;

  async #answer(question: HistoryQuestion): Promise<HistoryAnswers[HistoryQuestion['ask']]> {
    const nowMs = this.#options.now();
    switch (question.ask) {
      case 'load':
        return this.#last.present(this.#forecasts, nowMs);
      case 'spaces':
        return this.#last.imageSpaces(nowMs);
      case 'history':
        return loadHistory(this.rings, question, nowMs);
      case 'events':
        return this.events.find(question);
      case 'subjects':
        return this.rings.subjects(question.kind, question.sinceMs);
      case 'slots':
        return Promise.all(
          TIERS.map(async (tier) => {
            const range = slotsOf(tier, question.sinceMs, nowMs, nowMs);
            return [...(await this.rings.read(question.subject as RingSubject, tier, range))];
          }),
        );
    }
  }

  /** Writes the new events. Throws what the file system does. */
  async saveEvents(): Promise<void> {
    if (this.events.isDirty) await this.#inDirectory(() => this.events.save());
  }

  /** Drops what is too old, and writes all that is new. Throws what the file system does. */
  async save(): Promise<void> {
    this.#last.expire(this.#options.now());
    this.events.expire();
    await this.saveEvents();
    await this.#inDirectory(() => this.rings.save());
  }

  #inDirectory(work: () => Promise<void>): Promise<void> {
    return this.#saving.run(async () => {
      // Only once. When the disk is lost, the data directory must stay empty for the host to join again.
      if (!this.#hasDirectory)
        await mkdir(this.#options.directory, 0o700).catch((error: NodeJS.ErrnoException) => {
          if (error.code !== 'EEXIST') throw error;
        });
      this.#hasDirectory = true;
      await work();
    });
  }

  /** Estimates the days until each host is full, for the answers from now on. Throws what the file system does. */
  async forecast(): Promise<void> {
    const nowMs = this.#options.now();
    const [, , hours] = TIERS;
    const range = slotsOf(hours, nowMs - FORECAST_MS, nowMs, nowMs);
    const forecasts = new Map<string, number>();
    for (const subject of this.rings.subjects('host', nowMs - FORECAST_MS)) {
      const days = daysUntilFull(await this.rings.read(subject, hours, range));
      if (days !== undefined) forecasts.set(subject.slice('host/'.length), days);
    }
    this.#forecasts = forecasts;
  }
}

/** The id gets the host's name, so that no host can change another's events. A time to come would stay the newest. */
function attributed(event: ReportedEvent, host: ReportingHost, nowMs: number): ClusterEvent {
  const { by: _by, topic: _topic, fix: _fix, ...plain } = event;
  return {
    ...(host.isPeer ? event : { ...plain, host: host.name }),
    id: `${host.name}/${event.id.slice(0, 64)}`,
    at: new Date(Math.min(Date.parse(event.at), nowMs)).toISOString(),
    reportedBy: host.name,
  };
}
