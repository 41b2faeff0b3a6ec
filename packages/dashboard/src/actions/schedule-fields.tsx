/** The fields of a backup schedule, for one volume or for a pattern. */
import { useState } from 'react';
import { useRepositories } from '../api/backups.ts';
import type { Shapes } from '../api/client.ts';
import { Choice, Field } from './action.tsx';

/** Below a field for a schedule. */
export const CRON_HINT =
  "@hourly, @daily, @weekly, @monthly, or cron's five fields in UTC. Empty means never.";

/** The choice of a repository, and what stands in the way if there is none. */
export function useRepositoryChoice(before: string | undefined) {
  const { data, error } = useRepositories();
  const names = data?.repositories.map(({ name }) => name) ?? [];
  const [chosen, set] = useState(before);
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

/** An empty `schedule` means never, and an empty `keep` all. `kept` says the latter in a sentence. */
export function useScheduleFields(
  before: Pick<Shapes['DefaultSchedule'], 'schedule' | 'repository' | 'keep'>,
) {
  const { repository, obstacle, field } = useRepositoryChoice(before.repository);
  const [when, setWhen] = useState(before.schedule ?? '@daily');
  const [rule, setRule] = useState(before.keep ?? '');
  const keep = rule.replaceAll(' ', '');
  const kept =
    keep === ''
      ? 'All backups are kept.'
      : 'After each, the backups that the rule does not keep are forgotten.';
  const fields = (
    <>
      {field}
      <Field label="When" description={CRON_HINT} value={when} set={setWhen} />
      <Field
        label="Keep"
        placeholder="all, or a rule such as daily=7,weekly=5"
        value={rule}
        set={setRule}
      />
    </>
  );
  return { schedule: when.trim(), repository, keep, kept, obstacle, fields };
}
