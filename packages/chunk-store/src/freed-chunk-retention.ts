/** Decides how long the bytes of deleted chunks stay on the disk, so that they can be undeleted. */

import type { FreeSpace } from './free-space.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import type { SegmentSpace } from './segment-space.ts';

/** What {@link Retention} works with. */
export interface RetentionParts {
  readonly space: SegmentSpace;
  readonly freeSpace: Pick<FreeSpace, 'unpromised'>;
  /** Milliseconds for which the bytes of a freed chunk stay. */
  readonly retentionMs: number;
  /** Milliseconds since the epoch. */
  readonly nowMs: () => number;
}

/**
 * Says which segments have to stay for the sake of freed chunks in them, which can be brought back. All
 * that is kept in this way is at most a tenth of the disk, and half as much as is free; beyond that nothing
 * is held.
 */
export class Retention {
  readonly #parts: RetentionParts;

  constructor(parts: RetentionParts) {
    this.#parts = parts;
  }

  /** Looks at the disk once; the answer is asked for each segment. */
  async held(): Promise<(segment: number) => boolean> {
    const { space, freeSpace, retentionMs, nowMs } = this.#parts;
    const { freeBytes, totalBytes } = await freeSpace.unpromised();
    const { retainedOfDisk, retainedOfFree } = CHUNK_STORE_LIMITS;
    const bytesMax = Math.min(totalBytes * retainedOfDisk, freeBytes * retainedOfFree);
    if (space.retainedBytes > bytesMax) return () => false;
    const nowS = Math.floor(nowMs() / 1000);
    return (segment) => {
      const freedAt = space.lastFreedAt(segment, nowS);
      return freedAt !== undefined && nowS - freedAt < retentionMs / 1000;
    };
  }
}
