/** Chooses the chunks that are worth repacking. */
import {
  type ChunkUse,
  chunkUses,
  liveBytesOf,
  pinnedUpTo,
  regionUses,
  type StateSource,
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
  /** Told how many bytes of the tree's chunks are used. */
  readonly onCounted?: (liveBytes: number) => void;
  /** Hands records on, slowly enough for clients not to notice. */
  readonly slowly: <T>(records: AsyncIterable<T> | Iterable<T>) => AsyncIterable<T>;
}

/** Chunks of which the present files show little: the emptiest of them. None when that would free too little. */
export async function sparseChunks(search: SparseSearch): Promise<Set<ChunkId>> {
  const { wastedBytesMin, repackedBytesMax } = search.limits;
  const chosen = new Set<ChunkId>();
  const { sparse, sample, share } = await candidates(search);
  if (sample.length === 0 && wastedBy(sparse) < wastedBytesMin) return chosen;
  const worthwhile = await worthCopying([...sparse, ...sample], share, search);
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
  readonly sample: readonly ChunkUse[];
  /** A chunk is sparse when less than this is used. */
  readonly share: number;
}

/**
 * The chunks with few live bytes. Snapshots count among these bytes, so in a tree that has some, any other chunk may
 * be worth copying too. Of such a tree it also takes a random sample: each chunk gets its turn, whoever leads.
 */
async function candidates(search: SparseSearch): Promise<Candidates> {
  const { state, tree, limits, second, slowly } = search;
  const hasPins = pinnedUpTo(state, tree) > 0;
  const sparse: ChunkUse[] = [];
  const sample: ChunkUse[] = [];
  let seen = 0;
  const all = { length: 0, liveBytes: 0 };
  for await (const use of slowly(chunkUses(state, tree))) {
    const isYoung = Math.abs(second - madeAtOf(use.chunk)) < limits.youngSeconds;
    if (use.liveBytes > 0) all.length += use.length;
    all.liveBytes += use.liveBytes;
    if (use.liveBytes === 0 || isYoung) continue;
    if (hasPins) {
      // Reservoir sampling (Vitter 1985, algorithm R).
      const place = ++seen <= limits.sparseChunksMax ? seen - 1 : Math.floor(Math.random() * seen);
      if (place < limits.sparseChunksMax) sample[place] = use;
    }
    if (use.liveBytes < use.length * limits.bloatedShare) sparse.push(use);
    // The newer half stays: snapshots keep old chunks, which would take the place of all others each time.
    if (sparse.length >= limits.sparseChunksMax)
      sparse.sort((a, b) => madeAtOf(b.chunk) - madeAtOf(a.chunk)).splice(sparse.length / 2);
  }
  search.onCounted?.(all.liveBytes);
  const isBloated = all.length > all.liveBytes * limits.bloatedTimes;
  const share = isBloated ? limits.bloatedShare : limits.sparseShare;
  return { sparse: sparse.filter((use) => use.liveBytes < use.length * share), sample, share };
}

/** Those of which the present files show little enough. In the result, only these bytes count as live. */
async function worthCopying(
  uses: readonly ChunkUse[],
  sparseShare: number,
  { state, tree, limits, slowly }: SparseSearch,
): Promise<ChunkUse[]> {
  const tallies = new Map(
    uses.map(({ chunk, length }) => [chunk, { length, shown: 0, unpinned: 0 }]),
  );
  for await (const { chunks, isPinned } of slowly(regionUses(state, tree))) {
    for (const [chunk, bytes] of chunks) {
      const tally = tallies.get(chunk);
      if (tally === undefined) continue;
      tally.shown += bytes;
      if (!isPinned) tally.unpinned += bytes;
    }
  }
  const sparse = tallies
    .entries()
    .filter(([, { length, shown }]) => shown > 0 && shown < length * sparseShare);
  const found: ChunkUse[] = [];
  for await (const [chunk, { length, shown, unpinned }] of slowly(sparse)) {
    // Read again: more may have been overwritten during the look.
    const liveBytes = liveBytesOf(state, tree, chunk);
    const share = liveBytes > unpinned ? limits.pinnedShare : sparseShare;
    if (liveBytes > 0 && shown < length * share)
      found.push({ chunk, length, liveBytes: Math.min(shown, liveBytes), share: 1 });
  }
  return found;
}

function wastedBy(uses: readonly ChunkUse[]): number {
  return uses.reduce((sum, { length, liveBytes }) => sum + length - liveBytes, 0);
}
