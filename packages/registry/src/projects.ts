/** Which projects use a volume, and whether schedules have taken it together with its group. */
import { isGroupName, VOLUME_PROJECTS_MAX, type VolumeRecord } from '@holdfast/protocol';
import { FAILURE_MAX } from './backup-jobs.ts';
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, refuse, unchanged } from './results.ts';

/** A volume that has joined a group has no backup of one instant with the others yet, so it does not wait for its schedule. */
export function withGroupBackup(record: VolumeRecord, time: string): VolumeRecord {
  const { backupRuns: runs, lastBackup } = record;
  const isBackedUp = lastBackup !== undefined || runs?.claim !== undefined;
  return runs && isBackedUp ? { ...record, backupRuns: { ...runs, askedAt: time } } : record;
}

/** See the change's own description. `time` is the command's, ISO 8601. Likewise below. */
export function noteProjects(
  records: RegistryRecords,
  { name, projects: told }: ChangeOf<'note-projects'>,
  time: string,
): RegistryResult {
  if (!told.every(isGroupName))
    return refuse('BAD_REQUEST', "a project's name has only letters, digits, '_', '.' and '-'");
  const volume = records.volumeNamed(name);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume '${name}'`);
  const { projects: known = [] } = volume.record;
  if (told.every((project) => known.includes(project))) return unchanged();
  const earlier = known.filter((project) => !told.includes(project));
  const projects = [...earlier, ...new Set(told)].slice(-VOLUME_PROJECTS_MAX);
  const record = { ...volume.record, projects };
  // Not for each further project: every build may be one, and borrow the same cache.
  const hasJoined = known.length === 0 && record.policy.group === undefined;
  records.putVolume({ ...volume, record: hasJoined ? withGroupBackup(record, time) : record });
  return changed();
}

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
