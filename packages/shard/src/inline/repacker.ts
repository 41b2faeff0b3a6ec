/** Copies what is still used of sparse chunks into new ones, while this peer leads the shard. */
import { pinnedUpTo, type RegionUse, regionUses, treeAfter } from '@holdfast/metadata';
import { type ChunkId, HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { type OnFailure, pause, RateLimiter, type Rounds } from '@holdfast/runtime';
import type { InlineLimits } from './limits.ts';
import type { InlineMoverOptions } from './options.ts';
import { Packer } from './packer.ts';
import { RegionReader } from './region-reader.ts';
import { sparseChunks } from './sparse-chunks.ts';

/** Records that are looked at without a pause. */
const RECORDS_AT_ONCE = 128;
/** Bytes that each read counts for the pace: even a short one has to check a whole block. */
const READ_COST_BYTES = 32 * 1024;
/** The same for each chunk of a region that a snapshot sees: a change of the region rewrites their records. */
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
 * The repacker goes by the shard's state alone, so a new leader finds what the old one has left.
 */
export class Repacker {
  readonly #options: InlineMoverOptions;
  readonly #limits: InlineLimits;
  readonly #pace: RateLimiter;
  readonly #rounds: Rounds;
  readonly #rests = new Map<VolumeNumber, Rest>();
  /** Records that were looked at in the present tree. */
  #records = 0;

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
    const { state, now, metrics, shard } = this.#options;
    const { repackMs, intervalMs, restMsPerRecord, lookPauseMs, wastedBytesMin } = this.#limits;
    let failures = 0;
    // Nothing is lost: bytes are in their old chunk, or in the new one.
    const failed = (error: unknown): undefined => {
      if (signal.aborted) return;
      metrics.failures.inc({ shard });
      onFailure(error);
      // In an outage each tree fails for the same reason.
      if (++failures === 1) this.#options.onError?.(shard, error);
    };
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
        this.#records = 0;
        const hasMore = await this.#repack(tree, rest, signal).catch(failed);
        if (hasMore === true) restMs = intervalMs;
        rest.untilMs = hasMore ? 0 : now() + Math.max(repackMs, this.#records * restMsPerRecord);
        await pause(lookPauseMs, signal);
        if (hasMore === false) rest.searchedAtMs = beganMs;
      }
      tree = await treeAfter(state, tree).catch(failed);
    }
    return restMs;
  }

  /** Resolves to whether it copied so much that more may be waiting. */
  async #repack(tree: VolumeNumber, rest: Rest, signal: AbortSignal): Promise<boolean> {
    const { state, nowNs, metrics } = this.#options;
    const limits = this.#limits;
    const isClosed = () => pinnedUpTo(state, tree) === Number.POSITIVE_INFINITY;
    if (isClosed()) return false;
    const second = Number(nowNs() / 1_000_000_000n);
    const slowly = <T>(records: AsyncIterable<T> | Iterable<T>) => this.#slowly(records, signal);
    const onCounted = (liveBytes: number): void => {
      rest.leftBytes += liveBytes * limits.writtenShare;
    };
    const sparse = await sparseChunks({ state, tree, limits, second, slowly, onCounted });
    if (sparse.size === 0) return false;
    const how = { limits, signal, pace: this.#pace, movedBytes: metrics.repackedBytes };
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

  async *#slowly<T>(
    records: AsyncIterable<T> | Iterable<T>,
    signal: AbortSignal,
  ): AsyncGenerator<T> {
    for await (const record of records) {
      if (++this.#records % RECORDS_AT_ONCE === 0) await pause(this.#limits.lookPauseMs, signal);
      signal.throwIfAborted();
      yield record;
    }
  }
}

/** A file that is gone, or a chunk that is damaged, keeps no other from being repacked. */
function throwOutage(error: unknown): undefined {
  if (!(error instanceof HoldfastError) || error.kind === 'outage' || error.code === 'EINTR')
    throw error;
}
