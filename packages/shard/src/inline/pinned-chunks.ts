/** Chooses what to copy out of chunks that snapshots show. */
import {
  type ChunkUse,
  chunkUses,
  type HeldRange,
  heldRanges,
  pinnedUpTo,
} from '@holdfast/metadata';
import type { ChunkId } from '@holdfast/protocol';
import type { SparseSearch } from './sparse-chunks.ts';

/** What a range counts for at least, so that a limit of bytes also bounds the number of ranges in memory. */
const RANGE_BYTES_MIN = 4_096;

type PinnedSearch = Pick<SparseSearch, 'state' | 'tree' | 'limits' | 'slowly'>;

/** A range that is to be copied. */
export interface PinnedRange extends HeldRange {
  readonly content: number;
  readonly region: number;
  readonly chunkLength: number;
  /** In all versions of its region. */
  readonly pieces: number;
}

interface Tally {
  readonly length: number;
  readonly holders: number;
  /** Of all holders, if each needs as much as this tree. */
  heldBytes: number;
  costBytes: number;
  isPinned: boolean;
  isInherited: boolean;
}

/**
 * What files and snapshots show of the emptiest such chunks, of as many as bring the waste within its share of the files. Ranges that will
 * be freed together are neighbours, so that their new chunks go as a whole. `hasMore`: that is not all that should be copied.
 */
export async function pinnedRanges(
  search: PinnedSearch,
): Promise<{ readonly ranges: PinnedRange[]; readonly hasMore: boolean }> {
  const { limits } = search;
  const { sample, share } = await sampleOf(search);
  const { tallies, presentBytes } = await talliesOf(sample, search);
  const sparse = [...tallies]
    .filter(([, { isPinned, isInherited }]) => isPinned && !isInherited)
    .sort(([, a], [, b]) => a.heldBytes / a.length - b.heldBytes / b.length);
  const wasted = sparse.reduce((sum, [, { length, heldBytes }]) => sum + length - heldBytes, 0);
  const excessBytes = wasted - presentBytes * limits.pinnedWasteShare * share;
  const chosen = new Map<ChunkId, number>();
  let [freedBytes, copiedBytes] = [0, 0];
  for (const [chunk, { length, heldBytes, costBytes }] of sparse) {
    if (freedBytes >= excessBytes || heldBytes >= length * limits.denseShare) break;
    if (copiedBytes >= limits.pinnedBytesMax) break;
    chosen.set(chunk, length);
    freedBytes += length - heldBytes;
    copiedBytes += costBytes;
  }
  if (freedBytes < limits.wastedBytesMin * share) return { ranges: [], hasMore: false };
  const hasMore = share < 1 || copiedBytes >= limits.pinnedBytesMax;
  return { ranges: await rangesIn(chosen, search), hasMore };
}

/** Chunks in use, and which share of all they are. They are drawn at random, so each gets its turn, whoever leads. */
async function sampleOf({
  state,
  tree,
  limits,
  slowly,
}: PinnedSearch): Promise<{ sample: ChunkUse[]; share: number }> {
  const sample: ChunkUse[] = [];
  let seen = 0;
  for await (const use of slowly(chunkUses(state, tree))) {
    if (use.liveBytes === 0) continue;
    // Reservoir sampling (Vitter 1985, algorithm R).
    const place = ++seen <= limits.sparseChunksMax ? seen - 1 : Math.floor(Math.random() * seen);
    if (place < limits.sparseChunksMax) sample[place] = use;
  }
  return { sample, share: seen === 0 ? 1 : sample.length / seen };
}

async function talliesOf(
  sample: readonly ChunkUse[],
  search: PinnedSearch,
): Promise<{ tallies: Map<ChunkId, Tally>; presentBytes: number }> {
  const newestPin = pinnedUpTo(search.state, search.tree);
  const none = { heldBytes: 0, costBytes: 0, isPinned: false, isInherited: false };
  const tallies = new Map(sample.map(({ chunk, length, holders }) => [chunk, { ...none, length, holders }]));
  let presentBytes = 0;
  for await (const held of heldRanges({ ...search, isWanted: (chunk) => tallies.has(chunk) })) {
    presentBytes += held.presentBytes;
    for (const { chunk, length, birth } of held.ranges) {
      const tally = tallies.get(chunk) as Tally;
      tally.heldBytes = Math.min(tally.length, tally.heldBytes + length * tally.holders);
      tally.costBytes += Math.max(length, RANGE_BYTES_MIN);
      tally.isPinned ||= birth <= newestPin;
      tally.isInherited ||= held.inherited.has(chunk);
    }
  }
  return { tallies, presentBytes };
}

/** `lengths`: of the chosen chunks. */
async function rangesIn(
  lengths: ReadonlyMap<ChunkId, number>,
  search: PinnedSearch,
): Promise<PinnedRange[]> {
  const found: PinnedRange[] = [];
  const isWanted = (chunk: ChunkId): boolean => lengths.has(chunk);
  for await (const { content, region, pieces, ranges } of heldRanges({ ...search, isWanted }))
    for (const range of ranges)
      found.push({
        ...range,
        content,
        region,
        pieces,
        chunkLength: lengths.get(range.chunk) as number,
      });
  // The order within one death stays: that of the files.
  return found.sort((a, b) => Number(a.death > b.death) - Number(a.death < b.death));
}
