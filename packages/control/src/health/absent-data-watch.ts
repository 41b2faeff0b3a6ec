/** Knows for the status whether data is absent: a search takes too long to make it when asked. */
import type { PeerRecord } from '@holdfast/protocol';
import type { AbsentData, FindAbsentData } from '@holdfast/repair';
import type { OnFailure, Rounds, Workers } from '@holdfast/runtime';

/** What {@link AbsentDataWatch} works with. */
export interface AbsentDataWatchParts {
  readonly map: {
    readonly current:
      | { readonly peers: readonly Pick<PeerRecord, 'number' | 'state'>[] }
      | undefined;
    onChange(listener: () => void): unknown;
  };
  readonly registry: { readonly isLeader: boolean };
  readonly config: { readonly repairIntervalMs: number };
  /** How many of this peer's copies are known to be damaged. */
  readonly badCopies: () => number;
  readonly findAbsent: FindAbsentData;
  readonly workers: Workers;
}

/** The rest after a search is so many times as long as it took: shards have clients. */
const REST_FACTOR = 4;

/** Milliseconds after which the leader searches without a cause. */
const ROUTINE_MS = 24 * 3_600_000;

/**
 * The leader of the system shard searches when a peer has gone, and once a day. Any peer does when copies of its own went
 * bad, and after its start: its disk may have lost files meanwhile.
 */
export class AbsentDataWatch {
  readonly #parts: AbsentDataWatchParts;
  readonly #rounds: Rounds;
  #found: { readonly running: string; readonly absent: readonly AbsentData[] } | undefined;
  /** What was absent though all peers ran: no peer that stops or starts changes that. */
  #lost: readonly AbsentData[] = [];
  /** When the last search ended, if it found all data. */
  #wholeAtMs: number | undefined;
  /** So many bad copies were known then. */
  #badCopies = 0;

  constructor(parts: AbsentDataWatchParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add(
      'absent-data',
      parts.config.repairIntervalMs,
      this.#round.bind(this),
    );
  }

  start(): void {
    let running = this.#running();
    this.#parts.map.onChange(() => {
      if (running === this.#running()) return;
      running = this.#running();
      // Also a peer that was back only for a moment may have the only copy of something new.
      this.#found = undefined;
      this.#rounds.wake();
    });
    this.#rounds.start();
  }

  /** What the last search found, while the same peers run. Otherwise what is known to be lost. */
  status(): readonly AbsentData[] {
    return this.#found?.running === this.#running() ? this.#found.absent : this.#lost;
  }

  /** Whether a search has ended with the peers that run now. */
  get isChecked(): boolean {
    return this.#found?.running === this.#running();
  }

  /** Searches, if there is a reason to. Throws as FindAbsentData. */
  async look(signal: AbortSignal): Promise<void> {
    const running = this.#running();
    const badCopies = this.#parts.badCopies();
    if (this.#found?.running !== running) this.#found = undefined;
    this.#badCopies = Math.min(this.#badCopies, badCopies);
    if (badCopies === this.#badCopies && !this.#isDue()) return;
    const doAllRun = this.#parts.map.current?.peers.every(isRunning) === true;
    const absent = await this.#parts.findAbsent(signal);
    this.#found = { running, absent };
    if (absent.length === 0 || (doAllRun && running === this.#running())) this.#lost = absent;
    this.#wholeAtMs = absent.length === 0 ? performance.now() : undefined;
    if (absent.length === 0) this.#badCopies = badCopies;
  }

  #isDue(): boolean {
    const { map, registry } = this.#parts;
    const peers = map.current?.peers ?? [];
    if (this.status().length > 0) return true;
    // Once is enough if all was there without these peers: they get nothing new.
    if (!peers.every(isRunning)) return registry.isLeader && !this.#found;
    if (this.#wholeAtMs === undefined) return true;
    return registry.isLeader && performance.now() - this.#wholeAtMs > ROUTINE_MS;
  }

  /** Ends after the question that is under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** The numbers of the peers that run. */
  #running(): string {
    const peers = this.#parts.map.current?.peers ?? [];
    return peers.flatMap((peer) => (isRunning(peer) ? peer.number : [])).join();
  }

  async #round(signal: AbortSignal, failed: OnFailure): Promise<number> {
    const { config } = this.#parts;
    const beganMs = performance.now();
    await this.look(signal).catch(failed);
    return Math.max(config.repairIntervalMs, (performance.now() - beganMs) * REST_FACTOR);
  }
}

function isRunning({ state }: Pick<PeerRecord, 'state'>): boolean {
  return state === 'up' || state === 'draining';
}
