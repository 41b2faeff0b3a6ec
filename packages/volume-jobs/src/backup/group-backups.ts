/** Marks the backups that show several volumes at one instant, and finds them again. No I/O. */
import type { BackupSnapshot } from '@holdfast/backup';
import { HoldfastError } from '@holdfast/protocol';
import { type GroupSelection, isSelected } from '../group-selection.ts';
import { timeText } from '../time-text.ts';
import { newestOf } from './lineage.ts';

/** The time of the group's snapshots in nanoseconds, and the number of its volumes. */
const GROUP_TAG = /^holdfast-group=\d+\/(\d+)$/;

/** The tags of each backup of a group of `count` volumes. */
export function groupTags(timeNs: bigint, count: number, project: string | undefined): string[] {
  return [
    `holdfast-group=${timeNs}/${count}`,
    ...(project === undefined ? [] : [projectTag(project)]),
  ];
}

function projectTag(project: string): string {
  return `project=${project}`;
}

type Backup = Pick<BackupSnapshot, 'id' | 'hostname' | 'tags' | 'timeNs'>;

/** The backups of one instant that a selection means. */
export interface ChosenGroup<T extends Backup> {
  /** By the names of their volumes, in alphabetical order. */
  readonly members: ReadonlyMap<string, T>;
  /** For people: why newer groups were passed over. */
  readonly passedOver: readonly string[];
}

/**
 * The selected members of the newest group that has them all, or of the group of the backup whose id is `of`. `all` is oldest
 * first. Only a whole group can tell what a pattern or project means, so one that was interrupted or partly forgotten is passed over
 * then. Throws NOT_FOUND, and as {@link newestOf} if it is not clear which volume of a name is meant.
 */
export function chooseGroup<T extends Backup>(
  all: readonly T[],
  selection: GroupSelection,
  { of, clusterId }: { readonly of?: string | undefined; readonly clusterId?: string | undefined },
): ChosenGroup<T> {
  const groups = Map.groupBy(
    all.filter((backup) => groupTagOf(backup) !== undefined),
    (backup) => `${backup.hostname} ${groupTagOf(backup)}`,
  );
  const passedOver: string[] = [];
  for (const group of [...groups.values()].toReversed()) {
    if (of !== undefined && !group.some(({ id }) => id === of)) continue;
    const members = selectedIn(group, selection);
    const [first] = members.values();
    if (first === undefined) continue;
    const lack = lackOf(group, selection);
    if (lack !== undefined) {
      passedOver.push(`the group of ${timeText(first.timeNs)} ${lack}`);
      continue;
    }
    if (of === undefined)
      for (const name of members.keys())
        newestOf(
          all.filter((backup) => backedUpVolume(backup) === name),
          clusterId,
        );
    return { members, passedOver };
  }
  const which =
    of === undefined ? 'the repository has no' : `backup ${of.slice(0, 8)} belongs to no`;
  const why = passedOver.length === 0 ? '' : ` (${passedOver[0]})`;
  throw new HoldfastError(
    'NOT_FOUND',
    `${which} whole group of these volumes${why}; 'holdfast backup create' makes one when it is given several volumes, and other backups are restored one at a time`,
  );
}

function selectedIn<T extends Backup>(
  group: readonly T[],
  selection: GroupSelection,
): Map<string, T> {
  const { project } = selection;
  const named = group.map((backup) => [backedUpVolume(backup), backup] as const);
  const selected = named.filter(
    ([name, { tags }]) =>
      isSelected(selection, name) || (project !== undefined && tags.includes(projectTag(project))),
  );
  return new Map(selected.toSorted(([one], [other]) => (one < other ? -1 : Number(one > other))));
}

function lackOf(
  group: readonly Backup[],
  { volumes, project }: GroupSelection,
): string | undefined {
  const names = [...new Set(group.map(backedUpVolume))];
  const absent = volumes.find((one) => !names.some((name) => isSelected({ volumes: [one] }, name)));
  if (absent !== undefined) return `has no backup of '${absent}'`;
  if (project === undefined && !volumes.some((one) => one.includes('*'))) return undefined;
  const count = Number(GROUP_TAG.exec(group.map(groupTagOf)[0] ?? '')?.[1]);
  return names.length < count ? `has only ${names.length} of its ${count} backups` : undefined;
}

/** What the backups of one group have in common; undefined for a single backup. */
export function groupTagOf({ tags }: Backup): string | undefined {
  return tags.find((tag) => GROUP_TAG.test(tag));
}

/** The name that a backup's volume had; '' if Holdfast has not made the backup. */
export function backedUpVolume({ tags }: Backup): string {
  return tags.find((tag) => tag.startsWith('volume='))?.slice('volume='.length) ?? '';
}
