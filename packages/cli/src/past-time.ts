/** Parses a time that an operator names. */
import { HoldfastError } from '@holdfast/protocol';

const FORM =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?) ?(Z|UTC|[+-]\d\d:?\d\d)?)?$/i;

/** Milliseconds since the epoch. A time without an offset is in UTC, and a day alone means its beginning. Throws BAD_REQUEST. */
export function parsePastTime(text: string, nowMs: number): number {
  const [, day, time = '00:00', zone = 'Z'] = FORM.exec(text.trim()) ?? [];
  const atMs = Date.parse(`${day}T${time}${/^[+-]/.test(zone) ? zone : 'Z'}`);
  // Date.parse takes February 30 for a day in March.
  if (Number.isNaN(atMs) || !new Date(`${day}T00:00Z`).toISOString().startsWith(`${day}`))
    throw new HoldfastError(
      'BAD_REQUEST',
      `'${text.slice(0, 40)}' is no time; write 2026-01-31, 2026-01-31T12:00 or 2026-01-31T12:00:00+01:00`,
    );
  if (atMs <= nowMs) return atMs;
  throw new HoldfastError(
    'BAD_REQUEST',
    `${new Date(atMs).toISOString()} is still to come; a time without an offset is in UTC`,
  );
}
