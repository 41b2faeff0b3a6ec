/** Explains what is wrong with volumes: late schedules, failed backups and restores. */

import { type StatusReason, shortened } from '@holdfast/api/status/reason';
import { repositoryNamed, shardNumbered, volumeNamed } from '@holdfast/api/status/subject';
import { trashText } from '@holdfast/protocol';
import type { BlockedVolume } from '@holdfast/shard/sessions/blocked-volumes';
import type { RepositoryStatus } from '../jobs/job-status.ts';
import type { BackupStatus } from '../jobs/overdue-backups.ts';
import type { ScheduleStatus } from '../jobs/schedule-metrics.ts';
import type { TrashStatus } from '../jobs/trash-metrics.ts';
import type { LeftVolume } from './left-volumes-watch.ts';
import type { RestoreStatus } from './restore-status.ts';

/** Schedules of which two runs were due and are not done. */
export function lateSchedules(schedules: readonly ScheduleStatus[]): readonly StatusReason[] {
  const code = 'schedule.late' as const;
  const reasons = schedules
    .filter(({ isLate }) => isLate)
    .map(({ volume, madeAt, failure }) => ({
      code,
      message: `volume '${volume}' has had no scheduled snapshot ${madeAt === undefined ? 'at all' : `since ${madeAt}`} though two were due${failure === undefined ? '' : `: ${failure}`}`,
      subject: volumeNamed(volume),
      command: `holdfast snapshot ls ${volume}`,
      fix: `see that its shard has a leader and its disks have space, then 'holdfast snapshot ls ${volume}'; it is tried again by itself`,
    }));
  return shortened(code, reasons);
}

/** Volumes whose last good backup is older than it should be. */
export function overdueBackups(
  backups: readonly BackupStatus[],
  repositories: readonly RepositoryStatus[],
): StatusReason[] {
  const code = 'backup.overdue' as const;
  const nameOf = (place?: string) => repositories.find((one) => one.place === place)?.name ?? place;
  const reasons = backups
    .filter(({ isOverdue }) => isOverdue)
    .map(({ volume, repository, last }) => {
      const into = repository ?? nameOf(last?.repository) ?? repositories[0]?.name;
      const command = `holdfast backup create ${volume} --repo ${into ?? 'PLACE'}`;
      return {
        code,
        message: `volume '${volume}' has had no backup that succeeded ${last === undefined ? 'at all' : `since ${last.at}`}, longer than its backup period`,
        subject: volumeNamed(volume),
        ...(into !== undefined && { command }),
        fix: `run '${command}', and find out why the schedule or timer did not; 'holdfast backup period ${volume} none' ends the warning`,
      };
    });
  const found = backups.filter(({ verification }) => (verification?.problems ?? 0) > 0);
  const damaged = found.map(({ volume, last, verification }) => ({
    code: 'backup.damaged' as const,
    message: `the backups of volume '${volume}' at ${last?.repository} have ${verification?.problems} problems, found at ${verification?.at}`,
    subject: volumeNamed(volume),
    ...remedyForDamage(nameOf(last?.repository) ?? 'PLACE'),
  }));
  return [...shortened(code, reasons), ...shortened('backup.damaged', damaged)];
}

/** `repository`: its name, or its place. */
function remedyForDamage(repository: string): Pick<StatusReason, 'command' | 'fix'> {
  const command = `holdfast backup verify --repo ${repository}`;
  const fix = `run '${command}' to see them; 'holdfast backup repo repair --repo ${repository}' removes what is lost, and the next backups send it again`;
  return { command, fix };
}

/** Tries that failed one after the other before it is worth a word: a host that dies is one. */
const FAILURES_TOLD = 3;

/** Jobs that fail again and again. */
export function failingBackups(
  backups: readonly BackupStatus[],
  repositories: readonly RepositoryStatus[],
): readonly StatusReason[] {
  const code = 'backup.failing' as const;
  const jobs = [
    ...backups.map(({ volume, job }) => ({
      kind: 'backup',
      what: 'backup',
      subject: volumeNamed(volume),
      job,
    })),
    ...repositories.flatMap(({ name, prune, verify, lock }) => [
      { kind: 'prune', what: 'prune', subject: repositoryNamed(name), job: prune },
      { kind: 'verify', what: 'verification', subject: repositoryNamed(name), job: verify },
      { kind: 'renew', what: 'lock renewal', subject: repositoryNamed(name), job: lock?.renewal },
    ]),
  ];
  const reasons = jobs.flatMap(({ kind, what, subject, job }) => {
    if (job === undefined || job.failures < FAILURES_TOLD) return [];
    const message = `the ${what} of ${subject.kind} '${subject.name}' failed ${job.failures} times, the last time: ${job.failure ?? 'no reason is known'}`;
    const command =
      kind === 'backup'
        ? `holdfast backup schedule run ${subject.name}`
        : `holdfast backup repo run ${subject.name} ${kind}`;
    const fix = 'as the reason says; it is tried again by itself';
    return [{ code, message, subject, command, fix }];
  });
  const damaged = repositories.flatMap(({ name, verification }) =>
    verification === undefined || verification.problems === 0
      ? []
      : [
          {
            code: 'backup.damaged' as const,
            message: `repository '${name}' has ${verification.problems} problems, found at ${verification.at}`,
            subject: repositoryNamed(name),
            ...remedyForDamage(name),
          },
        ],
  );
  return [...shortened(code, reasons), ...shortened('backup.damaged', damaged)];
}

/** Repositories whose locks end sooner than their period promises. */
export function endingLocks(repositories: readonly RepositoryStatus[]): readonly StatusReason[] {
  const code = 'backup.lock-ending' as const;
  const reasons = repositories.flatMap(({ name, lock }) => {
    if (lock?.isLate !== true) return [];
    const state =
      lock.until === undefined
        ? 'have never been renewed'
        : `are not renewed, and protect its backups only until ${lock.until}`;
    return {
      code,
      message: `the locks of repository '${name}' ${state}`,
      subject: repositoryNamed(name),
      command: `holdfast backup repo run ${name} renew`,
      fix: `'holdfast backup repo inspect ${name}' says why a renewal has failed`,
    };
  });
  return shortened(code, reasons);
}

/** Volumes that could not be filled from a backup. */
export function failedRestores(restores: readonly RestoreStatus[]): readonly StatusReason[] {
  const code = 'volume.restore-failed' as const;
  const reasons = restores
    .filter(({ state }) => state === 'failed')
    .map(({ volume, from, trouble = 'nobody said why' }) => ({
      code,
      message: `volume '${volume}' could not be filled from ${from}: ${trouble}`,
      subject: volumeNamed(volume),
      fix: `create it again with the same options to have it tried once more, or remove it with all that is in it: 'holdfast volume rm --force ${volume}'`,
    }));
  return shortened(code, reasons);
}

/** Volumes whose import, restore or receive has ended before it was done. */
export function incompleteVolumes(volumes: readonly LeftVolume[]): readonly StatusReason[] {
  const code = 'volume.incomplete' as const;
  const reasons = volumes
    .filter(({ isMove }) => !isMove)
    .map(({ volume, why }) => ({
      code,
      message: why,
      subject: volumeNamed(volume),
      fix: `as the message says, or remove the volume with all that is in it: 'holdfast volume rm --force ${volume}'`,
    }));
  return shortened(code, reasons);
}

/** Volumes that wait for the last pass of a move. */
export function unfinishedMoves(volumes: readonly LeftVolume[]): readonly StatusReason[] {
  const code = 'volume.moving-in' as const;
  const reasons = volumes
    .filter(({ isMove }) => isMove)
    .map(({ volume }) => ({
      code,
      message: `a directory is being moved into volume '${volume}'`,
      subject: volumeNamed(volume),
      fix: `'holdfast volume move-in ${volume} SOURCE --finish', or give it up with 'holdfast volume rm --force ${volume}'`,
    }));
  return shortened(code, reasons);
}

/** Volumes that wait for a session which neither returns them nor can be ended. */
export function blockedVolumes(volumes: readonly BlockedVolume[]): readonly StatusReason[] {
  const code = 'volume.blocked' as const;
  const reasons = volumes.map(({ shard, volume, host, owner, seconds, failure }) => {
    const what = volume === undefined ? `volumes of shard ${shard} have` : `volume '${volume}' has`;
    const waited = `${what} waited for host '${host}' for ${seconds} s`;
    const subject = volume === undefined ? shardNumbered(shard) : volumeNamed(volume);
    if (failure !== undefined)
      return {
        code,
        message: `${waited}: the host is silent, and its last synced writes cannot be applied: ${failure}`,
        subject,
        fix: `start Holdfast on '${host}' or the peers that are away; for a peer that is lost, 'holdfast node rm --force NAME' gives up those writes`,
      };
    const [role, id] = owner.split('/');
    const lockOut =
      role === 'node'
        ? `remove peer ${id} with 'holdfast node rm --force'`
        : `revoke its certificate with DELETE /v1/certificates/${id} of the admin API`;
    return {
      code,
      message: `${waited}: the host sends heartbeats, but does not return its delegation`,
      subject,
      fix: `see in the log of the mount on '${host}' why it cannot write back; or stop Holdfast there, which loses what is not synced; if you do not trust that host, ${lockOut}`,
    };
  });
  return shortened(code, reasons);
}

/** Removed volumes that hold space which is needed. */
export function trashUsingSpace(trash: TrashStatus | undefined): readonly StatusReason[] {
  if (trash?.isSpaceLow !== true) return [];
  const { oldest } = trash;
  const stays = oldest
    ? `the oldest ('${oldest.volume}') stays until ${oldest.until}`
    : 'clones keep it';
  return [
    {
      code: 'trash.space-low',
      message: `space gets short, and removed volumes keep theirs: the trash has ${trashText(trash)}, and ${stays}`,
      command: 'holdfast trash ls',
      fix: "bring back what you still need ('holdfast trash restore'), then 'holdfast trash empty', remove files, or add space",
    },
  ];
}
