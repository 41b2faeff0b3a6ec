/** Finds chunks on this peer's disk that no shard knows and none ever will, and frees them everywhere. */

import type { ListedChunk, PeerStore } from '@holdfast/chunk-store';
import {
  type ChunkId,
  codeOf,
  LIMITS,
  madeAtOf,
  type PeerNumber,
  type ShardId,
  type ViewAnswers,
} from '@holdfast/protocol';
import { type Log, type OnFailure, pause, type Rounds, type Workers } from '@holdfast/runtime';
import type { Registry } from 'prom-client';
import { listing } from '../anti-entropy/listings.ts';
import { REPAIR_LIMITS } from '../limits.ts';
import { OrphanMetrics } from '../metrics.ts';
import { WaryClock } from './wary-clock.ts';

type Look = (shard: ShardId, chunks: readonly ChunkId[]) => Promise<ViewAnswers['known-chunks']>;

/** Seconds since the epoch by the clock of a peer. */
export interface VoterClock {
  readonly peer: PeerNumber;
  readonly second: number;
}

/** What {@link OrphanSearch} works with. */
export interface OrphanSearchParts {
  readonly store: Pick<PeerStore, 'list' | 'delete'>;
  /** All shards with volumes; none while they are not known. */
  readonly shards: () => readonly ShardId[];
  /** Resolves when `shards` has all that were added before the call. Throws an outage. */
  readonly refreshShards: () => Promise<void>;
  /** A linearizable query to a shard's leader: see 'known-chunks'. */
  readonly look: Look;
  /** The same query to each replica. A chunk counts as known if any of them knows it. */
  readonly lookAtAll: Look;
  /** Raises a shard's GC watermark with 'raise-gc-watermark'. */
  readonly fence: (shard: ShardId, before: number) => Promise<unknown>;
  /** Deletes chunks on all peers that may hold them, as far as these can be reached. */
  readonly deleteChunks: (chunks: readonly ChunkId[]) => Promise<unknown>;
  /** Milliseconds since the epoch. This only decides which chunks are worth checking. */
  readonly nowMs: () => number;
  /** Milliseconds of a monotonic clock. */
  readonly steadyMs: () => number;
  /** The clocks of all voters of a shard. Throws an outage. */
  readonly clocksOf: (shard: ShardId) => Promise<readonly VoterClock[]>;
  /**
   * Reports, once a search, a voter whose clock is more than `ageMs` behind this peer's. Orphans
   * then stay more than twice as long.
   */
  readonly onClockBehind: (behind: { voter: PeerNumber; behindSeconds: number }) => void;
  /** The age in milliseconds from which a chunk is checked. */
  readonly ageMs: number;
  readonly onFreed: (chunks: readonly ListedChunk[]) => void;
  readonly signal: AbortSignal;
}

/** Runs one search at a time. README.md explains why nobody needs what it deletes. */
export class OrphanSearch {
  readonly #parts: OrphanSearchParts;
  readonly #clock: WaryClock;
  /** Voters whose clocks this search has reported. */
  readonly #reported = new Set<PeerNumber>();
  /** Where a failed search stopped. The next resumes there, since millions of chunks take hours. */
  #after: ChunkId | '' = '';

  constructor(parts: OrphanSearchParts) {
    this.#parts = parts;
    this.#clock = new WaryClock(parts, parts.ageMs);
  }

  /**
   * Checks each local chunk that is old enough. Rejects in an outage: nothing is freed in doubt.
   */
  async run(): Promise<void> {
    const { store, signal } = this.#parts;
    const before = this.#oldBefore();
    this.#reported.clear();
    let batch: ListedChunk[] = [];
    const all = listing((after) => store.list('all', after, REPAIR_LIMITS.pageCount), this.#after);
    for await (const listed of all) {
      if (signal.aborted) return;
      if (madeAtOf(listed.chunk) < before) batch.push(listed);
      if (batch.length < LIMITS.knownChunksMax) continue;
      await this.#judge(batch, before);
      this.#after = listed.chunk;
      batch = [];
      await pause(REPAIR_LIMITS.orphanBatchMs, signal);
    }
    await this.#judge(batch, before);
    this.#after = '';
  }

  /** Those of any chunks that no shard knows, or ever will. It deletes nothing. Rejects in an outage. */
  async among(chunks: readonly ChunkId[]): Promise<ChunkId[]> {
    const before = this.#oldBefore();
    const old = chunks.filter((chunk) => madeAtOf(chunk) < before).map((chunk) => ({ chunk }));
    return (await this.#orphansOf(old, before)).map(({ chunk }) => chunk);
  }

  #oldBefore(): number {
    return Math.floor((this.#clock.nowMs() - this.#parts.ageMs) / 1000);
  }

  async #judge(chunks: readonly ListedChunk[], before: number): Promise<void> {
    const { deleteChunks, store, onFreed } = this.#parts;
    const orphans = await this.#orphansOf(chunks, before);
    if (orphans.length === 0) return;
    const ids = orphans.map(({ chunk }) => chunk);
    // Delete them locally too, in case the map places them elsewhere.
    await store.delete(ids);
    onFreed(orphans);
    await deleteChunks(ids);
  }

  async #orphansOf<T extends Pick<ListedChunk, 'chunk'>>(
    chunks: readonly T[],
    ownBefore: number,
  ): Promise<T[]> {
    const { shards, look, lookAtAll, fence } = this.#parts;
    const { unknown: unnamed } = await this.#findUnknown(chunks, look);
    // Without candidates, the GC watermark need not be raised.
    if (unnamed.length === 0) return [];
    const before = Math.min(ownBefore, await this.#oldToAllBefore());
    const unknown = unnamed.filter(({ chunk }) => madeAtOf(chunk) < before);
    if (unknown.length === 0) return [];
    await Promise.all(shards().map((shard) => fence(shard, before)));
    // A shard that is added from now on begins with this watermark. One that was added before may name these chunks.
    await this.#parts.refreshShards();
    // A chunk that a command has named meanwhile is known by now, and the GC watermark rejects
    // later commands. Ask all replicas: a leader with a damaged state may know too few chunks.
    const { unknown: left, gcWatermark } = await this.#findUnknown(unknown, lookAtAll);
    return left.filter(({ chunk }) => madeAtOf(chunk) < gcWatermark);
  }

  /**
   * The second before which chunks are old by every voter's clock. All clocks count, because the GC
   * watermark can never be lowered again.
   */
  async #oldToAllBefore(): Promise<number> {
    const { shards, clocksOf, nowMs, ageMs, onClockBehind } = this.#parts;
    // Read the clock before asking, so that a slow reply does not look like a lagging clock.
    const own = Math.floor(nowMs() / 1000);
    const clocks = (await Promise.all(shards().map((shard) => clocksOf(shard)))).flat();
    for (const { peer, second } of clocks) {
      if (own - second <= ageMs / 1000 || this.#reported.has(peer)) continue;
      this.#reported.add(peer);
      onClockBehind({ voter: peer, behindSeconds: own - second });
    }
    return Math.floor(Math.min(...clocks.map(({ second }) => second)) - ageMs / 1000);
  }

  /** The chunks that no shard knows. Those made before `gcWatermark` will never become known. */
  async #findUnknown<T extends Pick<ListedChunk, 'chunk'>>(
    chunks: readonly T[],
    look: Look,
  ): Promise<{ unknown: readonly T[]; gcWatermark: number }> {
    const all = this.#parts.shards();
    let unknown = all.length === 0 ? [] : chunks;
    let gcWatermark = Number.POSITIVE_INFINITY;
    for (const shard of all) {
      if (unknown.length === 0) break;
      const ids = unknown.map(({ chunk }) => chunk);
      const answer = await look(shard, ids);
      const known = new Set(answer.known);
      unknown = unknown.filter(({ chunk }) => !known.has(chunk));
      gcWatermark = Math.min(gcWatermark, answer.gcWatermark);
    }
    return { unknown, gcWatermark };
  }
}

/** Options of {@link Orphans}. */
export interface OrphansOptions
  extends Omit<OrphanSearchParts, 'onFreed' | 'onClockBehind' | 'signal'> {
  readonly registry: Registry;
  readonly log: Log;
  readonly workers: Workers;
}

/** Searches for orphan chunks periodically, until closed. */
export class Orphans {
  readonly #stop = new AbortController();
  readonly #search: OrphanSearch;
  readonly #metrics: OrphanMetrics;
  readonly #rounds: Rounds;
  readonly #intervalMs: number;
  readonly #retryMs: number;
  readonly #log: Log;

  constructor(options: OrphansOptions) {
    const { orphanIntervalMsMin, orphanIntervalMsMax, orphanRetryMs } = REPAIR_LIMITS;
    const often = Math.max(orphanIntervalMsMin, options.ageMs / 4);
    this.#intervalMs = Math.min(often, orphanIntervalMsMax);
    this.#retryMs = Math.min(this.#intervalMs, orphanRetryMs);
    this.#rounds = options.workers.add('orphans', this.#retryMs, this.#round.bind(this));
    this.#log = options.log;
    this.#metrics = new OrphanMetrics(options.registry);
    this.#search = new OrphanSearch({
      ...options,
      onFreed: (chunks) => this.#note(chunks),
      onClockBehind: (behind) => options.log.warn({ event: 'orphans.clock.behind', ...behind }),
      signal: this.#stop.signal,
    });
  }

  /** See {@link OrphanSearch.among}. */
  among(chunks: readonly ChunkId[]): Promise<ChunkId[]> {
    return this.#search.among(chunks);
  }

  /** Starts the first search after a delay. */
  start(): void {
    this.#rounds.start(this.#retryMs);
  }

  /** Stops after the work in progress. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#rounds.stop();
  }

  async #round(signal: AbortSignal, failed: OnFailure): Promise<number> {
    try {
      await this.#search.run();
      this.#metrics.searches.inc({ result: 'done' });
      return this.#intervalMs;
    } catch (error) {
      if (!signal.aborted) this.#metrics.searches.inc({ result: 'failed' });
      // The fence refuses on purpose while a volume is lost.
      if (codeOf(error) !== 'CONFLICT') failed(error);
      return this.#retryMs;
    }
  }

  #note(chunks: readonly ListedChunk[]): void {
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    this.#metrics.freedChunks.inc(chunks.length);
    this.#metrics.freedBytes.inc(bytes);
    this.#log.info({ event: 'orphans.freed', chunks: chunks.length, bytes });
  }
}
