/** Knows for the status whether data is absent while peers are out: a search takes too long to make it when asked. */
import type { PeerRecord } from '@holdfast/protocol';
import { Rounds } from '@holdfast/waiting';
import type { Log } from '../process/log.ts';
import type { AbsentData, FindAbsentData } from '../repair/absent-data.ts';

/** What {@link AbsentDataWatch} works with. */
export interface AbsentDataWatchParts {
  readonly map: {
    readonly current:
      | { readonly peers: readonly Pick<PeerRecord, 'number' | 'state'>[] }
      | undefined;
  };
  readonly registry: { readonly isLeader: boolean };
  readonly config: { readonly repairIntervalMs: number };
  readonly findAbsent: FindAbsentData;
  readonly log: Pick<Log, 'debug'>;
}

/** The rest after a search is so many times as long as it took: shards have clients. */
const REST_FACTOR = 4;

/** Only the leader of the system shard searches. A peer that is merely down causes no search, or each restart would. */
export class AbsentDataWatch {
  readonly #parts: AbsentDataWatchParts;
  readonly #rounds = new Rounds((signal) => this.#round(signal));
  #found: { readonly away: string; readonly absent: readonly AbsentData[] } | undefined;

  constructor(parts: AbsentDataWatchParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#rounds.start();
  }

  /** What the last search found, while the same peers are away. */
  status(): readonly AbsentData[] {
    return this.#found?.away === this.#away() ? this.#found.absent : [];
  }

  /** Searches, unless all was there without these peers: they get nothing new. Throws as FindAbsentData. */
  async look(signal: AbortSignal): Promise<void> {
    const away = this.#away();
    if (this.#found?.away !== away) this.#found = undefined;
    if (away === '' || this.#found?.absent.length === 0) return;
    this.#found = { away, absent: await this.#parts.findAbsent(signal) };
  }

  /** Ends after the question that is under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** The numbers of the peers that are away; empty when there is no reason to search here. */
  #away(): string {
    const { map, registry } = this.#parts;
    const peers = map.current?.peers ?? [];
    if (!registry.isLeader || !peers.some(({ state }) => state === 'out')) return '';
    return peers
      .flatMap(({ number, state }) => (state === 'out' || state === 'down' ? number : []))
      .join();
  }

  async #round(signal: AbortSignal): Promise<number> {
    const { config, log } = this.#parts;
    const beganMs = performance.now();
    await this.look(signal).catch((error: unknown) =>
      log.debug({ event: 'data.unchecked', error }),
    );
    return Math.max(config.repairIntervalMs, (performance.now() - beganMs) * REST_FACTOR);
  }
}
