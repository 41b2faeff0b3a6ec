/** Turns what a user says of a group of volumes into their names. */
import { fitsPattern, HoldfastError, matchVolumes } from '@holdfast/protocol';

/** The volumes that a user means. Both parts add up. */
export interface GroupSelection {
  /** Names, and patterns in which `*` stands for any characters. */
  readonly volumes: readonly string[];
  /** A Compose project or a Swarm stack. */
  readonly project?: string | undefined;
}

/** Resolves to the volumes that the containers or services of a project mount, whatever their names are. */
export type ProjectMounts = (project: string) => Promise<readonly string[]>;

/** What Compose and Swarm accept, and no `*`. */
const PROJECT_NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/;

/** Throws BAD_REQUEST for what cannot be the name of a project or stack. */
function checkProjectName(project: string): void {
  if (PROJECT_NAME.test(project)) return;
  throw new HoldfastError(
    'BAD_REQUEST',
    "the name of a project or stack has only letters, digits, '_', '.' and '-'",
  );
}

/** Whether a selection has a volume, as far as its name tells. */
export function isSelected({ volumes, project }: GroupSelection, name: string): boolean {
  if (project !== undefined && name.startsWith(`${project}_`)) return true;
  return volumes.some((pattern) => fitsPattern(pattern.split('*'), name));
}

/**
 * The selected ones of the `existing` volumes, in alphabetical order. A project has those named PROJECT_…, as Compose and Swarm name
 * them, and those that `mountsOf` adds. Throws NOT_FOUND if a name, pattern or project has no volume, and BAD_REQUEST.
 */
export async function selectVolumes(
  { volumes, project }: GroupSelection,
  existing: readonly string[],
  mountsOf?: ProjectMounts,
): Promise<string[]> {
  if (project === undefined) {
    if (volumes.length > 0) return matchVolumes(volumes, existing);
    throw new HoldfastError('BAD_REQUEST', 'name volumes, a pattern, or a project or stack');
  }
  checkProjectName(project);
  const mounted = new Set(await mountsOf?.(project));
  const own = existing.filter(
    (name) => isSelected({ volumes: [], project }, name) || mounted.has(name),
  );
  if (own.length > 0) return matchVolumes([...volumes, ...own], existing);
  throw new HoldfastError(
    'NOT_FOUND',
    `no volume belongs to a project or stack '${project}'; see 'holdfast volume ls', and name the volumes`,
  );
}
