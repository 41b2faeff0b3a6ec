/** The trash: removed volumes, which can be brought back until their time is over. */
import { bytesText, countText } from '../text/texts.ts';

/**
 * Operations that put a volume into the trash and take it out. All are internal, and again: success, no change.
 * `turn` grows with each way in, out, or to the end: one that comes late, after the next one, is refused (CONFLICT).
 * A removal that was refused once stays refused in its turn.
 */
export type TrashOperation =
  /**
   * Makes the volume unreachable and keeps all that it has. ENOTEMPTY as with 'destroy-volume', DELEGATED; clones
   * are in nobody's way.
   */
  | { readonly op: 'trash-volume'; readonly force: boolean; readonly turn: number }
  /** Makes it reachable again, under this name. */
  | { readonly op: 'untrash-volume'; readonly name: string; readonly turn: number };

/** A volume's time in the trash. Times are ISO 8601. */
export interface TrashRecord {
  readonly removedAt: string;
  /** When it is deleted for good; earlier when space is short. */
  readonly until: string;
  /** Snapshots that it has. */
  readonly snapshots: number;
  /** Of its last way into the trash or out of it: see {@link TrashOperation}. */
  readonly turn: number;
  /** What deleting it gives back, once for all copies; absent until it is measured. */
  readonly bytes?: number;
}

/** What became of a volume that was removed. */
export interface RemovedVolume {
  /** Snapshots that went along. */
  readonly snapshots: number;
  /** ISO 8601: until when it can be brought back; absent when it is gone for good. */
  readonly until?: string;
  /** ISO 8601, told by the admin API while space is short: it may be deleted from then on already. */
  readonly atRiskFrom?: string;
}

/** What the trash has, such as '2 volumes, 5 GiB'. `unmeasured`: how many of them are not in `bytes` yet. */
export function trashText(
  trash: Readonly<Record<'volumes' | 'bytes' | 'unmeasured', number>>,
): string {
  const { volumes, bytes, unmeasured } = trash;
  const soFar = bytes === 0 ? 'not measured yet' : `at least ${bytesText(bytes)}`;
  return `${countText(volumes, 'volume')}, ${unmeasured === 0 ? bytesText(bytes) : soFar}`;
}
