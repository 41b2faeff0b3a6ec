/** Copies what is still used of sparse chunks into new ones, while this peer leads the shard. */
import { pinnedUpTo, pinsText, type RegionUse, regionUses, treeAfter } from '@holdfast/metadata';
import { type ChunkId, HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { type OnFailure, pause, RateLimiter, type Rounds } from '@holdfast/runtime';
import { LRUCache } from 'lru-cache';
import type { InlineLimits } from './limits.ts';
import type { InlineMoverOptions } from './options.ts';
import { canRepackPinned, Packer } from './packer.ts';
import { type PinnedRange, pinnedRanges } from './pinned-chunks.ts';
import { RegionReader } from './region-reader.ts';
import { type SparseSearch, sparseChunks } from './sparse-chunks.ts';

/** Records that are looked at without a pause. */
const RECORDS_AT_ONCE = 128;
/** Bytes that each read counts for the pace: even a short one has to check a whole block. */
const READ_COST_BYTES = 32 * 1024;
/** The same for each chunk of a region that a snapshot sees: a change of the region rewrites their records. */
const REFERENCE_COST_BYTES = 4 * 1024;

/** Trees whose snapshots are known to be in order. One that is forgotten costs a search. */
const TREES_REMEMBERED = 16_384;

/** The repacking of one tree. */
interface Job {
  readonly tree: VolumeNumber;
  readonly reader: RegionReader;
  readonly packer: Packer;
  readonly signal: AbortSignal;
}

/** A tree is left alone after a search, until a time or until so many bytes were written to it. */
interface Rest {
  untilMs: number;
  leftBytes: number;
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
  /** By tree, the {@link pinsText} at which its snapshots' chunks were last put in order. They get emptier only when that changes. */
  readonly #settledPins = new LRUCache<VolumeNumber, string>({
    maxSize: TREES_REMEMBERED,
    sizeCalculation: () => 1,
  });
  /** Records that were looked at in the present tree. */
  #records = 0;

  constructor(options: InlineMoverOptions, limits: InlineLimits) {
    this.#options = options;
    this.#limits = limits;
    this.#rounds = options.workers.add('repack', limits.repackMs, this.#round.bind(this));
    this.#pace = new RateLimiter(limits.bytesPerSecond, { burstMs: 1_000 });
  }

  start(): void {
    this.#rounds.start();
  }

  /** Ends at once: what is under way is given up. */
  stop(): Promise<void> {
    return this.#rounds.stop();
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
    for (const [tree, { untilMs, leftBytes }] of this.#rests)
      if (untilMs <= now() || leftBytes <= 0) this.#rests.delete(tree);
    let restMs = repackMs;
    let tree = await treeAfter(state, 0 as VolumeNumber).catch(failed);
    while (tree !== undefined && !signal.aborted) {
      if (!this.#rests.has(tree)) {
        // What is written during the search counts towards the next one.
        const rest = { untilMs: Number.POSITIVE_INFINITY, leftBytes: wastedBytesMin };
        this.#rests.set(tree, rest);
        this.#records = 0;
        const hasMore = await this.#repack(tree, rest, signal).catch(failed);
        if (hasMore === true) restMs = intervalMs;
        rest.untilMs = hasMore ? 0 : now() + Math.max(repackMs, this.#records * restMsPerRecord);
        await pause(lookPauseMs, signal);
      }
      tree = await treeAfter(state, tree).catch(failed);
    }
    return restMs;
  }

  /** Resolves to whether it copied so much that more may be waiting. */
  async #repack(tree: VolumeNumber, rest: Rest, signal: AbortSignal): Promise<boolean> {
    const { state, nowNs } = this.#options;
    if (this.#isClosed(tree)) return false;
    const limits = this.#limits;
    const second = Number(nowNs() / 1_000_000_000n);
    const slowly = <T>(records: AsyncIterable<T> | Iterable<T>) => this.#slowly(records, signal);
    const onCounted = (liveBytes: number): void => {
      rest.leftBytes += liveBytes * limits.writtenShare;
    };
    const search = { state, tree, limits, second, slowly, onCounted };
    const hasMore = await this.#repackUnpinned(search, signal);
    // The rest is as long as the next search is costly, and that reads the snapshots only if they have changed.
    const records = this.#records;
    const hasMorePinned = await this.#repackPinned(search, signal);
    this.#records = records;
    return hasMore || hasMorePinned;
  }

  #isClosed(tree: VolumeNumber): boolean {
    return pinnedUpTo(this.#options.state, tree) === Number.POSITIVE_INFINITY;
  }

  /** Undefined while the tree's copies cannot be written. */
  async #jobFor(
    tree: VolumeNumber,
    signal: AbortSignal,
    unpinnedAfter = 0,
  ): Promise<Job | undefined> {
    const movedBytes = this.#options.metrics.repackedBytes;
    const how = { limits: this.#limits, signal, pace: this.#pace, movedBytes, unpinnedAfter };
    const packer = new Packer(this.#options, how);
    if ((await packer.policyOf(tree)) === undefined) return undefined;
    return { tree, packer, reader: new RegionReader(this.#options, how), signal };
  }

  async #repackPinned(search: SparseSearch, signal: AbortSignal): Promise<boolean> {
    const { state, tree, limits } = search;
    if (!canRepackPinned(state, tree)) return false;
    const pins = pinsText(state, tree);
    if (pins === this.#settledPins.get(tree)) return false;
    const job = await this.#jobFor(tree, signal);
    if (job === undefined) return false;
    const { ranges, hasMore } = await pinnedRanges(search);
    const unreadable = new Set<ChunkId>();
    let pieces = 0;
    for (const [index, range] of ranges.entries()) {
      const last = ranges[index - 1];
      const isSameLife = range.death === last?.death;
      if (!isSameLife || range.region !== last.region || range.content !== last.content)
        pieces += range.pieces;
      if (!isSameLife || pieces > limits.piecesPerChunk) {
        await job.packer.flush();
        pieces = Math.min(range.pieces, limits.piecesPerChunk);
      }
      if (this.#isClosed(tree)) return false;
      if (!unreadable.has(range.chunk) && !(await this.#copyHeld(range, job)))
        unreadable.add(range.chunk);
    }
    await job.packer.flush();
    // What cannot be read would be chosen again at once.
    const goesOn = hasMore && unreadable.size === 0;
    // The packer drops what it cannot write for lack of peers.
    if (!goesOn && (await job.packer.policyOf(tree)) !== undefined)
      this.#settledPins.set(tree, pins);
    return goesOn;
  }

  /** Resolves to whether the range could be read. */
  async #copyHeld(range: PinnedRange, { tree, reader, packer, signal }: Job): Promise<boolean> {
    const { content, region, birth, death, chunk, chunkLength, offset, length } = range;
    await this.#paced(READ_COST_BYTES, signal);
    const source = { kind: 'chunk', chunk, chunkOffset: offset, chunkLength } as const;
    const extents = [{ offset: 0, length, source }];
    const bytes = await reader.read({ offset: 0, length, extents }).catch(throwOutage);
    if (bytes === undefined) return false;
    const life = { from: birth, ...(Number.isFinite(death) && { to: death }) };
    await packer.addHeld(tree, { content, region, ...life, chunk, offset, bytes });
    return true;
  }

  async #repackUnpinned(search: SparseSearch, signal: AbortSignal): Promise<boolean> {
    const { state, tree, limits, slowly } = search;
    const newestPin = pinnedUpTo(state, tree);
    const sparse = await sparseChunks(search);
    const job = sparse.size === 0 ? undefined : await this.#jobFor(tree, signal, newestPin);
    if (job === undefined) return false;
    const { packer } = job;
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
      if (this.#isClosed(tree)) return false;
      bytes += await this.#copy(use, sparse, job);
    }
    await packer.flush();
    return bytes >= limits.repackedBytesMax / 2;
  }

  /** Resolves to the bytes that were copied. */
  async #copy(
    { ino, region }: RegionUse,
    sparse: Set<ChunkId>,
    { tree, reader, packer, signal }: Job,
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
