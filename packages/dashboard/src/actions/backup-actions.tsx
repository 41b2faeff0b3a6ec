/** Backing a volume up, at once or by schedule. */
import { useState } from 'react';
import { useRepositories } from '../api/backups.ts';
import { api, ask, type Shapes, sinceRevisionOf } from '../api/client.ts';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm, Choice, Field } from './action.tsx';
import { CRON_HINT } from './repository-actions.tsx';

interface OfVolume {
  volume: Shapes['Volume'];
}

/** What can be done about the backups of a volume. */
export function BackupActions({ volume }: OfVolume) {
  const { name, policy, restore } = volume;
  if (restore !== undefined && restore.state !== 'done') return null;
  return (
    <>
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

/** The choice of a repository, and what stands in the way if there is none. */
function useRepositoryChoice({ policy }: Shapes['Volume']) {
  const { data, error } = useRepositories();
  const names = data?.repositories.map(({ name }) => name) ?? [];
  const [chosen, set] = useState(policy.backupRepository);
  const repository = chosen ?? names[0] ?? '';
  const isNone = data !== undefined && names.length === 0;
  return {
    repository,
    obstacle:
      error?.message ?? (isNone && 'there is no repository yet; add one on the page Backups'),
    field: names.length > 0 && (
      <Choice label="Repository" data={names} value={repository} set={set} />
    ),
  };
}

/** `holdfast volume set NAME backup-schedule=…` */
function ScheduleForm({ volume }: OfVolume) {
  const { name, policy } = volume;
  const { repository, obstacle, field } = useRepositoryChoice(volume);
  const [when, setWhen] = useState(policy.backupSchedule ?? '@daily');
  const [keep, setKeep] = useState(policy.backupKeep ?? '');
  const [backupSchedule, backupKeep] = [when.trim(), keep.replaceAll(' ', '')];
  const isOff = backupSchedule === '';
  const settings = isOff
    ? ['backup-schedule=none']
    : [
        `backup-repository=${repository}`,
        `backup-schedule=${backupSchedule}`,
        `backup-keep=${backupKeep || 'all'}`,
      ];
  const kept =
    backupKeep === ''
      ? 'All backups are kept.'
      : 'After each, the backups that the rule does not keep are forgotten.';
  return (
    <ActionForm
      verb={isOff ? 'End the schedule' : 'Schedule'}
      isReady={repository !== ''}
      obstacle={obstacle}
      effect={
        isOff
          ? `${name} is no longer backed up. Its backups stay.`
          : `At these times a host backs up ${name}, and containers keep running. ${kept}`
      }
      command={holdfast('volume', 'set', name, ...settings)}
      run={async () => {
        const params = { path: { name }, query: await sinceRevisionOf(volume) };
        const body = {
          policy: { backupSchedule, ...(!isOff && { backupRepository: repository, backupKeep }) },
        };
        await ask(api.PATCH('/v1/volumes/{name}', { params, body }));
        return isOff ? `${name} has no backup schedule.` : `The backups of ${name} are scheduled.`;
      }}
    >
      {field}
      <Field label="When" description={CRON_HINT} value={when} set={setWhen} />
      <Field
        label="Keep"
        placeholder="all, or a rule such as daily=7,weekly=5"
        value={keep}
        set={setKeep}
      />
    </ActionForm>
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
  const { repository, obstacle, field } = useRepositoryChoice(volume);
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
