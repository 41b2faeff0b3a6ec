/** Checks whether deleted chunks are still in use, and undeletes those that are. */
import { type ChunkId, HoldfastError, LIMITS, type ShardId } from '@holdfast/protocol';
import { type Log, pause } from '@holdfast/runtime';
import { REPAIR_LIMITS } from '../limits.ts';

/** Undeletes and returns the freed chunks that are in use: see {@link FreedChunkReview.review}. */
export type Review = (chunks: readonly ChunkId[]) => Promise<ReadonlySet<ChunkId>>;

/** What {@link FreedChunkReview} works with. */
export interface FreedChunkReviewParts {
  /** All shards with volumes; none while they are not known. */
  readonly shards: () => readonly ShardId[];
  /** The chunks that any replica of a shard refers to. Throws unless a majority replies. */
  readonly inUse: (shard: ShardId, chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
  /** Undeletes chunks here, and on all reachable peers that may hold them. */
  readonly undelete: (chunks: readonly ChunkId[]) => Promise<unknown>;
  readonly log: Log;
}

/**
 * Undeletes chunks that were freed while a volume still uses them, as a damaged replica may cause.
 */
export class FreedChunkReview {
  readonly #parts: FreedChunkReviewParts;
  readonly #stop = new AbortController();
  /** Freed chunks that somebody tried to read. */
  #read = new Set<ChunkId>();
  #running: Promise<void> | undefined;

  constructor(parts: FreedChunkReviewParts) {
    this.#parts = parts;
  }

  /**
   * Returns those of the freed chunks that are in use, after undeleting them on all reachable
   * peers. Throws if a shard cannot answer.
   */
  async review(chunks: readonly ChunkId[]): Promise<ReadonlySet<ChunkId>> {
    const { shards, inUse, undelete, log } = this.#parts;
    const all = shards();
    if (all.length === 0)
      throw new HoldfastError('NO_QUORUM', 'the volume shards are not known yet');
    const needed = new Set<ChunkId>();
    for (let at = 0; at < chunks.length; at += LIMITS.knownChunksMax) {
      const some = chunks.slice(at, at + LIMITS.knownChunksMax);
      for (const shard of all) for (const chunk of await inUse(shard, some)) needed.add(chunk);
    }
    if (needed.size === 0) return needed;
    const list = [...needed];
    for (let at = 0; at < list.length; at += REPAIR_LIMITS.undeleteCount)
      await undelete(list.slice(at, at + REPAIR_LIMITS.undeleteCount));
    log.error({ event: 'chunks.undeleted', chunks: needed.size, examples: list.slice(0, 3) });
    return needed;
  }

  /**
   * Runs {@link review} on chunks whose bytes are about to be erased. A failure keeps their space
   * from being freed, so it is logged.
   */
  async beforeLoss(chunks: readonly ChunkId[]): Promise<void> {
    try {
      await this.review(chunks);
    } catch (error) {
      this.#parts.log.warn({ event: 'compaction.postponed', chunks: chunks.length, error });
      throw error;
    }
  }

  /** Schedules a review of a freed chunk that somebody tried to read. */
  wasRead(chunk: ChunkId): void {
    if (this.#stop.signal.aborted || this.#read.size >= LIMITS.knownChunksMax) return;
    this.#read.add(chunk);
    this.#running ??= this.#reviewRead().finally(() => {
      this.#running = undefined;
    });
  }

  async #reviewRead(): Promise<void> {
    while (this.#read.size > 0 && !this.#stop.signal.aborted) {
      const chunks = [...this.#read];
      this.#read = new Set();
      // A failure is harmless: the next read asks again, and a review precedes erasure anyway.
      await this.review(chunks).catch((error: unknown) => {
        this.#parts.log.debug({ event: 'chunks.unreviewed', chunks: chunks.length, error });
      });
      await pause(REPAIR_LIMITS.orphanBatchMs, this.#stop.signal);
    }
  }

  /** Stops after the work in progress. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }
}
