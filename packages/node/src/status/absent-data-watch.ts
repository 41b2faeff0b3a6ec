/** Knows for the status whether data is absent: a search takes too long to make it when asked. */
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
  /** See ChunkStore.badCopies. */
  readonly badCopies: () => number;
  readonly findAbsent: FindAbsentData;
  readonly log: Pick<Log, 'debug'>;
}

/** The rest after a search is so many times as long as it took: shards have clients. */
const REST_FACTOR = 4;

/** Milliseconds after which the leader searches without a cause. */
const ROUTINE_MS = 24 * 3_600_000;

/**
 * The leader of the system shard searches while a peer is out, and once a day. Any peer does when copies of its own went
 * bad. A peer that is merely down causes no search, or each restart would.
 */
export class AbsentDataWatch {
  readonly #parts: AbsentDataWatchParts;
  readonly #rounds = new Rounds((signal) => this.#round(signal));
  #found: { readonly away: string; readonly absent: readonly AbsentData[] } | undefined;
  /** The last search that found all data. */
  #whole = { atMs: performance.now(), badCopies: 0 };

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

  /** Searches, if there is a reason to. Throws as FindAbsentData. */
  async look(signal: AbortSignal): Promise<void> {
    const away = this.#away();
    const badCopies = this.#parts.badCopies();
    if (this.#found?.away !== away) this.#found = undefined;
    this.#whole.badCopies = Math.min(this.#whole.badCopies, badCopies);
    if (badCopies === this.#whole.badCopies && !this.#isDue(away)) return;
    const absent = await this.#parts.findAbsent(signal);
    this.#found = { away, absent };
    if (absent.length === 0) this.#whole = { atMs: performance.now(), badCopies };
  }

  #isDue(away: string): boolean {
    const { map, registry } = this.#parts;
    if (this.status().length > 0) return true;
    if (!registry.isLeader) return false;
    if (away === '') return performance.now() - this.#whole.atMs > ROUTINE_MS;
    // Once is enough if all was there without these peers: they get nothing new.
    return !this.#found && map.current?.peers.some(({ state }) => state === 'out') === true;
  }

  /** Ends after the question that is under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** The numbers of the peers that are away. */
  #away(): string {
    return (this.#parts.map.current?.peers ?? [])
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
