/** Deletes objects of the bucket. Nothing else does. */
import type { ChunkBucket } from '@holdfast/chunk-bucket';
import { type ChunkId, HoldfastError, LIMITS } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/waiting';

/** Orphans that are remembered from one sweep to the next. The others wait for a later one. */
const SUSPECTS_MAX = 1_000_000;
const DELETIONS_IN_FLIGHT = 8;

/** What {@link BucketSweep} works with. */
export interface BucketSweepParts {
  /** Those of the chunks that no shard knows, or ever will: see OrphanSearch.among. Throws in doubt. */
  readonly orphansAmong: (chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
  /** The mark of this incarnation of the cluster. */
  readonly mark: () => string;
}

type SweptBucket = Pick<ChunkBucket, 'list' | 'remove' | 'marksBesides'>;

/**
 * An object goes only when its chunk was an orphan in two sweeps in a row. Whether stubs name it is never asked, so no race with
 * a peer that archives, repairs or returns can lose data. The time between two sweeps is the time in which a deletion can be undone.
 *
 * After a recovery, neither side knows what the other needs. So nothing goes while the bucket has the mark of another incarnation.
 */
export class BucketSweep {
  readonly #parts: BucketSweepParts;
  #suspects: ReadonlySet<ChunkId> = new Set();

  constructor(parts: BucketSweepParts) {
    this.#parts = parts;
  }

  /** Goes through the bucket once, and resolves with the number of deleted objects. After a failure, no chunk counts as seen. */
  async run(bucket: SweptBucket): Promise<number> {
    const [before, suspects] = [this.#suspects, new Set<ChunkId>()];
    this.#suspects = new Set();
    await this.#refuseShared(bucket);
    let deleted = 0;
    for await (const batch of batchesOf(bucket)) {
      const orphans = await this.#parts.orphansAmong(batch);
      const due = orphans.filter((chunk) => before.has(chunk));
      // A sweep of a large bucket takes hours.
      if (due.length > 0) await this.#refuseShared(bucket);
      await mapInParallel(due, DELETIONS_IN_FLIGHT, (chunk) => bucket.remove(chunk));
      deleted += due.length;
      for (const chunk of orphans)
        if (!before.has(chunk) && suspects.size < SUSPECTS_MAX) suspects.add(chunk);
    }
    this.#suspects = suspects;
    return deleted;
  }

  async #refuseShared(bucket: SweptBucket): Promise<void> {
    if ((await bucket.marksBesides(this.#parts.mark())).length === 0) return;
    throw new HoldfastError(
      'CONFLICT',
      "hosts on the other side of a recovery, or a copy of this cluster, may need objects of the bucket, so none is deleted; see 'holdfast bucket claim --help'",
    );
  }
}

async function* batchesOf(bucket: SweptBucket): AsyncGenerator<ChunkId[]> {
  let batch: ChunkId[] = [];
  for await (const { chunk } of bucket.list()) {
    if (batch.push(chunk) < LIMITS.knownChunksMax) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}
