/** Groups: volumes that are snapshotted or rolled back at one instant. Since feature level 3. */
import { HoldfastError } from '../errors/errors.ts';
import type { VolumeNumber } from '../ids.ts';
import type { Snapshot } from '../shard/operations.ts';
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
 * The names that a user means, in alphabetical order and each once. In a pattern, `*` stands for any characters.
 * Throws NOT_FOUND for a name or pattern that matches nothing.
 */
export function matchVolumes(wanted: readonly string[], among: readonly string[]): string[] {
  const found = wanted.flatMap((one) => {
    const matches = among.filter((name) => fitsPattern(one.split('*'), name));
    if (matches.length > 0) return matches;
    const verb = one.includes('*') ? 'that matches ' : '';
    throw new HoldfastError('NOT_FOUND', `there is no volume ${verb}'${one}'`);
  });
  return [...new Set(found)].sort();
}

/** Whether snapshots were taken as one group. */
export function isOneInstant(snapshots: readonly Pick<Snapshot, 'timeNs'>[]): boolean {
  return new Set(snapshots.map(({ timeNs }) => timeNs)).size === 1;
}

/** Throws CONFLICT unless the snapshots of these volumes were taken as one group. */
export function checkOneInstant(
  members: readonly { readonly volume: string; readonly snapshot: Snapshot }[],
): void {
  if (isOneInstant(members.map(({ snapshot }) => snapshot))) return;
  const instants = [...Map.groupBy(members, ({ snapshot }) => snapshot.timeNs).values()];
  const parts = instants.map((same) => same.map(({ volume }) => volume).join(', '));
  throw new HoldfastError(
    'CONFLICT',
    `the snapshots '${members[0]?.snapshot.name}' were not taken at one instant, but separately for ${parts.join(' and for ')}; if that will do, name one volume at a time`,
  );
}

/** Why the last scheduled run has not taken a volume at one instant with its group. Since feature level 4. */
export interface GroupFailure {
  readonly failure: string;
  /** ISO 8601. */
  readonly failedAt: string;
}
