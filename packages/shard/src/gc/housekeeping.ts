/** Garbage collection of removed files and volumes, while this peer leads the shard. */

import {
  type FreedChunk,
  type FreedPlace,
  freedChunks,
  planReclaim,
  ReclaimPlaces,
  reclaimSteps,
  type StateSource,
} from '@holdfast/metadata';
import type {
  ChunkId,
  ChunkLoan,
  CommandResult,
  HoldfastError,
  Operation,
} from '@holdfast/protocol';
import type { Rounds, Workers } from '@holdfast/runtime';
import { refusalOf } from '../refusals.ts';
import { scaled } from '../time-scale.ts';

/** Options of {@link Housekeeping}. */
export interface HousekeepingOptions {
  readonly state: StateSource;
  readonly workers: Workers;
  /** Proposes an internal operation. Rejects if this peer is no longer the leader. */
  readonly propose: (operation: Operation) => Promise<CommandResult>;
  /**
   * The shard refused to delete garbage, so no space is freed. Called once until it works again.
   */
  readonly onRefusal: (error: HoldfastError) => void;
  /** The places of those chunks that other replicas have freed too. Rejects if too few reply. */
  readonly confirm: (freed: readonly FreedPlace[]) => Promise<ReadonlySet<number>>;
  /** Deletes chunks on all their replicas, and returns those that are gone from every one. */
  readonly deleteChunks: (chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
  /** Gives borrowed chunks back to their shard. Rejects if that does not answer. */
  readonly returnChunks: (loan: ChunkLoan, chunks: readonly ChunkId[]) => Promise<unknown>;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
  /**
   * Milliseconds for which a freed chunk is kept, because it may still be read. Default: 60,000.
   */
  readonly graceMs?: number;
  /**
   * Milliseconds between rounds when there was work, and when there was none. Default: 50, 2000.
   */
  readonly busyMs?: number;
  readonly idleMs?: number;
}

/**
 * Keys in one 'reclaim', and chunks in one collection. Both are small, so as not to delay clients.
 */
const KEYS_MAX = 64;
const CHUNKS_MAX = 128;

/** While more is left to reclaim, the pause is this many times as long as the round before it, and `busyMs` at most. */
const PAUSE_FACTOR = 2;

/** Runs a shard's garbage collection on its leader, in the background. */
export class Housekeeping {
  readonly #options: HousekeepingOptions;
  readonly #pauses: { readonly busyMs: number; readonly idleMs: number };
  readonly #graceNs: bigint;
  readonly #places = new ReclaimPlaces();
  readonly #reclaiming: Rounds;
  /**
   * Separate loops: deleting chunks waits for silent peers, and must not delay reclaiming, for
   * which programs may be waiting.
   */
  readonly #rounds: readonly Rounds[];
  /** Freed chunks after this place have not been tried yet. */
  #triedUpTo = 0;
  /** The place up to which the earlier chunks have been retried. */
  #retriedUpTo = 0;
  #wasRefused = false;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
    this.#pauses = { busyMs: options.busyMs ?? 50, idleMs: options.idleMs ?? 2000 };
    this.#graceNs = BigInt(options.graceMs ?? scaled(60_000)) * 1_000_000n;
    const [{ workers }, { idleMs }] = [options, this.#pauses];
    this.#reclaiming = workers.add('reclaim', idleMs, () => this.#reclaim(), 'local-shards');
    this.#rounds = [
      this.#reclaiming,
      workers.add('chunk-deletion', idleMs, () => this.#collectNew(), 'local-shards'),
      workers.add('chunk-deletion', idleMs, () => this.#collectAgain(), 'local-shards'),
    ];
  }

  /** Starts or resumes collecting. Called when this peer becomes the leader. */
  start(): void {
    for (const rounds of this.#rounds) rounds.start();
  }

  /** Reclaims at once, because a program may be waiting for free space. */
  wake(): void {
    this.#reclaiming.wake();
  }

  /** Stops after the current round. */
  async stop(): Promise<void> {
    await Promise.all(this.#rounds.map((rounds) => rounds.stop()));
  }

  async #reclaim(): Promise<number> {
    const startMs = performance.now();
    const reclaim = await planReclaim(this.#options.state, KEYS_MAX, this.#places);
    if (reclaim === undefined) return this.#pauses.idleMs;
    for (const keys of reclaimSteps(this.#options.state, reclaim.keys)) {
      const result = await this.#options.propose({ ...reclaim, keys });
      if (!result.ok && !this.#wasRefused) this.#options.onRefusal(refusalOf(result));
      this.#wasRefused = !result.ok;
      if (!result.ok) return this.#pauses.idleMs;
    }
    if (reclaim.keys.length < KEYS_MAX) return this.#pauses.busyMs;
    return Math.min(this.#pauses.busyMs, PAUSE_FACTOR * (performance.now() - startMs));
  }

  /**
   * Only moves forward. While a peer is away its chunks stay on the list, and new ones must not
   * queue behind them.
   */
  async #collectNew(): Promise<number> {
    const freed = await freedChunks(this.#options.state, this.#triedUpTo, CHUNKS_MAX);
    // Skip chunks that were freed by a host whose clock is far ahead.
    const farAheadNs = this.#options.nowNs() + this.#graceNs;
    const last = freed.findLast((one) => this.#isDue(one) || one.timeNs > farAheadNs);
    if (last === undefined) return this.#pauses.idleMs;
    await this.#collect(freed);
    this.#triedUpTo = last.place;
    return this.#pauses.busyMs;
  }

  /** Cycles through the chunks that could not be deleted, slowly while there is no progress. */
  async #collectAgain(): Promise<number> {
    const triedUpTo = this.#triedUpTo;
    const freed = await freedChunks(this.#options.state, this.#retriedUpTo, CHUNKS_MAX);
    const left = freed.filter(({ place }) => place <= triedUpTo);
    this.#retriedUpTo = left.length < CHUNKS_MAX ? 0 : left.at(-1)!.place;
    return (await this.#collect(left)) ? this.#pauses.busyMs : this.#pauses.idleMs;
  }

  /** A borrowed chunk gets its grace period in the shard that deletes it. */
  #isDue({ timeNs, loan }: FreedChunk): boolean {
    return loan !== undefined || timeNs <= this.#options.nowNs() - this.#graceNs;
  }

  /** Deletes the chunks whose grace period is over. True if any are now gone from all peers. */
  async #collect(freed: readonly FreedChunk[]): Promise<boolean> {
    const { confirm, deleteChunks, propose } = this.#options;
    const due = freed.filter((one) => this.#isDue(one));
    if (due.length === 0) return false;
    const confirmed = await confirm(due);
    const agreed = due.filter(({ place }) => confirmed.has(place));
    const own = agreed.filter(({ loan }) => loan === undefined);
    const gone = new Set(await deleteChunks(own.map(({ chunk }) => chunk)));
    const done = [...own.filter(({ chunk }) => gone.has(chunk)), ...(await this.#return(agreed))];
    const places = done.map(({ place }) => place);
    if (places.length > 0) await propose({ op: 'chunks-collected', places });
    return places.length > 0;
  }

  /** Resolves to those of the borrowed chunks that their shards have taken back. The others are tried again later. */
  async #return(freed: readonly FreedChunk[]): Promise<FreedChunk[]> {
    const byClone = Map.groupBy(freed, ({ loan }) => loan?.by);
    const calls = byClone.values().map(async (some) => {
      const loan = some[0]?.loan;
      if (loan === undefined) return [];
      const chunks = some.map(({ chunk }) => chunk);
      return this.#options.returnChunks(loan, chunks).then(
        () => some,
        () => [],
      );
    });
    return (await Promise.all(calls)).flat();
  }
}
