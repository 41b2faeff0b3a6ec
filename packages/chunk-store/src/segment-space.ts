/** Counts live and dead bytes for each segment, and says which segment to compact next. */
import type { ChunkPlace, DeletionMarker } from './chunk-index.ts';
import { archivedBytes, codedBytes, recordBytes, recordSize, savedBytes } from './record.ts';

/** Bytes in use and not in use any more, by segment. */
export class SegmentSpace {
  readonly #segments = new Map<number, { live: number; dead: number }>();
  /** Records of freed chunks, which can be brought back: their bytes are among the dead ones. */
  readonly #retained = new Map<number, { bytes: number; freedAt: number }>();
  /** For each segment: the segments with markers of its chunks, and how many each has. */
  readonly #markers = new Map<number, Map<number, number>>();

  #savedBytes = 0;
  #archivedBytes = 0;
  #codedBytes = 0;

  /** A chunk's record is live. */
  addCopy(place: ChunkPlace): void {
    this.lived(place.segment, recordSize(place));
    this.#savedBytes += savedBytes(place);
    this.#archivedBytes += archivedBytes(place);
    this.#codedBytes += codedBytes(place);
  }

  /** The opposite of {@link addCopy}. */
  removeCopy(place: ChunkPlace): void {
    this.died(place.segment, recordSize(place));
    this.#savedBytes -= savedBytes(place);
    this.#archivedBytes -= archivedBytes(place);
    this.#codedBytes -= codedBytes(place);
  }

  /** Bytes that the live records would take more if none were compressed. */
  get savedBytes(): number {
    return this.#savedBytes;
  }

  /** Bytes that they would take more if none were stubs. */
  get archivedBytes(): number {
    return this.#archivedBytes;
  }

  /** Bytes that they would take more if none were parts. */
  get codedBytes(): number {
    return Math.max(0, this.#codedBytes);
  }

  lived(segment: number, bytes: number): void {
    this.#of(segment).live += bytes;
  }

  /** A record that was live is so no more. */
  died(segment: number, bytes: number): void {
    const space = this.#of(segment);
    space.live = Math.max(0, space.live - bytes);
    space.dead += bytes;
  }

  /** A record that never was live: a tombstone, a torn or superseded one. */
  dead(segment: number, bytes: number): void {
    this.#of(segment).dead += bytes;
  }

  /** Whether the segment exists, as far as is known. */
  has(segment: number): boolean {
    return this.#segments.has(segment);
  }

  /** A marker's record is live while the original segment of its chunk exists. False: that is gone, and nothing was counted. */
  addMarker({ segment, originalSegment }: DeletionMarker): boolean {
    if (!this.has(originalSegment)) return false;
    const counts = this.#markers.get(originalSegment) ?? new Map<number, number>();
    this.#markers.set(originalSegment, counts.set(segment, (counts.get(segment) ?? 0) + 1));
    this.lived(segment, recordBytes(0));
    return true;
  }

  /** The opposite of {@link addMarker}. */
  removeMarker({ segment, originalSegment }: DeletionMarker): void {
    const counts = this.#markers.get(originalSegment);
    const count = counts?.get(segment);
    if (counts === undefined || count === undefined) return;
    if (count > 1) counts.set(segment, count - 1);
    else counts.delete(segment);
    this.died(segment, recordBytes(0));
  }

  /** The segment was deleted, so the markers of its chunks are dead. */
  forget(segment: number): void {
    for (const [other, count] of this.#markers.get(segment) ?? [])
      if (this.has(other)) this.died(other, count * recordBytes(0));
    this.#markers.delete(segment);
    this.#segments.delete(segment);
    this.#retained.delete(segment);
  }

  /** A chunk was freed, and its record is still there. */
  retain({ place, freedAt = 0 }: DeletionMarker): void {
    if (place === undefined || !this.has(place.segment)) return;
    const retained = this.#retained.get(place.segment) ?? { bytes: 0, freedAt: 0 };
    retained.bytes += recordSize(place);
    retained.freedAt = Math.max(retained.freedAt, freedAt);
    this.#retained.set(place.segment, retained);
  }

  /** The opposite of {@link retain}. */
  drop({ place }: DeletionMarker): void {
    const retained = place && this.#retained.get(place.segment);
    if (place === undefined || retained === undefined) return;
    retained.bytes -= recordSize(place);
    if (retained.bytes <= 0) this.#retained.delete(place.segment);
  }

  /**
   * When the last of the freed chunks in a segment was freed, in seconds since the epoch; undefined when
   * there are none. Times to come, of a clock that was ahead, count as `nowS` from now on.
   */
  lastFreedAt(segment: number, nowS: number): number | undefined {
    const retained = this.#retained.get(segment);
    if (retained === undefined) return undefined;
    retained.freedAt = Math.min(retained.freedAt, nowS);
    return retained.freedAt;
  }

  /** Bytes of freed chunks that can still be brought back. */
  get retainedBytes(): number {
    let sum = 0;
    for (const { bytes } of this.#retained.values()) sum += bytes;
    return sum;
  }

  /** The same of one segment. */
  retainedIn(segment: number): number {
    return this.#retained.get(segment)?.bytes ?? 0;
  }

  of(segment: number): { readonly live: number; readonly dead: number } {
    return this.#segments.get(segment) ?? { live: 0, dead: 0 };
  }

  segments(): Iterable<number> {
    return this.#segments.keys();
  }

  get liveBytes(): number {
    let sum = 0;
    for (const space of this.#segments.values()) sum += space.live;
    return sum;
  }

  /** The part of the live bytes that only says that chunks are gone. */
  get markerBytes(): number {
    let sum = 0;
    for (const counts of this.#markers.values())
      for (const [segment, count] of counts) if (this.has(segment)) sum += count;
    return sum * recordBytes(0);
  }

  get totalBytes(): number {
    let sum = 0;
    for (const space of this.#segments.values()) sum += space.live + space.dead;
    return sum;
  }

  #of(segment: number): { live: number; dead: number } {
    return this.#segments.getOrInsertComputed(segment, () => ({ live: 0, dead: 0 }));
  }
}

/** The closed, eligible segment with the largest dead part, if that is more than `deadFraction`. */
export function compactionCandidate(
  space: SegmentSpace,
  growing: number,
  deadFraction: number,
  isEligible: (segment: number, live: number) => boolean,
): number | undefined {
  let best: number | undefined;
  let bestFraction = deadFraction;
  for (const segment of space.segments()) {
    const { live, dead } = space.of(segment);
    const fraction = dead / Math.max(1, live + dead);
    if (segment < growing && fraction > bestFraction && isEligible(segment, live)) {
      best = segment;
      bestFraction = fraction;
    }
  }
  return best;
}
