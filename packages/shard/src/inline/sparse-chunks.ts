/** Chooses the chunks that are worth repacking, among those that no snapshot shows. */
import {
  type ChunkUse,
  chunkUses,
  liveBytesOf,
  pinnedUpTo,
  regionUses,
  type StateSource,
  usedBytesOf,
} from '@holdfast/metadata';
import { type ChunkId, madeAtOf, type VolumeNumber } from '@holdfast/protocol';
import type { InlineLimits } from './limits.ts';

/** One look through a tree. */
export interface SparseSearch {
  readonly state: StateSource;
  readonly tree: VolumeNumber;
  readonly limits: InlineLimits;
  /** Seconds since the epoch. */
  readonly second: number;
  /** Told how many bytes of the tree's chunks its files use. */
  readonly onCounted?: (liveBytes: number) => void;
  /** Hands records on, slowly enough for clients not to notice. */
  readonly slowly: <T>(records: AsyncIterable<T> | Iterable<T>) => AsyncIterable<T>;
}

/** Chunks of which the present files show little: the emptiest of them. None when that would free too little. */
export async function sparseChunks(search: SparseSearch): Promise<Set<ChunkId>> {
  const { wastedBytesMin, repackedBytesMax } = search.limits;
  const chosen = new Set<ChunkId>();
  const { sparse, share } = await candidates(search);
  if (wastedBy(sparse) < wastedBytesMin) return chosen;
  const worthwhile = await worthCopying(sparse, share, search);
  if (wastedBy(worthwhile) < wastedBytesMin) return chosen;
  worthwhile.sort((a, b) => a.liveBytes / a.length - b.liveBytes / b.length);
  let bytes = 0;
  for (const { chunk, liveBytes } of worthwhile) {
    chosen.add(chunk);
    bytes += liveBytes;
    if (bytes >= repackedBytesMax) break;
  }
  return chosen;
}

interface Candidates {
  readonly sparse: readonly ChunkUse[];
  /** A chunk is sparse when less than this is used. */
  readonly share: number;
}

/** The chunks with few live bytes. */
async function candidates(search: SparseSearch): Promise<Candidates> {
  const { state, tree, limits, second, slowly } = search;
  const sparse: ChunkUse[] = [];
  let [liveBytes, wastedBytes] = [0, 0];
  for await (const use of slowly(chunkUses(state, tree))) {
    if (use.liveBytes === 0) continue;
    liveBytes += use.liveBytes;
    wastedBytes += Math.max(0, use.length - use.liveBytes);
    const isYoung = Math.abs(second - madeAtOf(use.chunk)) < limits.youngSeconds;
    if (!isYoung && isBelow(use, limits.bloatedShare)) sparse.push(use);
    // The newer half stays: snapshots keep old chunks, which would take the place of all others each time.
    if (sparse.length >= limits.sparseChunksMax)
      sparse.sort((a, b) => madeAtOf(b.chunk) - madeAtOf(a.chunk)).splice(sparse.length / 2);
  }
  // Live bytes count once more for each snapshot, and hide the waste of their chunks.
  const fileBytes = Math.min(liveBytes, usedBytesOf(state, tree));
  const hiddenShare = pinnedUpTo(state, tree) > 0 ? limits.pinnedWasteShare : 0;
  search.onCounted?.(fileBytes);
  const isBloated = wastedBytes > fileBytes * (limits.bloatedTimes - 1 - hiddenShare);
  const share = isBloated ? limits.bloatedShare : limits.sparseShare;
  return { sparse: sparse.filter((use) => isBelow(use, share)), share };
}

/** Those of which only the present files show anything, and little enough. */
async function worthCopying(
  uses: readonly ChunkUse[],
  share: number,
  { state, tree, slowly }: SparseSearch,
): Promise<ChunkUse[]> {
  const unpinned = new Map(uses.map(({ chunk }) => [chunk, 0]));
  for await (const { chunks, isPinned } of slowly(regionUses(state, tree)))
    for (const [chunk, bytes] of isPinned ? [] : chunks) {
      const before = unpinned.get(chunk);
      if (before !== undefined) unpinned.set(chunk, before + bytes);
    }
  const found: ChunkUse[] = [];
  for await (const use of slowly(uses)) {
    // Read again: more may have been overwritten during the look.
    const now = { ...use, liveBytes: liveBytesOf(state, tree, use.chunk) };
    const isUnpinned = now.liveBytes <= (unpinned.get(use.chunk) ?? 0);
    if (now.liveBytes > 0 && isUnpinned && isBelow(now, share)) found.push(now);
  }
  return found;
}

/** Whether less than a share of a chunk would be copied, if each of its holders needs as much as this tree. */
function isBelow({ liveBytes, holders, length }: ChunkUse, share: number): boolean {
  return liveBytes * holders < length * share;
}

function wastedBy(uses: readonly ChunkUse[]): number {
  return uses.reduce((sum, { length, liveBytes }) => sum + length - liveBytes, 0);
}
