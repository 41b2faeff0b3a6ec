/**
 * Which volumes belong together. A project is a Compose project, a Swarm stack or a namespace of Kubernetes. Schedules take the
 * volumes of a project as a group, unless the option `group` says otherwise. Since feature level 4.
 */
import type { VolumeRecord } from '../cluster/cluster.ts';

/** The most projects that a volume remembers. The one that came first is forgotten first. */
export const VOLUME_PROJECTS_MAX = 16;

/** What tells the projects of a volume. */
export type ProjectVolume = Pick<VolumeRecord, 'name' | 'projects' | 'kubernetesClaim'>;
/** What tells its group. */
export type GroupVolume = ProjectVolume & {
  readonly policy: Pick<VolumeRecord['policy'], 'group'>;
};

/** The projects that are known to use a volume. */
export function projectsOf({ projects = [], kubernetesClaim }: ProjectVolume): readonly string[] {
  const namespace = kubernetesClaim?.name.split('/')[0];
  return namespace === undefined ? projects : [...new Set([namespace, ...projects])];
}

/**
 * The projects whose own volume it is. Compose and Swarm name a project's volumes PROJECT_…, so if one of its users has named it,
 * the others only borrow it. A name alone says nothing: `shop_eu_db` may be of `shop`, or of `shop_eu`.
 */
export function ownersOf(volume: ProjectVolume): readonly string[] {
  const projects = projectsOf(volume);
  const namers = projects.filter((project) => volume.name.startsWith(`${project}_`));
  return namers.length === 0
    ? projects
    : namers.toSorted((a, b) => b.length - a.length).slice(0, 1);
}

/** Volumes that schedules take at one instant. */
export interface VolumeGroup<T> {
  /** Of the group or project. Projects that share a volume are one group, whose name has all of theirs with `+` between them. */
  readonly name: string;
  /** In the order in which they were given. There may be just one. */
  readonly volumes: readonly T[];
}

/** The groups among some volumes. A volume without a project or a group, or with `group=none`, is in none. */
export function groupsAmong<T extends GroupVolume>(volumes: readonly T[]): VolumeGroup<T>[] {
  const linked = new Map<string, ReadonlySet<string>>();
  for (const names of volumes.map(groupNamesOf)) {
    const known = new Set(names.map((name) => linked.get(name)));
    if (known.size === 1 && !known.has(undefined)) continue;
    const all = new Set(names.flatMap((name) => [...(linked.get(name) ?? [name])]));
    for (const name of all) linked.set(name, all);
  }
  const groups = Map.groupBy(volumes, (volume) => linked.get(groupNamesOf(volume)[0] ?? ''));
  return [...groups].flatMap(([names, members]) =>
    names === undefined ? [] : { name: [...names].sort().join('+'), volumes: members },
  );
}

/** The other volumes of the group of `volume`, which is one of `volumes`. */
export function groupMatesOf<T extends GroupVolume>(volume: T, volumes: readonly T[]): T[] {
  const group = groupsAmong(volumes).find((one) => one.volumes.includes(volume));
  return group?.volumes.filter((one) => one !== volume) ?? [];
}

/**
 * Those of `others` that are of no known project, and have a project's snapshot of this `instant` too. They may be that project's,
 * so a rollback without them could mix two instants. `timeOf` says when a volume got the snapshot, if it has it.
 */
export async function straysOf<T extends ProjectVolume>(
  others: readonly T[],
  instant: string,
  timeOf: (volume: string) => Promise<string | undefined>,
): Promise<T[]> {
  const strays: T[] = [];
  for (const one of others)
    if (projectsOf(one).length === 0 && (await timeOf(one.name)) === instant) strays.push(one);
  return strays;
}

function groupNamesOf(volume: GroupVolume): readonly string[] {
  const { group } = volume.policy;
  if (group === undefined) return projectsOf(volume);
  return group === '' ? [] : [group];
}
