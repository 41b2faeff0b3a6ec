import type { Courier } from './courier.ts';
import type { WritersClock } from './steps.ts';

/** What a run is about. */
export interface RunOptions {
  readonly quotaBytes: number;
  readonly quotaInodes: number;
  /** Offsets so far apart that content is deleted in slices. */
  readonly isFar: boolean;
  readonly reclaimKeys: number;
  /** Files that are there from the start. */
  readonly fileCount?: number;
  readonly clock?: WritersClock;
  readonly courier?: Courier;
  /** Sessions hold the volume exclusively when they change it. */
  readonly isHeld?: boolean;
  /** Trees may be flattened, so only a whole family can tell which chunks are needed. */
  readonly isFlattened?: boolean;
}
