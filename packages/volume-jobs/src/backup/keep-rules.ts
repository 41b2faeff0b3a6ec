/** Applies rules of what to keep so that the backups of a group stay or go as one. Pure. */
import type { BackupSnapshot } from '@holdfast/backup';
import { applyRetention, type RetentionPolicy } from '@holdfast/schedule';
import { groupsIn, isWholeGroup } from './group-backups.ts';
import { backedUpVolume, volumeNumberOf } from './lineage.ts';

/** What the backups of schedules carry: their rules are applied to no others. */
export const SCHEDULE_TAG = 'holdfast-schedule';
/** Marks a backup that its volume's schedule has not asked for. It stays only as long as its group does. */
export const FOR_GROUP_TAG = 'holdfast-for-group';

type Backup = Pick<BackupSnapshot, 'id' | 'hostname' | 'tags' | 'timeNs'>;

/** These backups, and all that are in a group with one of them. */
function withGroups<T extends Backup>(some: Iterable<T>, groups: readonly T[][]): Set<T> {
  const found = new Set(some);
  const whole = groups.filter((group) => group.some((one) => found.has(one)));
  return found.union(new Set(whole.flat()));
}

function inWholeGroups<T extends Backup>(groups: readonly T[][]): Set<T> {
  return new Set(groups.filter(isWholeGroup).flat());
}

/**
 * Of the backups that a policy does not keep, those that stay for their groups: another backup of the group stays, or the policy
 * keeps them when it looks only at whole groups. So a later backup of each single volume does not cost the group of that day.
 */
export function sparedForGroups<T extends Backup>(
  { all, removed }: { readonly all: readonly T[]; readonly removed: readonly T[] },
  policy: RetentionPolicy,
  nameOf: (backup: T) => string = backedUpVolume,
): Set<T> {
  const groups = groupsIn(all);
  const [going, whole] = [new Set(removed), inWholeGroups(groups)];
  const ofVolumes = Map.groupBy(
    all.filter((one) => whole.has(one)),
    (one) => `${one.hostname} ${nameOf(one)}`,
  );
  const kept = [
    ...all.filter((one) => !going.has(one)),
    ...ofVolumes.values().flatMap((own) => applyRetention(own, policy).keep),
  ];
  return withGroups(kept, groups).intersection(going);
}

/** Whose scheduled backups are to be thinned out. */
export interface ScheduledRules {
  /** The cluster, as its backups name it. */
  readonly hostname: string;
  /** By number, of each volume that is backed up into this repository now. Undefined: it keeps all. */
  readonly rules: ReadonlyMap<number, RetentionPolicy | undefined>;
  /** Only their backups go, each with the rest of its group. */
  readonly volumes: ReadonlySet<number>;
}

/** The scheduled backups that no rule of their group keeps. A volume's newest stays, and so do all of a volume without a rule. */
export function unkeptBySchedules<T extends Backup>(
  all: readonly T[],
  { hostname, rules, volumes }: ScheduledRules,
): T[] {
  const scheduled = all.filter(
    (one) => one.hostname === hostname && one.tags.includes(SCHEDULE_TAG),
  );
  const groups = groupsIn(scheduled);
  const whole = inWholeGroups(groups);
  // The backups of a removed volume stay, but do not keep those of the others for ever.
  const ruled = scheduled.filter((one) => rules.has(volumeNumberOf(one) ?? 0));
  const kept = [...Map.groupBy(ruled, volumeNumberOf)].flatMap(([volume = 0, own]) => {
    const rule = rules.get(volume);
    const asked = own.filter(({ tags }) => !tags.includes(FOR_GROUP_TAG));
    const byRule = (some: readonly T[]) => (rule ? applyRetention(some, rule).keep : some);
    return [...own.slice(-1), ...byRule(asked), ...byRule(asked.filter((one) => whole.has(one)))];
  });
  const staying = withGroups(kept, groups);
  const meant = withGroups(
    ruled.filter((one) => volumes.has(volumeNumberOf(one) ?? 0)),
    groups,
  );
  return ruled.filter((one) => meant.has(one) && !staying.has(one));
}

/** The backups that would be left of whole groups if those with these ids were forgotten. */
export function restOfGroups<T extends Backup>(all: readonly T[], ids: ReadonlySet<string>): T[] {
  const named = all.filter(({ id }) => ids.has(id));
  return [...withGroups(named, groupsIn(all).filter(isWholeGroup))].filter(
    ({ id }) => !ids.has(id),
  );
}
