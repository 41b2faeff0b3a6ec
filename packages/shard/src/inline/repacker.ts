/** Copies what is still used of sparse chunks into new ones, while this peer leads the shard. */
import { pinnedUpTo, type RegionUse, regionUses, treeAfter } from '@holdfast/metadata';
import type { ChunkId, VolumeNumber } from '@holdfast/protocol';
import { type OnFailure, pause, RateLimiter, type Rounds } from '@holdfast/runtime';
import type { InlineLimits } from './limits.ts';
import type { InlineMoverOptions } from './options.ts';
import { failuresOfRound, READ_COST_BYTES, SearchPace, throwOutage } from './pacing.ts';
import { Packer } from './packer.ts';
import { RegionReader } from './region-reader.ts';
import { sparseChunks } from './sparse-chunks.ts';

/** Bytes that count for the pace for each chunk of a region that a snapshot sees: a change of the region rewrites their records. */
const REFERENCE_COST_BYTES = 4 * 1024;

/** The repacking of one tree. */
interface Job {
  readonly tree: VolumeNumber;
  readonly sparse: Set<ChunkId>;
  readonly reader: RegionReader;
  readonly packer: Packer;
  readonly signal: AbortSignal;
}

/** A tree is left alone after a search, until a time or until so many bytes were written to it. */
interface Rest {
  untilMs: number;
  leftBytes: number;
  /** When its last search began, by performance.now, unless that has left work. */
  searchedAtMs?: number;
}

/**
 * Pages that a database writes together share a chunk, and one that is never written again would keep all of it.
 * The repacker goes by the shard's state alone, so a new leader finds what the old one has left. Chunks that snapshots show are
 * left to pinned-repacker.ts.
 */
export class Repacker {
  readonly #options: InlineMoverOptions;
  readonly #limits: InlineLimits;
  readonly #pace: RateLimiter;
  readonly #rounds: Rounds;
  readonly #rests = new Map<VolumeNumber, Rest>();

  constructor(options: InlineMoverOptions, limits: InlineLimits) {
    this.#options = options;
    this.#limits = limits;
    this.#rounds = options.workers.add(
      'repack',
      limits.repackMs,
      this.#round.bind(this),
      'local-shards',
    );
    this.#pace = new RateLimiter(limits.bytesPerSecond, { burstMs: 1_000 });
  }

  start(): void {
    this.#rounds.start();
  }

  /** Ends at once: what is under way is given up. */
  stop(): Promise<void> {
    return this.#rounds.stop();
  }

  /** Whether every tree was searched since the shard last changed, and no chunk was too young then. */
  get #isDone(): boolean {
    const settledAtMs = this.#rounds.unchangedSinceMs + (this.#limits.youngSeconds + 1) * 1000;
    const isSearched = ({ searchedAtMs = 0 }: Rest): boolean => searchedAtMs > settledAtMs;
    return this.#rests.size > 0 && this.#rests.values().every(isSearched);
  }

  /** Bytes were written to a tree. */
  wrote(tree: VolumeNumber, bytes: number): void {
    const rest = this.#rests.getOrInsert(tree, {
      untilMs: 0,
      leftBytes: this.#limits.wastedBytesMin,
    });
    rest.leftBytes -= bytes;
    if (rest.leftBytes <= 0) this.#rounds.wake();
  }

  async #round(signal: AbortSignal, onFailure: OnFailure): Promise<number> {
    const { state, now } = this.#options;
    const { repackMs, intervalMs, restMsPerRecord, lookPauseMs, wastedBytesMin } = this.#limits;
    const failed = failuresOfRound(this.#options, signal, onFailure);
    if (this.#isDone) return repackMs;
    const beganMs = performance.now();
    for (const [tree, { untilMs, leftBytes }] of this.#rests)
      if (untilMs <= now() || leftBytes <= 0) this.#rests.delete(tree);
    let restMs = repackMs;
    let tree = await treeAfter(state, 0 as VolumeNumber).catch(failed);
    while (tree !== undefined && !signal.aborted) {
      if (!this.#rests.has(tree)) {
        // What is written during the search counts towards the next one.
        const rest: Rest = { untilMs: Number.POSITIVE_INFINITY, leftBytes: wastedBytesMin };
        this.#rests.set(tree, rest);
        const search = new SearchPace(this.#limits, signal);
        const hasMore = await this.#repack(tree, rest, search, signal).catch(failed);
        if (hasMore === true) restMs = intervalMs;
        rest.untilMs = hasMore ? 0 : now() + Math.max(repackMs, search.records * restMsPerRecord);
        await pause(lookPauseMs, signal);
        if (hasMore === false) rest.searchedAtMs = beganMs;
      }
      tree = await treeAfter(state, tree).catch(failed);
    }
    return restMs;
  }

  /** Resolves to whether it copied so much that more may be waiting. */
  async #repack(
    tree: VolumeNumber,
    rest: Rest,
    search: SearchPace,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { state, nowNs, metrics } = this.#options;
    const limits = this.#limits;
    const isClosed = () => pinnedUpTo(state, tree) === Number.POSITIVE_INFINITY;
    if (isClosed()) return false;
    const second = Number(nowNs() / 1_000_000_000n);
    const slowly = search.slowly.bind(search);
    const onCounted = (liveBytes: number): void => {
      rest.leftBytes += liveBytes * limits.writtenShare;
    };
    const unpinnedAfter = pinnedUpTo(state, tree);
    const sparse = await sparseChunks({ state, tree, limits, second, slowly, onCounted });
    if (sparse.size === 0) return false;
    const how = {
      limits,
      signal,
      pace: this.#pace,
      movedBytes: metrics.repackedBytes,
      unpinnedAfter,
    };
    const packer = new Packer(this.#options, how);
    if ((await packer.policyOf(tree)) === undefined) return false;
    const job = { tree, sparse, packer, reader: new RegionReader(this.#options, how), signal };
    let bytes = 0;
    let references = 0;
    for await (const use of slowly(regionUses(state, tree))) {
      if (!use.chunks.keys().some((chunk) => sparse.has(chunk))) continue;
      // Also of a region that no snapshot sees: one may come before the commands do.
      references += use.chunks.size;
      if (references > limits.referencesPerChunk) {
        await packer.flush();
        references = use.chunks.size;
      }
      if (use.isPinned) await this.#paced(use.chunks.size * REFERENCE_COST_BYTES, signal);
      // After a rollback, the same number shows the files of another tree.
      if (isClosed()) return false;
      bytes += await this.#copy(use, job);
    }
    await packer.flush();
    return bytes >= limits.repackedBytesMax / 2;
  }

  /** Resolves to the bytes that were copied. */
  async #copy(
    { ino, region }: RegionUse,
    { tree, sparse, reader, packer, signal }: Job,
  ): Promise<number> {
    const look = await reader.look({ file: { volume: tree, ino }, region }).catch(throwOutage);
    if (look === undefined) return 0;
    const { contentVersion, extents } = look;
    let copied = 0;
    for (const extent of extents) {
      const { offset, length, source } = extent;
      if (source.kind !== 'chunk' || !sparse.has(source.chunk)) continue;
      await this.#paced(READ_COST_BYTES, signal);
      const bytes = await reader.read({ offset, length, extents: [extent] }).catch(throwOutage);
      if (bytes === undefined) sparse.delete(source.chunk);
      else await packer.add(tree, { ino, contentVersion, offset, bytes, beside: [extent] });
      copied += bytes?.length ?? 0;
    }
    return copied;
  }

  async #paced(bytes: number, signal: AbortSignal): Promise<void> {
    await pause(this.#pace.reserve(bytes, this.#options.now()), signal);
  }
}
