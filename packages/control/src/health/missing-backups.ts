/** Names the volumes that a fire would take with it. */
import { type StatusReason, volumesText } from '@holdfast/api/status/reason';
import { backupCover } from '@holdfast/schedule';
import type { StatusInput } from './status.ts';

/** Nothing until the cluster has a repository. `nowMs`: since the epoch. */
export function missingBackups(
  { knownVolumes = [], repositories }: Pick<StatusInput, 'knownVolumes' | 'repositories'>,
  nowMs: number,
): StatusReason[] {
  const [repository] = repositories;
  const missing = knownVolumes.filter((one) => ['old', 'none'].includes(backupCover(one, nowMs)));
  if (repository === undefined || missing.length === 0) return [];
  const volumes = missing.map(({ name }) => name);
  const message = `${volumesText(volumes)} ${volumes.length === 1 ? 'has' : 'have'} no recent backup`;
  const command = `holdfast backup schedule set '*' @daily --repo ${repository.name}`;
  const remedy = missing.every(({ policy }) => policy.backupSchedule !== undefined)
    ? { fix: "wait for the schedule, or run 'holdfast backup schedule run VOLUME'" }
    : {
        command,
        fix: `back all volumes up with: ${command}; 'holdfast backup schedule rm VOLUME' says that one needs no backup`,
      };
  return [{ code: 'backup.missing', message, volumes, ...remedy }];
}
