/** The trash: removed volumes, which can be restored until their retention period ends. */
import { bytesText, countText } from '../text/texts.ts';

/**
 * Operations that move a volume into and out of the trash. All are internal and idempotent. The
 * revision `revision` grows with each removal, restore or final deletion. A command that arrives after
 * a later one is refused (CONFLICT). A refused removal stays refused for its revision.
 */
export type TrashOperation =
  /**
   * Makes the volume unreachable but keeps its content. Errors: ENOTEMPTY as for 'destroy-volume',
   * and DELEGATED. Clones do not prevent it.
   */
  | { readonly op: 'trash-volume'; readonly force: boolean; readonly revision: number }
  /** Makes it reachable again, under this name. */
  | { readonly op: 'untrash-volume'; readonly name: string; readonly revision: number };

/** A volume's time in the trash. Times are ISO 8601. */
export interface TrashRecord {
  readonly removedAt: string;
  /** When it is deleted for good. */
  readonly until: string;
  /** Snapshots that it has. */
  readonly snapshots: number;
  /** The revision of its last move into or out of the trash: see {@link TrashOperation}. */
  readonly revision: number;
  /** The bytes that deleting it frees, counting one copy. Absent until it is measured. */
  readonly bytes?: number;
}

/** What became of a volume that was removed. */
export interface RemovedVolume {
  /** How many snapshots were removed with it. */
  readonly snapshots: number;
  /** ISO 8601: until when it can be brought back; absent when it is gone for good. */
  readonly until?: string;
  /** Set by the admin API while space is short: in the trash, the volume frees none. */
  readonly isSpaceLow?: boolean;
}

/** What the trash has, such as '2 volumes, 5 GiB'. `unmeasured`: how many of them are not in `bytes` yet. */
export function trashText(
  trash: Readonly<Record<'volumes' | 'bytes' | 'unmeasured', number>>,
): string {
  const { volumes, bytes, unmeasured } = trash;
  const soFar = bytes === 0 ? 'not measured yet' : `at least ${bytesText(bytes)}`;
  return `${countText(volumes, 'volume')}, ${unmeasured === 0 ? bytesText(bytes) : soFar}`;
}
