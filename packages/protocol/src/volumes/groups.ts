/** Groups: volumes that are snapshotted or rolled back at one instant. Since feature level 3. */
import { HoldfastError } from '../errors/errors.ts';
import type { VolumeNumber } from '../ids.ts';
import { fitsPattern } from './name-patterns.ts';

/** The most volumes of a group: all must be reached twice within one pause. */
export const GROUP_VOLUMES_MAX = 256;

/** A group snapshot that was begun, and of which nobody has yet seen that all members have it, or none. */
export interface UnsettledGroup {
  /** The time of its snapshots, in nanoseconds since the epoch, as a decimal number. Each try has its own. */
  readonly id: string;
  readonly name: string;
  readonly volumes: readonly VolumeNumber[];
}

/**
 * The names that a user means, in alphabetical order and each once. In a pattern, `*` stands for any characters. `among` is what
 * there is, and `what` its noun. Throws NOT_FOUND for a name or pattern that matches nothing.
 */
export function matchVolumes(
  wanted: readonly string[],
  among: readonly string[],
  what = 'volume',
): string[] {
  const found = wanted.flatMap((one) => {
    const matches = among.filter((name) => fitsPattern(one.split('*'), name));
    if (matches.length > 0) return matches;
    const verb = one.includes('*') ? 'that matches ' : '';
    throw new HoldfastError('NOT_FOUND', `there is no ${what} ${verb}'${one}'`);
  });
  return [...new Set(found)].sort();
}
