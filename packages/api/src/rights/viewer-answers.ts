/** Takes out of a viewer's answers why a backup, restore or mirror has failed: that is an error's own text, which can name a file. */

const HIDDEN = 'an admin can see why';

/** Fields that hold nothing but such a text, wherever they stand. */
const CAUSE_FIELDS: ReadonlySet<string> = new Set(['failure', 'trouble']);

/** The reasons of the status and the kinds of events whose sentence ends with a colon and such a text. */
const WITH_CAUSE: ReadonlySet<unknown> = new Set([
  'backup.failed',
  'backup.failed-again',
  'backup.failing',
  'group.apart',
  'mirror.behind',
  'volume.restore-failed',
  'worker.failing',
]);

/** An answer of the admin API without those texts. It goes by fields and not by routes, so that a new route is covered. */
export function withoutCauses(answer: unknown): unknown {
  if (Array.isArray(answer)) return answer.map(withoutCauses);
  if (typeof answer !== 'object' || answer === null) return answer;
  const { code, kind, topic } = answer as Record<string, unknown>;
  // The topic of the events that begin and end a reason starts with its code.
  const endsWithCause = [code, kind, String(topic).split(' ')[0]].some((one) =>
    WITH_CAUSE.has(one),
  );
  const shown = (field: string, value: unknown): unknown => {
    if (typeof value !== 'string') return withoutCauses(value);
    const isOfMirror = field === 'problem' && 'isSplitBrain' in answer;
    if (CAUSE_FIELDS.has(field) || isOfMirror) return HIDDEN;
    if (!endsWithCause || (field !== 'message' && field !== 'text')) return value;
    return value.replace(/(?<!^Resolved): .*/s, `; ${HIDDEN}${field === 'text' ? '.' : ''}`);
  };
  return Object.fromEntries(
    Object.entries(answer).map(([field, value]) => [field, shown(field, value)]),
  );
}
