/** Setting and removing the backup schedule of all volumes that fit a pattern. */
import { useState } from 'react';
import { useDefaultSchedules } from '../api/backups.ts';
import { api, ask, type Shapes } from '../api/client.ts';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm, Field } from './action.tsx';
import { useScheduleFields } from './schedule-fields.tsx';

type DefaultSchedule = Shapes['DefaultSchedule'];

/** `holdfast backup schedule set PATTERN` */
export function AddDefaultSchedule() {
  return (
    <Action label="Add" title="Add default schedule" look="row">
      <DefaultForm />
    </Action>
  );
}

/** `holdfast backup schedule set PATTERN` and `rm PATTERN` */
export function DefaultScheduleActions({ schedule }: { schedule: DefaultSchedule }) {
  const { kind, pattern } = schedule;
  return (
    <>
      <Action label="Change" title={`Change the default of ${pattern}`} look="row">
        <DefaultForm before={schedule} />
      </Action>
      <Action label="Remove" title={`Remove the default of ${pattern}`} look="row">
        <ActionForm
          verb="Remove"
          isHarmful
          effect="Its volumes follow the next pattern that fits. If there is none, they are no longer backed up. Their backups stay."
          command={holdfast('backup', 'schedule', 'rm', pattern)}
          run={async () => {
            const params = { path: { kind, pattern } };
            await ask(api.DELETE('/v1/default-schedules/{kind}/{pattern}', { params }));
            return `The default of ${pattern} is removed.`;
          }}
        />
      </Action>
    </>
  );
}

function DefaultForm({ before }: { before?: DefaultSchedule }) {
  const [text, setText] = useState(before?.pattern ?? '*');
  const pattern = text.trim();
  const isTaken = useDefaultSchedules().data?.some((one) => one.pattern === pattern) && !before;
  const problem = isTaken
    ? 'This pattern has a schedule. Change it in the table.'
    : !pattern.includes('*') && 'A pattern has a * in it.';
  const { schedule, repository, keep, kept, edited, missing, obstacle, fields } = useScheduleFields(
    {
      ...before,
      schedule: before && (before.schedule ?? ''),
    },
  );
  const isOff = schedule === '';
  const whose = `the volumes that fit ${pattern}, present and future`;
  const effect = isOff
    ? `No backups are scheduled for ${whose}.`
    : `At these times a host backs up ${whose}. ${kept}`;
  const settings = isOff ? ['none'] : [schedule, `--repo=${repository}`, ...keepFlags(keep)];
  return (
    <ActionForm
      verb="Schedule"
      missing={problem ? 'Correct the pattern.' : missing}
      obstacle={obstacle}
      effect={`${effect} A volume's own schedule takes precedence, and then the most specific pattern.`}
      command={holdfast('backup', 'schedule', 'set', pattern, ...settings)}
      run={async () => {
        // The call replaces all three, and the page may be half a minute behind.
        const { defaults } = await ask(api.GET('/v1/default-schedules'));
        const now = defaults.find((one) => one.kind === 'backup' && one.pattern === pattern);
        const theirs = before && now && { schedule: '', keep: '', ...now };
        const wanted = { schedule, repository, keep, ...theirs, ...edited };
        const where = wanted.schedule !== '' && {
          repository: wanted.repository,
          keep: wanted.keep,
        };
        const body = { kind: 'backup' as const, pattern, schedule: wanted.schedule, ...where };
        await ask(api.POST('/v1/default-schedules', { body }));
        return `The default of ${pattern} is set.`;
      }}
    >
      {before === undefined && (
        <Field
          label="Volumes"
          description="* stands for any characters, as in shop_*."
          value={text}
          set={setText}
          error={problem}
        />
      )}
      {fields}
    </ActionForm>
  );
}

/** The flags for a rule such as `daily=7,tag=a+b`. */
function keepFlags(rule: string): string[] {
  const parts = (rule || 'all').split(',');
  return parts.map((part) => `--keep-${part.replace(/^keep-/, '').replaceAll('+', ',')}`);
}
