/** Keeps a volume's projects and group with its backups, in tags, so that they are known without the cluster. */
import type { BackupSnapshot } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import {
  type GroupVolume,
  isGroupName,
  levelOf,
  projectsOf,
  VOLUME_PROJECTS_MAX,
} from '@holdfast/protocol';
import { backedUpVolume, tagValues } from './lineage.ts';

const PROJECT_TAG = 'holdfast-project=';
/** With the value of the option `group`, which may be empty. */
const MEMBER_TAG = 'holdfast-member=';

type Tagged = Pick<BackupSnapshot, 'tags'>;

/** The tags for a backup of this volume. */
export function projectTags(volume: GroupVolume): string[] {
  const { group } = volume.policy;
  return [
    ...projectsOf(volume).map((project) => `${PROJECT_TAG}${project}`),
    ...(group === undefined ? [] : [`${MEMBER_TAG}${group}`]),
  ];
}

/** The volume of a backup, as it was then but for its name. That is '' if Holdfast has not made the backup. */
export function volumeInTags(
  backup: Tagged,
): GroupVolume & { readonly projects: readonly string[] } {
  const [name, [group]] = [backedUpVolume(backup), tagValues(backup, MEMBER_TAG)];
  const projects = tagValues(backup, PROJECT_TAG).filter(isGroupName);
  return { name, projects, policy: group === undefined ? {} : { group } };
}

/** Gives a restored volume the projects of its backup. Under another name it is a copy, and gets none. Throws an outage. */
export async function noteProjectsOf(
  { call, cluster }: ClusterClient,
  name: string,
  backup: Tagged,
  signal: AbortSignal,
): Promise<void> {
  const then = volumeInTags(backup);
  if (then.name !== name || then.projects.length === 0 || levelOf(cluster.map) < 4) return;
  const projects = then.projects.slice(-VOLUME_PROJECTS_MAX);
  await call('registry.projects-note', { name, projects }, signal);
}
