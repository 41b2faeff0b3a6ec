/** Copies chunks that this peer should have and lacks. */
import type { ListedChunk, PeerStore } from '@holdfast/chunk-store';
import {
  type ChunkId,
  codeOf,
  HoldfastError,
  type PartitionId,
  type PeerNumber,
} from '@holdfast/protocol';
import { forEachOf, type Log } from '@holdfast/runtime';
import type { Review } from '../gc/freed-chunk-review.ts';
import { type Holding, type Holdings, isFor } from '../holdings.ts';
import { REPAIR_LIMITS } from '../limits.ts';
import type { PeerCall } from '../peers.ts';
import type { ChunkTransfer } from '../transfer.ts';
import type { Difference, ReplicaComparison } from './comparison.ts';
import { type ChunkPage, listing, missingFrom } from './listings.ts';
import type { PeerDigests } from './peer-digests.ts';

/** What {@link CatchUp} works with. */
export interface CatchUpParts {
  readonly store: PeerStore;
  readonly call: PeerCall;
  readonly peers: PeerDigests;
  readonly comparison: ReplicaComparison;
  readonly transfer: ChunkTransfer;
  readonly review: Review;
  readonly log: Log;
  readonly signal: AbortSignal;
}

/** Fetches what other holders of a partition have and this peer lacks. */
export class CatchUp {
  readonly #parts: CatchUpParts;
  /** The number of missing chunks in each partition, estimated until they are listed. */
  readonly #missing = new Map<PartitionId, number>();

  constructor(parts: CatchUpParts) {
    this.#parts = parts;
  }

  /** Partitions that lack chunks. */
  get behind(): Iterable<PartitionId> {
    return this.#missing.keys();
  }

  get missingChunks(): number {
    let sum = 0;
    for (const count of this.#missing.values()) sum += count;
    return sum;
  }

  /**
   * Records what a comparison found. Partitions that it could not compare keep their last count.
   */
  expect(differences: ReadonlyMap<PartitionId, Difference>, holdings: Holdings): void {
    for (const partition of this.#missing.keys()) {
      const peers = holdings.held.get(partition)?.others ?? [];
      const isKnown = peers.every((peer) => this.#parts.peers.hasAnswered(peer));
      if (isKnown && !differences.has(partition)) this.#missing.delete(partition);
    }
    for (const [partition, { estimate }] of differences) this.#note(partition, estimate);
  }

  /**
   * Repairs one partition, as far as its holders are reachable. Throws the local store's errors.
   */
  async run(
    { holding, peers }: Difference,
    holdings: Holdings,
    isOver: () => boolean,
  ): Promise<void> {
    const { partition } = holding;
    const { comparison, log, peers: digests } = this.#parts;
    let left = 0;
    let isUnknown = false;
    for (const peer of peers) {
      if (isOver()) return;
      try {
        const outcome = await this.#drain(holding, peer, isOver);
        left += outcome.failed;
        if (outcome.isWhole && outcome.failed === 0)
          comparison.exhausted(holding, peer, holdings, digests);
      } catch (error) {
        if (!isOfPeer(error)) throw error;
        digests.failed(peer, error.cause);
        isUnknown = true;
        log.debug({ event: 'repair.unreachable', peer, partition, error });
      }
    }
    if (!isOver() && !isUnknown) this.#note(partition, left);
  }

  /** Fetches only the parts that one of the holders lists. What fails is left to {@link run}. */
  async runForParts({ holding, peers: [peer] }: Difference, isOver: () => boolean): Promise<void> {
    if (peer === undefined) return;
    await this.#drain(holding, peer, isOver, { isForParts: true }).catch((error: unknown) => {
      if (!isOfPeer(error)) throw error;
      this.#parts.peers.failed(peer, error.cause);
    });
  }

  /** Fetches all that a peer lists and this one lacks. */
  async #drain(
    { partition, place, others }: Holding,
    peer: PeerNumber,
    isOver: () => boolean,
    { isForParts = false } = {},
  ): Promise<{ failed: number; isWhole: boolean }> {
    const { store, transfer } = this.#parts;
    const holders = [peer, ...others.filter((other) => other !== peer)];
    const own = listing((after) => store.list(partition, after, REPAIR_LIMITS.pageCount));
    const theirs = listing((after) => this.#page(peer, partition, after));
    let failed = 0;
    let batch: ListedChunk[] = [];
    const freed: ChunkId[] = [];
    const fetchBatch = async (): Promise<void> => {
      const chunks = batch;
      batch = [];
      await forEachOf(
        chunks,
        chunks.length,
        async (listed) => {
          const outcome = await transfer.fetch(listed, holders, 'missing', place);
          if (outcome === 'failed') failed += 1;
          else this.#less(partition);
        },
        isOver,
      );
    };
    for await (const listed of missingFrom(own, theirs)) {
      const { chunk, copies, isPart } = listed;
      if (isForParts && !isPart) continue;
      if (store.isFreed(chunk)) freed.push(chunk);
      if (store.isFreed(chunk) || !isFor(place, copies) || store.length(chunk) !== undefined)
        continue;
      batch.push(listed);
      if (batch.length >= REPAIR_LIMITS.batchCount) await fetchBatch();
      if (isOver()) return { failed, isWhole: false };
    }
    await fetchBatch();
    const isNotified = freed.length === 0 || (await this.#notifyFreed(peer, freed));
    return { failed, isWhole: isNotified && !isOver() };
  }

  /**
   * Notifies a peer of freed chunks that it still lists. Either it missed their deletion, or this
   * peer missed their undeletion, so the shards are asked first. Returns false if they do not
   * reply, or if some chunks are in use and must now be fetched.
   */
  async #notifyFreed(peer: PeerNumber, all: readonly ChunkId[]): Promise<boolean> {
    const { call, log, signal, review } = this.#parts;
    const inUse = await review(all).catch((error: unknown) => {
      log.debug({ event: 'chunks.unreviewed', chunks: all.length, error });
    });
    if (inUse === undefined) return false;
    const freed = all.filter((chunk) => !inUse.has(chunk));
    for (let at = 0; at < freed.length; at += REPAIR_LIMITS.pageCount) {
      const chunks = freed.slice(at, at + REPAIR_LIMITS.pageCount);
      const options = { signal, deadlineMs: REPAIR_LIMITS.answerMsMax };
      try {
        await call(peer, 'chunk.delete', { chunks }, options);
      } catch (cause) {
        throw new PeerFailure(cause);
      }
    }
    log.info({ event: 'repair.freed', peer, chunks: freed.length });
    return inUse.size === 0;
  }

  async #page(peer: PeerNumber, partition: PartitionId, after: string): Promise<ChunkPage> {
    const header = { partition, after, count: REPAIR_LIMITS.pageCount };
    const options = { signal: this.#parts.signal, deadlineMs: REPAIR_LIMITS.answerMsMax };
    try {
      return (await this.#parts.call<ChunkPage>(peer, 'chunk.list', header, options)).header;
    } catch (cause) {
      throw new PeerFailure(cause);
    }
  }

  #less(partition: PartitionId): void {
    const count = this.#missing.get(partition);
    // The entry stays until the partition is known to be whole.
    if (count !== undefined) this.#missing.set(partition, Math.max(1, count - 1));
  }

  #note(partition: PartitionId, count: number): void {
    if (count > 0) this.#missing.set(partition, count);
    else this.#missing.delete(partition);
  }
}

/** A peer failed to send a listing, as opposed to a failure of the local store. */
class PeerFailure extends HoldfastError {
  constructor(cause: unknown) {
    super('UNREACHABLE', 'the peer gave no listing', { cause });
  }
}

function isOfPeer(error: unknown): error is PeerFailure {
  return error instanceof PeerFailure && codeOf(error.cause) !== 'SHUTTING_DOWN';
}
