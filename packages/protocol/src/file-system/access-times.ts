/** Decides when an access time changes: as with the mount option `relatime` (mount(8)). */

import type { InodeNumber } from '../ids.ts';
import type { Attributes } from './attributes.ts';

const DAY_NS = 86_400_000_000_000n;

/** A file that a program has read, and when: nanoseconds since the epoch. */
export interface FileAccess {
  readonly ino: InodeNumber;
  readonly readNs: bigint;
}

/** Updates the access times of files, where {@link movesAccessTime} says so, and no other times. */
export interface AccessOperation {
  readonly op: 'note-accesses';
  /** At most LIMITS.accessesMax. Files that no longer exist are skipped. */
  readonly accesses: readonly FileAccess[];
}

/**
 * Whether a read updates the access time. It does if that time is not after the last change, or is
 * at least a day old. A read from before the last change is ignored.
 */
export function movesAccessTime(
  { atimeNs, mtimeNs, ctimeNs }: Pick<Attributes, 'atimeNs' | 'mtimeNs' | 'ctimeNs'>,
  readNs: bigint,
): boolean {
  if (readNs <= atimeNs || readNs < ctimeNs) return false;
  return atimeNs <= mtimeNs || atimeNs <= ctimeNs || readNs - atimeNs >= DAY_NS;
}
