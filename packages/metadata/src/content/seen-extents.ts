/** Compares the extents that a caller read earlier with the file's current ones. */
import type { ExtentWrite } from '@holdfast/protocol';
import type { PieceSource } from './pieces.ts';

/** A half-open range of a file. */
type Range = readonly [from: number, to: number];

/** The extents that a caller read earlier. */
export class SeenExtents {
  /** Ascending and without overlaps. */
  readonly #extents: readonly ExtentWrite[];

  constructor(extents: readonly ExtentWrite[]) {
    this.#extents = extents.toSorted((a, b) => a.offset - b.offset);
  }

  /**
   * The parts of [from, to) whose source is still the one that was seen. `source` is the current
   * source at `from`, or undefined for a hole. Zeros match whether allocated or not; inline bytes
   * never match.
   */
  unchanged(from: number, to: number, source: PieceSource | undefined): Range[] {
    const found: Range[] = [];
    for (let index = this.#indexAt(from); index < this.#extents.length; index++) {
      const seen = this.#extents[index] as ExtentWrite;
      if (seen.offset >= to) break;
      if (!isSame(seen, from, source)) continue;
      found.push([Math.max(from, seen.offset), Math.min(to, seen.offset + seen.length)]);
    }
    return found;
  }

  /** Index of the first extent that ends after `at`. */
  #indexAt(at: number): number {
    let low = 0;
    let high = this.#extents.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { offset, length } = this.#extents[middle] as ExtentWrite;
      if (offset + length <= at) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Whether a seen extent matches `source`, which begins at file offset `at`. */
function isSame(seen: ExtentWrite, at: number, source: PieceSource | undefined): boolean {
  if (seen.source.kind === 'zero') return source === undefined || source.kind === 'zero';
  if (seen.source.kind !== 'chunk' || source?.kind !== 'chunk') return false;
  // It must be the same chunk, at the same alignment in the file.
  const isAligned = seen.source.chunkOffset - seen.offset === source.offset - at;
  return seen.source.chunk === source.chunk && isAligned;
}
