/** Looks whether deleted chunks are still in use, and undeletes those that are. */
import { type ChunkId, HoldfastError, LIMITS, type ShardId } from '@holdfast/protocol';
import { type Log, pause } from '@holdfast/waiting';
import { REPAIR_LIMITS } from '../limits.ts';

/** Brings those of some freed chunks back that are in use, and answers them: see {@link FreedChunkReview.review}. */
export type Review = (chunks: readonly ChunkId[]) => Promise<ReadonlySet<ChunkId>>;

/** What {@link FreedChunkReview} works with. */
export interface FreedChunkReviewParts {
  /** All shards with volumes; none while they are not known. */
  readonly shards: () => readonly ShardId[];
  /** Those chunks that a replica of a shard shows. Throws unless a majority of them answers. */
  readonly inUse: (shard: ShardId, chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
  /** Brings chunks back here and, as far as these can be reached, on all peers that may hold them. */
  readonly undelete: (chunks: readonly ChunkId[]) => Promise<unknown>;
  readonly log: Log;
}

/** Brings back chunks that were freed although a volume shows them: a damaged replica may have said so. */
export class FreedChunkReview {
  readonly #parts: FreedChunkReviewParts;
  readonly #stop = new AbortController();
  /** Freed chunks that were asked for. */
  #read = new Set<ChunkId>();
  #running: Promise<void> | undefined;

  constructor(parts: FreedChunkReviewParts) {
    this.#parts = parts;
  }

  /**
   * Answers those of some freed chunks that are in use, and has brought them back on all peers that it
   * reached. Throws when a shard cannot say.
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

  /** As {@link review}, of chunks whose bytes are about to go. A failure keeps their room taken, so it is logged. */
  async beforeLoss(chunks: readonly ChunkId[]): Promise<void> {
    try {
      await this.review(chunks);
    } catch (error) {
      this.#parts.log.warn({ event: 'compaction.postponed', chunks: chunks.length, error });
      throw error;
    }
  }

  /** Somebody read a freed chunk: it is looked at soon. */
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
      // Whoever reads it again asks again; and before it goes for good it is looked at anyway.
      await this.review(chunks).catch((error: unknown) => {
        this.#parts.log.debug({ event: 'chunks.unreviewed', chunks: chunks.length, error });
      });
      await pause(REPAIR_LIMITS.orphanBatchMs, this.#stop.signal);
    }
  }

  /** Ends after what is under way. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }
}
