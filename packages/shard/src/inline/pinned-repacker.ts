/** Repacks the chunks that snapshots show, while this peer leads the shard. */
import { pinnedUpTo, pinsText, treeAfter } from '@holdfast/metadata';
import type { ChunkId, VolumeNumber } from '@holdfast/protocol';
import { type OnFailure, pause, RateLimiter, type Rounds } from '@holdfast/runtime';
import type { InlineLimits } from './limits.ts';
import type { InlineMoverOptions } from './options.ts';
import { failuresOfRound, READ_COST_BYTES, SearchPace, throwOutage } from './pacing.ts';
import { canRepackPinned, Packer } from './packer.ts';
import { type PinnedRange, pinnedRanges } from './pinned-chunks.ts';
import { RegionReader } from './region-reader.ts';

/** A tree that has snapshots. */
interface Watched {
  /** The {@link pinsText} at which its chunks were last put in order. They get emptier only when that changes. */
  settledPins?: string;
  /** It is not searched before. */
  restsUntilMs: number;
}

/** The copying of one tree's ranges. */
interface Copying {
  readonly tree: VolumeNumber;
  readonly reader: RegionReader;
  readonly packer: Packer;
  readonly signal: AbortSignal;
}

/**
 * A search reads the records of all snapshots, which may take many minutes. So it has a worker of its own, and the present files'
 * chunks do not wait for it.
 */
export class PinnedRepacker {
  readonly #options: InlineMoverOptions;
  readonly #limits: InlineLimits;
  readonly #pace: RateLimiter;
  readonly #rounds: Rounds;
  readonly #trees = new Map<VolumeNumber, Watched>();
  #hasAllTrees = false;

  constructor(options: InlineMoverOptions, limits: InlineLimits) {
    this.#options = options;
    this.#limits = limits;
    this.#rounds = options.workers.add('repack-snapshots', limits.repackMs, this.#round.bind(this));
    this.#pace = new RateLimiter(limits.bytesPerSecond, { burstMs: 1_000 });
  }

  start(): void {
    this.#hasAllTrees = false;
    this.#rounds.start();
  }

  /** Ends at once: what is under way is given up. */
  stop(): Promise<void> {
    return this.#rounds.stop();
  }

  /** A tree has got or lost a snapshot. */
  changed(tree: VolumeNumber): void {
    this.#trees.getOrInsert(tree, { restsUntilMs: 0 });
    this.#rounds.wake();
  }

  async #round(signal: AbortSignal, onFailure: OnFailure): Promise<number> {
    const { state, now } = this.#options;
    const { pinnedLookMs, repackMs, pinnedRestMsPerRecord, intervalMs } = this.#limits;
    const failed = failuresOfRound(this.#options, signal, onFailure);
    if (!this.#hasAllTrees) await this.#findTrees();
    let nextMs = now() + pinnedLookMs;
    for (const [tree, watched] of this.#trees) {
      if (signal.aborted) break;
      if (!this.#hasPins(tree)) this.#trees.delete(tree);
      if (!this.#hasPins(tree) || !canRepackPinned(state, tree)) continue;
      const pins = pinsText(state, tree);
      if (pins !== watched.settledPins && watched.restsUntilMs <= now()) {
        const pace = new SearchPace(this.#limits, signal);
        const outcome = await this.#repack(tree, pace, signal).catch(failed);
        if (outcome === 'done') watched.settledPins = pins;
        const restMs = Math.max(repackMs, pace.records * pinnedRestMsPerRecord);
        watched.restsUntilMs = now() + (outcome === 'more' ? intervalMs : restMs);
      }
      if (pins !== watched.settledPins) nextMs = Math.min(nextMs, watched.restsUntilMs);
    }
    return Math.max(0, nextMs - now());
  }

  async #findTrees(): Promise<void> {
    const { state } = this.#options;
    let tree = await treeAfter(state, 0 as VolumeNumber);
    for (; tree !== undefined; tree = await treeAfter(state, tree))
      if (this.#hasPins(tree)) this.#trees.getOrInsert(tree, { restsUntilMs: 0 });
    this.#hasAllTrees = true;
  }

  /** False, too, once the tree is gone or a rollback has closed it. */
  #hasPins(tree: VolumeNumber): boolean {
    const newest = pinnedUpTo(this.#options.state, tree);
    return newest > 0 && Number.isFinite(newest);
  }

  /** 'more': it has copied as much as one search allows. 'later': there are too few peers for the copies. */
  async #repack(
    tree: VolumeNumber,
    pace: SearchPace,
    signal: AbortSignal,
  ): Promise<'done' | 'more' | 'later'> {
    const { state, metrics } = this.#options;
    const limits = this.#limits;
    const how = { limits, signal, pace: this.#pace, movedBytes: metrics.repackedBytes };
    const packer = new Packer(this.#options, how);
    if ((await packer.policyOf(tree)) === undefined) return 'later';
    const { ranges, hasMore } = await pinnedRanges({
      state,
      tree,
      limits,
      slowly: pace.slowly.bind(pace),
    });
    const isAllRead = await this.#copyAll(ranges, {
      tree,
      packer,
      reader: new RegionReader(this.#options, how),
      signal,
    });
    // The packer drops what it cannot write.
    if ((await packer.policyOf(tree)) === undefined) return 'later';
    // What cannot be read would be chosen again at once.
    return hasMore && isAllRead ? 'more' : 'done';
  }

  /** Resolves to whether all could be read. */
  async #copyAll(ranges: readonly PinnedRange[], copying: Copying): Promise<boolean> {
    const { piecesPerChunk } = this.#limits;
    const unreadable = new Set<ChunkId>();
    let pieces = 0;
    for (const [index, range] of ranges.entries()) {
      const last = ranges[index - 1];
      const isSameLife = range.death === last?.death;
      if (!isSameLife || range.region !== last.region || range.content !== last.content)
        pieces += range.pieces;
      if (!isSameLife || pieces > piecesPerChunk) {
        await copying.packer.flush();
        pieces = Math.min(range.pieces, piecesPerChunk);
      }
      if (!this.#hasPins(copying.tree)) return true;
      if (!unreadable.has(range.chunk) && !(await this.#copy(range, copying)))
        unreadable.add(range.chunk);
    }
    await copying.packer.flush();
    return unreadable.size === 0;
  }

  /** Resolves to whether the range could be read. */
  async #copy(range: PinnedRange, { tree, reader, packer, signal }: Copying): Promise<boolean> {
    const { content, region, birth, death, chunk, chunkLength, offset, length } = range;
    await pause(this.#pace.reserve(READ_COST_BYTES, this.#options.now()), signal);
    const source = { kind: 'chunk', chunk, chunkOffset: offset, chunkLength } as const;
    const extents = [{ offset: 0, length, source }];
    const bytes = await reader.read({ offset: 0, length, extents }).catch(throwOutage);
    if (bytes === undefined) return false;
    const life = { from: birth, ...(Number.isFinite(death) && { to: death }) };
    await packer.addHeld(tree, { content, region, ...life, chunk, offset, bytes });
    return true;
  }
}
