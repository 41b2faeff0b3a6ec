/** Deletes objects of the bucket. Nothing else does. */

import { type ChunkId, LIMITS } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/runtime';
import type { ChunkBucket } from './objects/chunk-bucket.ts';

/** Orphans that are remembered from one sweep to the next. The others wait for a later one. */
const SUSPECTS_MAX = 1_000_000;
const DELETIONS_IN_FLIGHT = 8;

/** What {@link BucketSweep} works with. */
export interface BucketSweepParts {
  /** Those of the chunks that no shard knows, or ever will: see OrphanSearch.among. Throws in doubt. */
  readonly orphansAmong: (chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
  /** Whether no copy of the cluster, and no other side of a recovery, may need objects. Throws in doubt. */
  readonly isAlone: (bucket: ChunkBucket) => Promise<boolean>;
}

/** Objects that a sweep has deleted, and those that it has kept only because others may need them. */
export interface SweptObjects {
  readonly deleted: number;
  readonly kept: number;
}

/**
 * An object goes only when its chunk was an orphan in two sweeps in a row. Whether stubs name it is never asked, so no race with
 * a peer that archives, repairs or returns can lose data. The time between two sweeps is the time in which a deletion can be undone.
 */
export class BucketSweep {
  readonly #parts: BucketSweepParts;
  #suspects: ReadonlySet<ChunkId> = new Set();

  constructor(parts: BucketSweepParts) {
    this.#parts = parts;
  }

  /** Goes through the bucket once. After a failure, or beside others, no chunk counts as seen. */
  async run(bucket: ChunkBucket): Promise<SweptObjects> {
    const [before, suspects] = [this.#suspects, new Set<ChunkId>()];
    this.#suspects = new Set();
    let isAlone = await this.#parts.isAlone(bucket);
    let [deleted, kept] = [0, 0];
    for await (const batch of batchesOf(bucket)) {
      const orphans = await this.#parts.orphansAmong(batch);
      const due = orphans.filter((chunk) => before.has(chunk));
      // A sweep of a large bucket takes hours.
      if (due.length > 0) isAlone &&= await this.#parts.isAlone(bucket);
      if (!isAlone) {
        kept += orphans.length;
        continue;
      }
      await mapInParallel(due, DELETIONS_IN_FLIGHT, (chunk) => bucket.remove(chunk));
      deleted += due.length;
      for (const chunk of orphans)
        if (!before.has(chunk) && suspects.size < SUSPECTS_MAX) suspects.add(chunk);
    }
    if (isAlone) this.#suspects = suspects;
    return { deleted, kept };
  }
}

async function* batchesOf(bucket: ChunkBucket): AsyncGenerator<ChunkId[]> {
  let batch: ChunkId[] = [];
  for await (const { chunk } of bucket.list()) {
    if (batch.push(chunk) < LIMITS.knownChunksMax) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}
