/** Which projects use a volume, and whether schedules have taken it together with its group. */
import { isGroupName, VOLUME_PROJECTS_MAX } from '@holdfast/protocol';
import { FAILURE_MAX } from './backup-jobs.ts';
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, refuse, unchanged } from './results.ts';

/** See the change's own description; likewise below. */
export function noteProjects(
  records: RegistryRecords,
  { name, projects: told }: ChangeOf<'note-projects'>,
): RegistryResult {
  if (!told.every(isGroupName))
    return refuse('BAD_REQUEST', "a project's name has only letters, digits, '_', '.' and '-'");
  const volume = records.volumeNamed(name);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume '${name}'`);
  const { projects: known = [] } = volume.record;
  if (told.every((project) => known.includes(project))) return unchanged();
  const earlier = known.filter((project) => !told.includes(project));
  const projects = [...earlier, ...new Set(told)].slice(-VOLUME_PROJECTS_MAX);
  records.putVolume({ ...volume, record: { ...volume.record, projects } });
  return changed();
}

/** `time` is the command's, ISO 8601. */
export function noteGroupRun(
  records: RegistryRecords,
  { kind, volumes, failure }: ChangeOf<'note-group-run'>,
  time: string,
): RegistryResult {
  const failed = failure && { [kind]: { failure: failure.slice(0, FAILURE_MAX), failedAt: time } };
  for (const volume of volumes.flatMap((number) => records.volumes.get(number) ?? [])) {
    const { groupFailures: { [kind]: before, ...other } = {}, ...rest } = volume.record;
    if (before === undefined && !failed) continue;
    const groupFailures = { ...other, ...failed };
    const record = Object.keys(groupFailures).length === 0 ? rest : { ...rest, groupFailures };
    records.putVolume({ ...volume, record });
  }
  return changed();
}
