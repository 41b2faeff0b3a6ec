/** Finds out whether another place has all that is archived. */

import { type ChunkId, PARTITION_COUNT } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/runtime';
import type { ChunkBucket } from './objects/chunk-bucket.ts';

/** The first two digits of chunk ids. They cut a bucket into parts that fit into memory, and can be listed side by side. */
const PREFIXES = Array.from({ length: PARTITION_COUNT / 256 }, (_, high) =>
  high.toString(16).padStart(2, '0'),
);
const LISTINGS_IN_FLIGHT = 8;

/**
 * How many archived chunks have no object in `next`. It is 0 if `present` has lost all of these too, since nobody could copy
 * them. Throws BUCKET_FAILED for `next`, and what `stubs` throws.
 */
export async function countMissingObjects(
  stubs: (prefix: string) => Promise<ReadonlySet<ChunkId>>,
  next: Pick<ChunkBucket, 'list'>,
  present: Pick<ChunkBucket, 'isLost'> | undefined,
): Promise<number> {
  let [count, areAllLost] = [0, true];
  await mapInParallel(PREFIXES, LISTINGS_IN_FLIGHT, async (prefix) => {
    const missing = new Set(await stubs(prefix));
    if (missing.size === 0) return;
    for await (const { chunk } of next.list(prefix)) missing.delete(chunk);
    count += missing.size;
    for (const chunk of missing)
      if (areAllLost && !(await present?.isLost(chunk, false).catch(() => false)))
        areAllLost = false;
  });
  return areAllLost ? 0 : count;
}
