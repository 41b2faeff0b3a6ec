/** Says what has to be read of chunks for some extents of a file. */
import { type ChunkId, type Extent, LIMITS } from '@holdfast/protocol';

/** Bytes [from, to) of one chunk, which are read at once. */
export interface ChunkRange {
  readonly chunk: ChunkId;
  readonly chunkLength: number;
  readonly from: number;
  to: number;
}

/** Bytes between two parts of a chunk that are read with them: a checksum is over as many anyway. */
const GAP_BYTES = LIMITS.checksumBlockBytes;

/** Parts that lie near each other become one range. Chunks come in the order in which the extents first name them. */
export function chunkRangesOf(extents: readonly Extent[]): ChunkRange[] {
  const wanted = extents.flatMap(({ source, length }) => {
    if (source.kind !== 'chunk') return [];
    const { chunk, chunkLength, chunkOffset } = source;
    return { chunk, chunkLength, from: chunkOffset, to: chunkOffset + length };
  });
  return [...Map.groupBy(wanted, ({ chunk }) => chunk).values()].flatMap(joined);
}

function joined(ofOneChunk: readonly ChunkRange[]): ChunkRange[] {
  const ranges: ChunkRange[] = [];
  for (const range of ofOneChunk.toSorted((a, b) => a.from - b.from)) {
    const last = ranges.at(-1);
    if (last === undefined || range.from > last.to + GAP_BYTES) ranges.push(range);
    else last.to = Math.max(last.to, range.to);
  }
  return ranges;
}
