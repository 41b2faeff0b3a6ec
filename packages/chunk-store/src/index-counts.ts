/** Reads the whole index once, checks it, and counts what it has. That takes most of a start. */
import type { ChunkId } from '@holdfast/protocol';
import type { ChunkIndex } from './chunk-index.ts';
import { PartitionDigests } from './digests.ts';
import { RECORD_ALIGNMENT, storedLength } from './record.ts';
import { SegmentSpace } from './segment-space.ts';

/** What an index says, beside the segments that there are. */
export interface IndexCounts {
  /** The live bytes. No dead ones are counted yet. */
  readonly space: SegmentSpace;
  readonly digests: PartitionDigests;
  /** Chunks whose record begins behind the end of its segment, or in one that is gone. */
  readonly missing: ChunkId[];
  readonly missingSegments: Set<number>;
  /** Chunks whose marker lies in a segment that is gone. */
  readonly missingMarkers: ChunkId[];
  /** Chunks whose record ends behind the end of its segment. */
  readonly cut: ChunkId[];
}

/** `sizes`: the bytes of each segment. Throws as ChunkIndex.verify. */
export async function countIndex(
  index: ChunkIndex,
  sizes: ReadonlyMap<number, number>,
): Promise<IndexCounts> {
  const [space, digests] = [new SegmentSpace(), new PartitionDigests()];
  const counts: IndexCounts = {
    space,
    digests,
    missing: [],
    missingSegments: new Set(),
    missingMarkers: [],
    cut: [],
  };
  for (const segment of sizes.keys()) space.dead(segment, 0);
  await index.verify({
    place(chunk, place) {
      const size = sizes.get(place.segment);
      if (size === undefined) counts.missingSegments.add(place.segment);
      if (size === undefined || place.offset >= size) counts.missing.push(chunk);
      else if (place.offset + RECORD_ALIGNMENT + storedLength(place) > size) counts.cut.push(chunk);
      space.addCopy(place);
      digests.changed(chunk, undefined, place.copies);
    },
    marker(chunk, marker) {
      if (!sizes.has(marker.segment)) counts.missingMarkers.push(chunk);
      // One whose chunk's record is gone is needed no more: dead, as the rest of the segment.
      space.addMarker(marker);
      space.retain(marker);
    },
  });
  return counts;
}
