/** Backing a volume up, at once or by schedule. */
import { useDefaultSchedules, useRepositories } from '../api/backups.ts';
import { api, ask, type Shapes } from '../api/client.ts';
import { groupWith, useGroupWith } from '../api/groups.ts';
import { Problem } from '../parts/layout.tsx';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm } from './action.tsx';
import { useRepositoryChoice, useScheduleFields } from './schedule-fields.tsx';
import { settingOptions } from './set-options.ts';

/** Milliseconds within which a free worker takes a run. Each asks for one every 2 seconds, and one may still be starting. */
const TAKEN_MS = 15_000;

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
  const { schedule, kept, edited, missing, obstacle, fields, ...all } = useScheduleFields({
    schedule: policy.backupSchedule,
    repository: policy.backupRepository,
    keep: policy.backupKeep,
  });
  const isOff = schedule === '';
  const pattern = scheduleOrigins?.backup?.pattern;
  const hasOwn = policy.backupSchedule !== undefined && pattern === undefined;
  const sent = hasOwn ? edited : { schedule, ...all };
  const options = isOff
    ? { backupSchedule: '' }
    : { backupRepository: sent.repository, backupSchedule: sent.schedule, backupKeep: sent.keep };
  const done = isOff ? `${name} has no backup schedule.` : `The backups of ${name} are scheduled.`;
  const leaves = pattern === undefined ? '' : ` It stops following the default of ${pattern}.`;
  const effect = isOff
    ? `${name} is no longer backed up. Its backups stay.`
    : `At these times a host backs up ${name}, and containers keep running. ${kept}`;
  return (
    <ActionForm
      verb={isOff ? 'End the schedule' : 'Schedule'}
      missing={missing || (Object.keys(sent).length === 0 && 'Change a value first.')}
      obstacle={obstacle}
      effect={effect + leaves}
      {...settingOptions(volume, options, done)}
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
  const group = useGroupWith(name);
  const others = group
    ? ` The volumes of group ${group.name} with a schedule for that repository are taken at the same instant.`
    : '';
  const { hosts = [] } =
    useRepositories().data?.repositories.find((one) => one.name === policy.backupRepository) ?? {};
  return (
    <ActionForm
      verb="Back up"
      effect={`The next host that is free takes a snapshot of ${name}, and sends what has changed to the repository ${policy.backupRepository}.${others} Containers keep running.`}
      command={holdfast('backup', 'schedule', 'run', name)}
      run={async () => {
        await ask(api.POST('/v1/volumes/{name}/backup', { params: { path: { name } } }));
        const taken = await untilTaken(name);
        if (taken !== undefined) return taken;
        const which = hosts.length === 0 ? 'a host' : hosts.join(' or ');
        return (
          <Problem tone="warning">{`the backup has not begun, because no host has taken it. It stays due, and begins when ${which} is free for it. If no other backup, prune or verification is under way, see with 'holdfast node ls' that a backup worker runs there`}</Problem>
        );
      }}
    />
  );
}

/** Says what has become of the run that was just asked for. Undefined when no worker takes it. Throws if it fails. */
async function untilTaken(name: string): Promise<string | undefined> {
  for (const endMs = performance.now() + TAKEN_MS; performance.now() < endMs;) {
    const { volumes } = await ask(api.GET('/v1/volumes'));
    const runs = volumes.find((one) => one.name === name)?.backupRuns;
    if (runs === undefined) throw new Error(`the schedule of ${name} has ended meanwhile`);
    const { askedAt = '', due = '', failedAt, failure } = runs;
    // The claim on one volume of a group stands for all of them.
    const ofGroup = groupWith(name, volumes)?.volumes.find((one) => one.backupRuns?.claim);
    const claim = runs.claim ?? ofGroup?.backupRuns?.claim;
    if (due >= askedAt) return `The backup of ${name} is complete.`;
    if (claim !== undefined)
      return claim.since >= askedAt
        ? `The backup of ${name} runs on ${claim.host}.`
        : `An earlier backup of ${name} runs on ${claim.host}. This one follows it.`;
    // Asking clears the time of the last failure.
    if (failedAt !== undefined) throw new Error(`the backup has failed: ${failure}`);
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  return undefined;
}

/** `holdfast backup create` */
function BackUpForm({ volume }: OfVolume) {
  const { name } = volume;
  const group = useGroupWith(name);
  const alone = group ? ` The other volumes of group ${group.name} are not backed up with it.` : '';
  const { repository, missing, obstacle, field } = useRepositoryChoice(
    volume.policy.backupRepository,
  );
  return (
    <ActionForm
      verb="Back up"
      canStop
      missing={missing}
      obstacle={obstacle}
      effect={`This host takes a snapshot of ${name}, and sends what has changed.${alone} Containers keep running. Keep this page open until it is done.`}
      command={holdfast('backup', 'create', name, `--repo=${repository}`)}
      run={async ({ signal }) => {
        const request = { params: { path: { name: repository } }, body: { volume: name }, signal };
        const { id } = await ask(api.POST('/ui/repositories/{name}/backups', request));
        return `Backup ${id.slice(0, 8)} of ${name} is complete.`;
      }}
    >
      {field}
    </ActionForm>
  );
}
