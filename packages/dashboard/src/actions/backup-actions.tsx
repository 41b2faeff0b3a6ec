/** Backing a volume up, at once or by schedule. */
import { useDefaultSchedules } from '../api/backups.ts';
import { api, ask, type Shapes, sinceRevisionOf } from '../api/client.ts';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm } from './action.tsx';
import { useRepositoryChoice, useScheduleFields } from './schedule-fields.tsx';

interface OfVolume {
  volume: Shapes['Volume'];
}

/** What can be done about the backups of a volume. */
export function BackupActions({ volume }: OfVolume) {
  const { name, policy, restore, scheduleOrigins } = volume;
  const hasDefaults = Boolean(useDefaultSchedules().data?.length);
  if (restore !== undefined && restore.state !== 'done') return null;
  const differs = policy.backupSchedule !== undefined || scheduleOrigins?.backup?.isOptedOut;
  return (
    <>
      {hasDefaults && differs && scheduleOrigins?.backup?.pattern === undefined && (
        <Action label="Use the default" title={`Use the default for ${name}`} look="row">
          <ResetForm volume={volume} />
        </Action>
      )}
      <Action label="Schedule" title={`Schedule backups of ${name}`} look="row">
        <ScheduleForm volume={volume} />
      </Action>
      <Action label="Back up now" title={`Back up now: ${name}`} look="row">
        {policy.backupSchedule ? (
          <RunScheduleForm volume={volume} />
        ) : (
          <BackUpForm volume={volume} />
        )}
      </Action>
    </>
  );
}

/** `holdfast volume set NAME backup-schedule=…` */
function ScheduleForm({ volume }: OfVolume) {
  const { name, policy, scheduleOrigins } = volume;
  const { schedule, repository, keep, kept, obstacle, fields } = useScheduleFields({
    schedule: policy.backupSchedule,
    repository: policy.backupRepository,
    keep: policy.backupKeep,
  });
  const isOff = schedule === '';
  const settings = isOff
    ? ['backup-schedule=none']
    : [
        `backup-repository=${repository}`,
        `backup-schedule=${schedule}`,
        `backup-keep=${keep || 'all'}`,
      ];
  const pattern = scheduleOrigins?.backup?.pattern;
  const leaves = pattern === undefined ? '' : ` It stops following the default of ${pattern}.`;
  const effect = isOff
    ? `${name} is no longer backed up. Its backups stay.`
    : `At these times a host backs up ${name}, and containers keep running. ${kept}`;
  return (
    <ActionForm
      verb={isOff ? 'End the schedule' : 'Schedule'}
      isReady={repository !== ''}
      obstacle={obstacle}
      effect={effect + leaves}
      command={holdfast('volume', 'set', name, ...settings)}
      run={async () => {
        const params = { path: { name }, query: await sinceRevisionOf(volume) };
        const own = { backupRepository: repository, backupKeep: keep };
        const body = { policy: { backupSchedule: schedule, ...(!isOff && own) } };
        await ask(api.PATCH('/v1/volumes/{name}', { params, body }));
        return isOff ? `${name} has no backup schedule.` : `The backups of ${name} are scheduled.`;
      }}
    >
      {fields}
    </ActionForm>
  );
}

/** `holdfast backup schedule reset` */
function ResetForm({ volume: { name } }: OfVolume) {
  return (
    <ActionForm
      verb="Use the default"
      effect={`${name} follows the default schedule that fits its name, with that schedule's rule for what to keep. If none fits, it has no schedule.`}
      command={holdfast('backup', 'schedule', 'reset', name)}
      run={async () => {
        const request = { params: { path: { name } }, body: { kind: 'backup' as const } };
        await ask(api.POST('/v1/volumes/{name}/reset-schedule', request));
        return `${name} follows the default schedules.`;
      }}
    />
  );
}

/** `holdfast backup schedule run` */
function RunScheduleForm({ volume: { name, policy } }: OfVolume) {
  return (
    <ActionForm
      verb="Back up"
      effect={`A host takes a snapshot of ${name}, and sends what has changed to the repository ${policy.backupRepository}. Containers keep running.`}
      command={holdfast('backup', 'schedule', 'run', name)}
      run={async () => {
        await ask(api.POST('/v1/volumes/{name}/backup', { params: { path: { name } } }));
        return `The backup of ${name} begins.`;
      }}
    />
  );
}

/** `holdfast backup create` */
function BackUpForm({ volume }: OfVolume) {
  const { name } = volume;
  const { repository, obstacle, field } = useRepositoryChoice(volume.policy.backupRepository);
  return (
    <ActionForm
      verb="Back up"
      canStop
      isReady={repository !== ''}
      obstacle={obstacle}
      effect={`This host takes a snapshot of ${name}, and sends what has changed. Containers keep running. Keep this page open until it is done.`}
      command={holdfast('backup', 'create', name, `--repo=${repository}`)}
      run={async (signal) => {
        const request = { params: { path: { name: repository } }, body: { volume: name }, signal };
        const { id } = await ask(api.POST('/ui/repositories/{name}/backups', request));
        return `Backup ${id.slice(0, 8)} of ${name} is complete.`;
      }}
    >
      {field}
    </ActionForm>
  );
}
