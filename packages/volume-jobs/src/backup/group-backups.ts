/** Marks the backups that show several volumes at one instant, and finds them again. No I/O. */
import type { BackupSnapshot } from '@holdfast/backup';
import { type GroupVolume, HoldfastError, projectsOf } from '@holdfast/protocol';
import { type GroupSelection, isSelected } from '../group-selection.ts';
import { timeText } from '../time-text.ts';
import { backedUpVolume, newestOf } from './lineage.ts';
import { volumeInTags } from './project-tags.ts';

/** The time of the group's snapshots in nanoseconds, and the number of its volumes. */
const GROUP_TAG = /^holdfast-group=\d+\/(\d+)$/;

/** The tags of each backup of a group of `count` volumes. `project`: what the command has called them, perhaps by their names alone. */
export function groupTags(timeNs: bigint, count: number, project?: string): string[] {
  return [
    `holdfast-group=${timeNs}/${count}`,
    ...(project === undefined ? [] : [calledTag(project)]),
  ];
}

function calledTag(project: string): string {
  return `project=${project}`;
}

type Backup = Pick<BackupSnapshot, 'id' | 'hostname' | 'tags' | 'timeNs'>;

/** The backups of each group, in the order in which they are given. */
export function groupsIn<T extends Backup>(all: readonly T[]): T[][] {
  const grouped = all.filter((backup) => groupTagOf(backup) !== undefined);
  return [...Map.groupBy(grouped, (one) => `${one.hostname} ${groupTagOf(one)}`).values()];
}

/** Whether a group has a backup of each of its volumes. */
export function isWholeGroup(group: readonly Backup[]): boolean {
  return new Set(group.map(backedUpVolume)).size >= countOf(group);
}

function countOf(group: readonly Backup[]): number {
  return Number(GROUP_TAG.exec(group.map(groupTagOf)[0] ?? '')?.[1] ?? 1);
}

/** The backups of one instant that a selection means. */
export interface ChosenGroup<T extends Backup> {
  /** By the names of their volumes, in alphabetical order. */
  readonly members: ReadonlyMap<string, T>;
  /** Those of them of which only a command has said that they are the project's. */
  readonly guessed: readonly string[];
  /** Selected volumes that have other backups, but none in this group. */
  readonly absent: readonly string[];
  /** For people: the newer groups, and newer backups of single members, that were passed over. */
  readonly passedOver: readonly string[];
}

/** Which group is wanted, and by whom. */
export interface GroupChoice {
  /** The id of one of its backups. Default: the newest. */
  readonly of?: string | undefined;
  readonly clusterId?: string | undefined;
  /** The volumes of that cluster, which may know their projects better than an old backup does. */
  readonly present?: readonly GroupVolume[];
}

/**
 * The selected members of the newest group that has them all, or of the group of the backup whose id is `of`. `all` is oldest
 * first. Only a whole group can tell what a pattern or project means, so one that was interrupted or partly forgotten is passed over
 * then. Throws NOT_FOUND, and as {@link newestOf} if it is not clear which volume of a name is meant.
 */
export function chooseGroup<T extends Backup>(
  all: readonly T[],
  selection: GroupSelection,
  { of, clusterId, present = [] }: GroupChoice,
): ChosenGroup<T> {
  const { known, called } = selectedAmong(all, selection, present);
  const selected = known.union(called);
  const names = new Set(selected.values().map(backedUpVolume));
  // A project may have just one volume, whose backups need no group.
  const singles = names.size === 1 ? all.filter((one) => groupTagOf(one) === undefined) : [];
  const groups = [...groupsIn(all), ...singles.map((one) => [one])].sort(([a], [b]) =>
    Number((a?.timeNs ?? 0n) - (b?.timeNs ?? 0n)),
  );
  const passedOver: string[] = [];
  for (const group of groups.toReversed()) {
    if (of !== undefined && !group.some(({ id }) => id === of)) continue;
    const own = group.filter((backup) => selected.has(backup));
    const [first] = own;
    if (first === undefined) continue;
    const lack = lackOf(group, selection);
    if (lack !== undefined) {
      passedOver.push(`the group of ${timeText(first.timeNs)} ${lack}`);
      continue;
    }
    const named = own.map((backup) => [backedUpVolume(backup), backup] as const);
    const members = new Map(
      named.toSorted(([one], [other]) => (one < other ? -1 : Number(one > other))),
    );
    for (const name of of === undefined ? members.keys() : []) {
      const ofName = all.filter((backup) => backedUpVolume(backup) === name);
      const newest = newestOf(ofName, clusterId) ?? first;
      if (newest.timeNs > first.timeNs && groupTagOf(newest) === undefined)
        passedOver.push(`the backup of ${timeText(newest.timeNs)} has only '${name}'`);
    }
    const guessed = own.filter((backup) => called.has(backup)).map(backedUpVolume);
    return { members, guessed, absent: [...names.difference(members)], passedOver };
  }
  const which =
    of === undefined ? 'the repository has no' : `backup ${of.slice(0, 8)} belongs to no`;
  const why = passedOver.length === 0 ? '' : ` (${passedOver[0]})`;
  throw new HoldfastError(
    'NOT_FOUND',
    `${which} whole group of these volumes${why}; 'holdfast backup ls' shows what there is, and other backups are restored one at a time`,
  );
}

/** `called`: those that a command has taken for the project's, and of which no project is known. */
function selectedAmong<T extends Backup>(
  all: readonly T[],
  selection: GroupSelection,
  present: readonly GroupVolume[],
): { known: Set<T>; called: Set<T> } {
  const projectsNow = new Map(present.map((volume) => [volume.name, projectsOf(volume)]));
  const [known, called] = [new Set<T>(), new Set<T>()];
  const tag = selection.project === undefined ? undefined : calledTag(selection.project);
  for (const backup of all) {
    const then = volumeInTags(backup);
    if (then.name === '') continue;
    const projects = [...then.projects, ...(projectsNow.get(then.name) ?? [])];
    if (isSelected(selection, { ...then, projects })) known.add(backup);
    else if (projects.length === 0 && tag && backup.tags.includes(tag)) called.add(backup);
  }
  return { known, called };
}

function lackOf(
  group: readonly Backup[],
  { volumes, project, group: option }: GroupSelection,
): string | undefined {
  const has = (one: string): boolean =>
    group.some((backup) => isSelected({ volumes: [one] }, volumeInTags(backup)));
  const absent = volumes.find((one) => !has(one));
  if (absent !== undefined) return `has no backup of '${absent}'`;
  const isByNames = (project ?? option) === undefined && !volumes.some((one) => one.includes('*'));
  if (isByNames || isWholeGroup(group)) return undefined;
  return `has only ${new Set(group.map(backedUpVolume)).size} of its ${countOf(group)} backups`;
}

/** What the backups of one group have in common; undefined for a single backup. */
export function groupTagOf({ tags }: Backup): string | undefined {
  return tags.find((tag) => GROUP_TAG.test(tag));
}
