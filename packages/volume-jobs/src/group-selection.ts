/** Turns what a user says of a group of volumes into their names. Pure. */
import {
  fitsPattern,
  type GroupVolume,
  HoldfastError,
  isGroupName,
  matchVolumes,
  ownersOf,
  projectsOf,
} from '@holdfast/protocol';

/** The volumes that a user means. The parts add up. */
export interface GroupSelection {
  /** Names, and patterns in which `*` stands for any characters. */
  readonly volumes: readonly string[];
  /** A Compose project, a Swarm stack or a namespace. */
  readonly project?: string | undefined;
  /** A value of the option `group`, which is the project where that is not set. */
  readonly group?: string | undefined;
}

/** Whether a selection is known to have a volume. */
export function isSelected(
  { volumes, project, group }: GroupSelection,
  volume: GroupVolume,
): boolean {
  const owners = ownersOf(volume);
  const groups = volume.policy.group === undefined ? owners : [volume.policy.group];
  return (
    (project !== undefined && owners.includes(project)) ||
    (group !== undefined && groups.includes(group)) ||
    volumes.some((pattern) => fitsPattern(pattern.split('*'), volume.name))
  );
}

/** Whether a volume is known to be outside of a selection. A new one of which nothing is known yet is not. */
export function isElsewhere(selection: GroupSelection, volume: GroupVolume): boolean {
  const isPlaced = volume.policy.group !== undefined || projectsOf(volume).length > 0;
  return isPlaced && !isSelected(selection, volume);
}

/** What a selection means. */
export interface SelectedVolumes {
  /** In alphabetical order. */
  readonly names: string[];
  /** Those of them that count only by their names, because no volume is known to be the project's. */
  readonly guessed: readonly string[];
  /** For people: why a volume is not among them that the user may expect. */
  readonly leftOut: readonly string[];
}

/** Throws NOT_FOUND if a name, pattern, project or group has no volume, and BAD_REQUEST. */
export function selectVolumes(
  selection: GroupSelection,
  existing: readonly GroupVolume[],
): SelectedVolumes {
  const { volumes, project, group } = selection;
  const label = project ?? group;
  if (label === undefined && volumes.length === 0)
    throw new HoldfastError(
      'BAD_REQUEST',
      'name volumes, a pattern, a project, a stack or a group',
    );
  if (label !== undefined && !isGroupName(label))
    throw new HoldfastError(
      'BAD_REQUEST',
      "the name of a project, stack or group has only letters, digits, '_', '.' and '-'",
    );
  const namesOf = (some: readonly GroupVolume[]): string[] => some.map(({ name }) => name);
  const own = existing.filter((one) => isSelected({ ...selection, volumes: [] }, one));
  const others = existing.filter((one) => project !== undefined && !isSelected(selection, one));
  const alike = others.filter(
    (one) => one.name.startsWith(`${project}_`) && projectsOf(one).length === 0,
  );
  const guessed = own.length === 0 ? namesOf(alike) : [];
  if (label !== undefined && own.length + guessed.length === 0)
    throw new HoldfastError(
      'NOT_FOUND',
      `no volume belongs to a ${group === undefined ? 'project or stack' : 'group'} '${label}'; see 'holdfast volume ls', and name the volumes`,
    );
  const borrowed = others.filter((one) => projectsOf(one).includes(project ?? ''));
  return {
    names: matchVolumes([...volumes, ...namesOf(own), ...guessed], namesOf(existing)),
    guessed,
    leftOut: [
      ...(own.length === 0 ? [] : alike).map(
        ({ name }) => `'${name}' is left out: no engine has seen '${project}' use it`,
      ),
      ...borrowed.map((one) => `'${one.name}' is left out: it belongs to '${ownersOf(one)[0]}'`),
    ],
  };
}

/** The refusal to change volumes that may be another project's. `instead`: how to name the volumes. */
export function guessRefused(
  project: string | undefined,
  guessed: readonly string[],
  instead: string,
): HoldfastError {
  return new HoldfastError(
    'CONFLICT',
    `nothing but their names says that ${guessed.join(', ')} belong to '${project}', so nothing is changed; if they do, name the volumes: ${instead}`,
  );
}
