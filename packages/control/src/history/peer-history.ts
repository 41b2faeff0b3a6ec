/** The history on one peer: it reports its own load and events, keeps those of all hosts if it is a voter, and answers for them. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { type CatchUpPoint, catchUp, firstCatchUpPoint } from '@holdfast/history/catch-up';
import type { EventOutbox } from '@holdfast/history/events/outbox';
import { HistoryStore, type ReportingHost } from '@holdfast/history/history-store';
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import {
  type AskHistory,
  HISTORY_QUESTION,
  type HistoryAnswers,
} from '@holdfast/history/questions';
import { historyPeers } from '@holdfast/history/reports/history-peers';
import type { LoadMeter } from '@holdfast/history/reports/load-meter';
import {
  type HiddenOnHost,
  HOST_REPORT,
  type HostReport,
  type MeasuredLoad,
  REPORT_METHOD,
  type RefusedOnHost,
  type TroubleOnHost,
  type WorkerOnHost,
} from '@holdfast/history/reports/report';
import { REPORT_MS_MAX, Reporter } from '@holdfast/history/reports/reporter';
import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { type Peers, RPC, type RpcServer } from '@holdfast/rpc';
import type { Log } from '@holdfast/runtime';
import { type OnFailure, type Rounds, type Workers, withDeadline } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { PeerIdentity, WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    history: HistoryAnswers[keyof HistoryAnswers];
  }
}

/** The `source` of a peer's reports. */
const PEER_SOURCE = 'peer';
/** Milliseconds between two saves of the load, and between two comparisons with the other peers. */
const SAVE_MS = 60_000;
/** The same while no volume is used: a save writes several pages for each host. */
const IDLE_SAVE_MS = 300_000;
/** Milliseconds between two estimates of the days until full. */
const FORECAST_EVERY_MS = 600_000;
/** Milliseconds that another peer has to answer a question, and the chunk store to tell its space. */
const ANSWER_MS_MAX = 3_000;
const SPACE_MS_MAX = 1_000;

/** What {@link PeerHistory} works with. */
export interface PeerHistoryOptions {
  readonly self: PeerNumber;
  readonly identity: { readonly name: string };
  readonly config: { readonly dataDirectory: string };
  readonly map: Pick<MapCache, 'current' | 'peer'>;
  readonly peers: Peers;
  readonly outbox: EventOutbox;
  readonly meter: LoadMeter;
  readonly space: () => Promise<MeasuredLoad['disk']>;
  readonly log: Log;
  readonly workers: Workers;
}

/** None of it goes through Raft, so all of it works without a quorum. */
export class PeerHistory {
  readonly #options: PeerHistoryOptions;
  readonly #reporter: Reporter;
  readonly #saves: Rounds;
  readonly #comparisons: Rounds;
  readonly #points = new Map<PeerNumber, CatchUpPoint>();
  /** Opened at its first use, which never comes on most peers of a large cluster. */
  #opened: Promise<{ store: HistoryStore; first: CatchUpPoint }> | undefined;
  /** The same, once it is open. */
  #store: HistoryStore | undefined;
  #savedMs = performance.now();
  #forecastMs = Number.NEGATIVE_INFINITY;
  /** Why the last save has failed. */
  #failure: unknown;

  constructor(options: PeerHistoryOptions) {
    this.#options = options;
    this.#saves = options.workers.add('history-saving', SAVE_MS, (_, failed) => this.#save(failed));
    this.#comparisons = options.workers
      .add('history-comparison', HISTORY_LIMITS.reportMs, this.#compare.bind(this))
      .wakeOn(options.workers.activity('local-shards').onChange, SAVE_MS);
    const { outbox, map, meter, space } = options;
    this.#reporter = new Reporter({
      source: PEER_SOURCE,
      workers: options.workers,
      isPeer: true,
      outbox,
      map: () => map.current,
      send: (peer, report, signal) => this.#send(peer, report, signal),
      measure: async () => {
        const disk = await withDeadline('the disk', SPACE_MS_MAX, space).catch(() => undefined);
        return { load: { ...meter.take(), ...(disk && { disk }) } };
      },
    });
  }

  /** Adds the calls by which others report and ask. Peers report by gRPC, and the other parts of a host by the framed protocol. */
  serve(rpc: RpcServer, wire: WireServer): void {
    const shape = shapeOf(HOST_REPORT);
    rpc.handle(RPC.report, ['node'], shape, ({ request, peer }) =>
      this.#take({ name: this.hostOf(peer), isPeer: true }, request),
    );
    wire.handle(REPORT_METHOD, ['node', 'client', 'admin'], shape, async ({ header, peer }) => {
      // The dashboard names who did what, as a peer does. Its certificate is the peer's, which may report anything by gRPC.
      const isPeer = peer?.role === 'node' && header.source === 'dashboard';
      return { header: await this.#take({ name: this.hostOf(peer), isPeer }, header) };
    });
    rpc.handle(RPC.history, ['node'], shapeOf(HISTORY_QUESTION), async ({ request }) =>
      (await this.store()).ask(request),
    );
  }

  /** The host's name in a certificate. Throws FORBIDDEN for a peer that the map lacks, and for a client with a peer's name. */
  hostOf(caller: PeerIdentity | undefined): string {
    const { map } = this.#options;
    if (caller?.number !== undefined) {
      const name = map.peer(caller.number)?.name;
      if (name !== undefined) return name;
    } else if (caller && map.current?.peers.every(({ name }) => name !== caller.name))
      return caller.name;
    throw new HoldfastError('FORBIDDEN', 'the certificate names no host that may report');
  }

  async #take(host: ReportingHost, report: HostReport): Promise<object> {
    (await this.store()).take(host, report);
    if (report.events !== undefined) this.#saves.wake();
    return {};
  }

  #send(peer: PeerNumber, report: HostReport, signal: AbortSignal): Promise<unknown> {
    const { self, identity, peers } = this.#options;
    if (peer !== self)
      return peers.to(peer).call(RPC.report, report, { deadlineMs: REPORT_MS_MAX, signal });
    // A disk that hangs while the store is opened must not hold up the reports to others.
    return withDeadline('the history', REPORT_MS_MAX, () =>
      this.#take({ name: identity.name, isPeer: true }, report),
    );
  }

  /** What this peer keeps. */
  async store(): Promise<HistoryStore> {
    return (await this.#open()).store;
  }

  /** What volume drivers report to this peer now. It never waits for the disk. */
  hiddenVolumes(): readonly HiddenOnHost[] {
    return this.#store?.hiddenVolumes() ?? [];
  }

  /** What mounts report of their block volumes, likewise. */
  troubledImages(): readonly TroubleOnHost[] {
    return this.#store?.troubledImages() ?? [];
  }

  /** What the drivers report of their background work, likewise. */
  failingWorkers(): readonly WorkerOnHost[] {
    return this.#store?.failingWorkers() ?? [];
  }

  /** The database servers that they have refused, likewise. */
  refusedServers(): readonly RefusedOnHost[] {
    return this.#store?.refusedServers() ?? [];
  }

  #open(): Promise<{ store: HistoryStore; first: CatchUpPoint }> {
    const { config, log } = this.#options;
    const directory = join(config.dataDirectory, DATA_NAMES.history);
    this.#opened ??= HistoryStore.open({ directory, now: Date.now, log }).then((store) => {
      this.#store = store;
      return { store, first: firstCatchUpPoint(store) };
    });
    return this.#opened;
  }

  /** Whether this peer keeps the history, and all that do so with a lower number are silent. */
  async isFirstLiving(): Promise<boolean> {
    const { self, map } = this.#options;
    const all = historyPeers(map.current);
    if (!all.includes(self)) return false;
    const store = await this.store();
    return !all.some(
      (peer) => peer < self && store.isReporting(map.peer(peer)?.name ?? '', PEER_SOURCE),
    );
  }

  /** Answers from this peer's store, or asks the peers that have one in turn. Throws UNREACHABLE when none of them answers. */
  readonly ask: AskHistory = async (question) => {
    const { self, map } = this.#options;
    const all = historyPeers(map.current);
    if (all.length === 0 || all.includes(self)) return (await this.store()).ask(question);
    const isUp = (peer: PeerNumber): number => Number(map.peer(peer)?.state === 'up');
    let cause: unknown;
    for (const peer of all.sort((a, b) => isUp(b) - isUp(a))) {
      try {
        return await this.#askerOf(peer)(question);
      } catch (error) {
        cause = error;
      }
    }
    const names = all.map((peer) => map.peer(peer)?.name).join(', ');
    const message = `none of the peers that keep the history answers; start one of ${names}`;
    throw new HoldfastError('UNREACHABLE', message, { cause });
  };

  #askerOf(peer: PeerNumber, signal?: AbortSignal): AskHistory {
    const how = { deadlineMs: ANSWER_MS_MAX, ...(signal && { signal }) };
    return (question) => this.#options.peers.to(peer).call(RPC.history, question, how) as never; // the row of that question
  }

  start(): void {
    this.#reporter.start();
    this.#saves.start();
    this.#comparisons.start();
  }

  /** Resolves when all is saved, or cannot be. */
  async close(): Promise<void> {
    await Promise.all([this.#reporter.close(), this.#saves.stop(), this.#comparisons.stop()]);
    await this.#withStore((store) => store.save());
  }

  async #save(failed: OnFailure): Promise<number> {
    const nowMs = performance.now();
    await this.#withStore(async (store) => {
      const isIdle = this.#failure === undefined && !store.rings.hasUnsavedTraffic;
      if (nowMs - this.#savedMs < (isIdle ? IDLE_SAVE_MS : SAVE_MS)) {
        // On a full disk each try would write the whole file.
        if (this.#failure === undefined) await store.saveEvents();
      } else {
        this.#savedMs = nowMs;
        await store.save();
        this.#failure = undefined;
      }
      if (nowMs - this.#forecastMs < FORECAST_EVERY_MS) return;
      this.#forecastMs = nowMs;
      await store.forecast();
    });
    if (this.#failure !== undefined) failed(this.#failure);
    return SAVE_MS - ((performance.now() - this.#savedMs) % SAVE_MS) + 1;
  }

  async #withStore(work: (store: HistoryStore) => Promise<void>): Promise<void> {
    try {
      if (this.#opened !== undefined) await work(await this.store());
    } catch (error) {
      if (this.#failure === undefined)
        this.#options.log.warn({ event: 'history.unwritten', error });
      this.#failure = error;
    }
  }

  async #compare(signal: AbortSignal, failed: OnFailure): Promise<number> {
    const { self, map } = this.#options;
    const all = historyPeers(map.current);
    const others = all.includes(self) ? all.filter((peer) => peer !== self) : [];
    let hasMissed = false;
    for (const peer of others) {
      const { store, first } = await this.#open();
      const from = this.#points.get(peer) ?? first;
      await catchUp(store, this.#askerOf(peer, signal), from, Date.now()).then(
        (point) => this.#points.set(peer, point),
        (error: unknown) => {
          hasMissed = true;
          failed(error);
        },
      );
    }
    // Until the first comparison, this peer's answers lack all that happened while it was away.
    if (!others.some((peer) => this.#points.has(peer))) return HISTORY_LIMITS.reportMs;
    return hasMissed ? SAVE_MS : IDLE_SAVE_MS;
  }
}
