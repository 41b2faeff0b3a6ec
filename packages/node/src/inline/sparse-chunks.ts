/** Chooses the chunks that are worth repacking. */
import {
  type ChunkUse,
  chunkUses,
  liveBytesOf,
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
  /** Hands records on, slowly enough for clients not to notice. */
  readonly slowly: <T>(records: AsyncIterable<T> | Iterable<T>) => AsyncIterable<T>;
}

/** Chunks of which little is used, and that no snapshot keeps: the emptiest of them. None when that would free too little. */
export async function sparseChunks(search: SparseSearch): Promise<Set<ChunkId>> {
  const { wastedBytesMin, repackedBytesMax } = search.limits;
  const chosen = new Set<ChunkId>();
  const all = await candidates(search);
  if (wastedBy(all) < wastedBytesMin) return chosen;
  const loose = await withoutPinned(all, search);
  if (wastedBy(loose) < wastedBytesMin) return chosen;
  loose.sort((a, b) => a.liveBytes / a.length - b.liveBytes / b.length);
  let bytes = 0;
  for (const { chunk, liveBytes } of loose) {
    chosen.add(chunk);
    bytes += liveBytes;
    if (bytes >= repackedBytesMax) break;
  }
  return chosen;
}

async function candidates({
  state,
  tree,
  limits,
  second,
  slowly,
}: SparseSearch): Promise<ChunkUse[]> {
  const found: ChunkUse[] = [];
  for await (const use of slowly(chunkUses(state, tree))) {
    const isSparse = use.liveBytes > 0 && use.liveBytes < use.length * limits.sparseShare;
    const isYoung = Math.abs(second - madeAtOf(use.chunk)) < limits.youngSeconds;
    if (!isSparse || isYoung) continue;
    found.push(use);
    // The newer half stays: snapshots keep old chunks, which would take the place of all others each time.
    if (found.length >= limits.sparseChunksMax)
      found.sort((a, b) => madeAtOf(b.chunk) - madeAtOf(a.chunk)).splice(found.length / 2);
  }
  return found;
}

/** Those whose live bytes are all in regions that no snapshot sees. */
async function withoutPinned(
  uses: readonly ChunkUse[],
  { state, tree, slowly }: SparseSearch,
): Promise<ChunkUse[]> {
  const shown = new Map(uses.map(({ chunk }) => [chunk, 0]));
  for await (const { chunks, isPinned } of slowly(regionUses(state, tree))) {
    for (const [chunk, bytes] of isPinned ? [] : chunks) {
      const before = shown.get(chunk);
      if (before !== undefined) shown.set(chunk, before + bytes);
    }
  }
  const loose: ChunkUse[] = [];
  for await (const { chunk, length } of slowly(uses)) {
    // Read again: more may have been overwritten during the look.
    const liveBytes = liveBytesOf(state, tree, chunk);
    if (liveBytes > 0 && liveBytes <= (shown.get(chunk) ?? 0))
      loose.push({ chunk, length, liveBytes });
  }
  return loose;
}

function wastedBy(uses: readonly ChunkUse[]): number {
  return uses.reduce((sum, { length, liveBytes }) => sum + length - liveBytes, 0);
}
