/** The fields of a backup schedule, for one volume or for a pattern. */
import { useState } from 'react';
import { useRepositories } from '../api/backups.ts';
import type { Shapes } from '../api/client.ts';
import { Choice, Field } from './action.tsx';
import { unless, useEdits } from './edits.ts';

/** Below a field for a schedule. */
export const CRON_HINT =
  "@hourly, @daily, @weekly, @monthly, or cron's five fields in UTC. Empty means never.";

/** The choice of a repository, and what stands in the way if there is none. `chosen` is absent until the user has made it. */
export function useRepositoryChoice(before: string | undefined) {
  const { data, error } = useRepositories();
  const names = data?.repositories.map(({ name }) => name) ?? [];
  const [chosen, set] = useState<string>();
  const repository = chosen ?? before ?? names[0] ?? '';
  const isNone = data !== undefined && names.length === 0;
  return {
    repository,
    chosen,
    missing: repository === '' && 'The repositories are being listed…',
    obstacle:
      error?.message ?? (isNone && 'there is no repository yet; add one on the page Backups'),
    field: names.length > 0 && (
      <Choice label="Repository" data={names} value={repository} set={set} />
    ),
  };
}

/** An empty `schedule` means never, and an empty `keep` all. `kept` says the latter in a sentence. `edited` has what the user has touched. */
export function useScheduleFields(
  before: Pick<Shapes['DefaultSchedule'], 'schedule' | 'repository' | 'keep'>,
) {
  const { repository, chosen, missing, obstacle, ...choice } = useRepositoryChoice(
    before.repository,
  );
  const { values, edited, field } = useEdits({
    when: before.schedule ?? '@daily',
    rule: before.keep ?? '',
  });
  const schedule = unless('none', values.when);
  const keep = unless('all', values.rule.replaceAll(' ', ''));
  const kept =
    keep === ''
      ? 'All backups are kept.'
      : 'After each, the backups that the rule does not keep are forgotten.';
  const fields = (
    <>
      {choice.field}
      <Field label="When" description={CRON_HINT} {...field('when')} />
      <Field
        label="Keep"
        placeholder="all, or a rule such as daily=7,weekly=5"
        {...field('rule')}
      />
    </>
  );
  return {
    schedule,
    repository,
    keep,
    kept,
    missing,
    obstacle,
    fields,
    edited: {
      ...(chosen !== undefined && { repository }),
      ...(edited.when !== undefined && { schedule }),
      ...(edited.rule !== undefined && { keep }),
    },
  };
}
