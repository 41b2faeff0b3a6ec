/** Names the volumes that a fire would take with it. */
import { type StatusReason, volumesText } from '@holdfast/api/status/reason';
import { repositoryNamed } from '@holdfast/api/status/subject';
import { backupCover } from '@holdfast/schedule';
import type { RepositoryStatus } from '../jobs/job-status.ts';
import { concerning, type KnownVolume } from './concerned-volumes.ts';

/** The last backup of a volume, which a look into its repository has not found. */
export interface GoneBackup {
  readonly id: string;
  readonly why: string;
}

/** A peer's last look into the repositories. */
export interface BackupLook {
  readonly ageMs: number;
  readonly gone: readonly GoneBackup[];
}

interface BackupFacts {
  readonly knownVolumes?: readonly KnownVolume[];
  readonly repositories: readonly RepositoryStatus[];
  readonly goneBackups?: readonly GoneBackup[];
}

/** One reason for each named repository that lacks last backups. A place without a name may be a disk that was taken away on purpose. */
export function goneBackups(facts: BackupFacts): StatusReason[] {
  const { knownVolumes = [], repositories } = facts;
  const whyGone = reasonsOfGone(facts);
  return repositories.flatMap(({ name, place }) => {
    const gone = knownVolumes.filter((one) => one.lastBackup?.repository === place && whyGone(one));
    const [first] = gone;
    if (first === undefined) return [];
    const reason: StatusReason = {
      code: 'backup.gone',
      message: `backups in repository '${name}' would not bring their volumes back: ${whyGone(first)}`,
      subject: repositoryNamed(name),
      command: `holdfast backup verify --repo ${name}`,
      fix: `bring its files back, or back these volumes up again, to a place outside the cluster; 'holdfast backup verify --repo ${name}' finds earlier backups that are left`,
    };
    return concerning(reason, gone);
  });
}

function reasonsOfGone({ goneBackups: all = [] }: BackupFacts) {
  const reasons = new Map(all.map(({ id, why }) => [id, why]));
  return ({ lastBackup }: KnownVolume) => reasons.get(lastBackup?.id ?? '');
}

/** Nothing until the cluster has a repository. `nowMs`: since the epoch. */
export function missingBackups(facts: BackupFacts, nowMs: number): StatusReason[] {
  const { knownVolumes = [], repositories } = facts;
  const [repository] = repositories;
  const whyGone = reasonsOfGone(facts);
  const missing = knownVolumes.filter((one) => {
    const { lastBackup: _, ...without } = one;
    return ['old', 'none'].includes(backupCover(whyGone(one) ? without : one, nowMs));
  });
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
