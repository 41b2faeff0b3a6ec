/** Deletes what is left of removed files and volumes, while this peer leads the shard. */
import {
  type FreedChunk,
  type FreedPlace,
  freedChunks,
  planReclaim,
  ReclaimPlaces,
  reclaimSteps,
  type StateSource,
} from '@holdfast/metadata';
import type { ChunkId, CommandResult, HoldfastError, Operation } from '@holdfast/protocol';
import { Rounds } from '@holdfast/waiting';
import { refusalOf } from '../refusals.ts';

/** Options of {@link Housekeeping}. */
export interface HousekeepingOptions {
  readonly state: StateSource;
  /** Proposes an operation of the shard's own; rejects when this peer does not lead any more. */
  readonly propose: (operation: Operation) => Promise<CommandResult>;
  /** The shard has refused to delete its garbage, so space does not come back. Called once until it works again. */
  readonly onRefusal: (error: HoldfastError) => void;
  /** Places of those freed chunks that other replicas have given up too. Rejects when too few answer. */
  readonly confirm: (freed: readonly FreedPlace[]) => Promise<ReadonlySet<number>>;
  /** Deletes chunks on all their replicas; answers those that are gone from every one. */
  readonly deleteChunks: (chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
  /** Milliseconds that a chunk stays after it was given up: readers may still be at it. 60,000. */
  readonly graceMs?: number;
  /** Milliseconds between rounds when there was work, and when there was none. 50 and 2000. */
  readonly busyMs?: number;
  readonly idleMs?: number;
}

/** Keys of one 'reclaim' and chunks of one collection: small, so that clients wait for neither. */
const KEYS_MAX = 64;
const CHUNKS_MAX = 128;

/** While more is left to reclaim, the pause is this many times as long as the round before it, and `busyMs` at most. */
const PAUSE_FACTOR = 2;

/** What the leader of a shard tidies up beside its clients. */
export class Housekeeping {
  readonly #options: HousekeepingOptions;
  readonly #pauses: { readonly busyMs: number; readonly idleMs: number };
  readonly #graceNs: bigint;
  readonly #places = new ReclaimPlaces();
  readonly #reclaiming = new Rounds(() => this.#paced(this.#reclaim()));
  /** Apart, because collecting waits for peers that do not answer, and programs may be waiting for what is reclaimed. */
  readonly #rounds = [
    this.#reclaiming,
    new Rounds(() => this.#paced(this.#collectNew())),
    new Rounds(() => this.#paced(this.#collectAgain())),
  ];
  /** Freed chunks after this place have not been tried yet. */
  #triedUpTo = 0;
  /** How far those before it have been tried again. */
  #retriedUpTo = 0;
  #wasRefused = false;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
    this.#pauses = { busyMs: options.busyMs ?? 50, idleMs: options.idleMs ?? 2000 };
    this.#graceNs = BigInt(options.graceMs ?? 60_000) * 1_000_000n;
  }

  /** Begins, or goes on, with leadership. */
  start(): void {
    for (const rounds of this.#rounds) rounds.start();
  }

  /** A program may be waiting for room. */
  wake(): void {
    this.#reclaiming.wake();
  }

  /** Ends after the round under way. */
  async stop(): Promise<void> {
    await Promise.all(this.#rounds.map((rounds) => rounds.stop()));
  }

  /** A round answers the milliseconds until the next one. One that fails has done nothing that a later one cannot do again. */
  #paced(round: Promise<number>): Promise<number> {
    return round.catch(() => this.#pauses.idleMs);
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

  /** Only goes forward: while a peer is away all its chunks stay on the list, and new ones must not wait behind them. */
  async #collectNew(): Promise<number> {
    const freed = await freedChunks(this.#options.state, this.#triedUpTo, CHUNKS_MAX);
    // What a host with a wrong clock has freed is passed over.
    const farAheadNs = this.#options.nowNs() + this.#graceNs;
    const last = freed.findLast((one) => this.#isDue(one) || one.timeNs > farAheadNs);
    if (last === undefined) return this.#pauses.idleMs;
    await this.#collect(freed);
    this.#triedUpTo = last.place;
    return this.#pauses.busyMs;
  }

  /** Goes round through what was left, slowly as long as that is in vain. */
  async #collectAgain(): Promise<number> {
    const triedUpTo = this.#triedUpTo;
    const freed = await freedChunks(this.#options.state, this.#retriedUpTo, CHUNKS_MAX);
    const left = freed.filter(({ place }) => place <= triedUpTo);
    this.#retriedUpTo = left.length < CHUNKS_MAX ? 0 : left.at(-1)!.place;
    return (await this.#collect(left)) ? this.#pauses.busyMs : this.#pauses.idleMs;
  }

  #isDue({ timeNs }: FreedChunk): boolean {
    return timeNs <= this.#options.nowNs() - this.#graceNs;
  }

  /** Deletes those whose grace is over. True when some are gone from all peers. */
  async #collect(freed: readonly FreedChunk[]): Promise<boolean> {
    const { confirm, deleteChunks, propose } = this.#options;
    const due = freed.filter((one) => this.#isDue(one));
    if (due.length === 0) return false;
    const confirmed = await confirm(due);
    const agreed = due.filter(({ place }) => confirmed.has(place));
    const gone = new Set(await deleteChunks(agreed.map(({ chunk }) => chunk)));
    const places = agreed.filter(({ chunk }) => gone.has(chunk)).map(({ place }) => place);
    if (places.length > 0) await propose({ op: 'chunks-collected', places });
    return places.length > 0;
  }
}
