/** Counts the bytes that a volume takes with all its snapshots. */
import type { ViewAnswers } from '@holdfast/protocol';
import { chunkUses } from '../content/chunk-use.ts';
import type { Context } from '../context.ts';
import { KIND, kindRange } from '../format/keys.ts';
import { BLOB } from '../format/records.ts';
import { allTrees } from '../snapshots/trees.ts';
import type { StateSource } from '../state/state.ts';
import { wholeRange } from '../state/whole-range.ts';

/**
 * Counts one copy of the data, not each replica. What a clone inherits counts for its base, and
 * trees that were flattened divide the chunks that they share.
 */
export async function storedBytes(
  state: StateSource,
  { transaction, home }: Context,
): Promise<ViewAnswers['stored-bytes']> {
  let bytes = 0;
  for (const tree of allTrees(transaction, home)) {
    for await (const { length, liveBytes, share } of chunkUses(state, tree))
      if (liveBytes > 0) bytes += length * share;
    // Small writes that have not moved into a chunk yet.
    for await (const [, record] of wholeRange(state, kindRange(tree, KIND.blob)))
      bytes += BLOB.decode(record).bytes.length;
  }
  return { bytes: Math.round(bytes) };
}
