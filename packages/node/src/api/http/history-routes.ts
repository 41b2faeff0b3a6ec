/** Routes of the admin API for load, history and events. They need no quorum, and read no volume. */
import { NAME_MAX } from '@holdfast/history/events/event';
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import {
  type AskHistory,
  EVENT_PAGE,
  LOAD_HISTORY,
  PRESENT_LOAD,
} from '@holdfast/history/questions';
import { HoldfastError, parseDuration } from '@holdfast/protocol';
import { z } from 'zod';
import type { Api } from './api.ts';
import { answers, NO_QUERY } from './schemas.ts';

const TIME = z.string().max(64).describe('ISO 8601, or how long ago: 90s, 30m, 12h, 7d');
const NAME = z.string().min(1).max(NAME_MAX).optional();

const HISTORY_QUERY = z.strictObject({
  host: NAME.describe('without host and volume: the whole cluster'),
  volume: NAME,
  since: TIME.default('1h'),
  until: TIME.optional(),
  points: z.coerce
    .number()
    .int()
    .min(1)
    .max(3_000)
    .default(750)
    .describe(
      'at most; a point covers at least 5 s for an hour, 1 min for two days, 1 h for 90 days',
    ),
});

const EVENTS_QUERY = z.strictObject({
  host: NAME.describe('only events about it'),
  volume: NAME.describe('only events about it'),
  since: TIME.optional(),
  until: TIME.optional(),
  after: z.coerce
    .number()
    .int()
    .min(0)
    .optional()
    .describe('a cursor, or 0: the first events that came or repeated after it, not the newest'),
  limit: z.coerce.number().int().min(1).max(HISTORY_LIMITS.answeredEventsMax).default(200),
});

/** Adds them. */
export function addHistory(api: Api, ask: AskHistory): void {
  const tags = ['history'];
  const load = {
    tags,
    summary: 'The present load of the cluster, its hosts and volumes, with their containers',
    querystring: NO_QUERY,
    response: answers(PRESENT_LOAD),
  };
  api.get('/v1/load', { schema: load }, () => ask({ ask: 'load' }));
  const history = {
    tags,
    summary: 'The load of the cluster, a host or a volume over time',
    querystring: HISTORY_QUERY,
    response: answers(LOAD_HISTORY),
  };
  api.get('/v1/history', { schema: history }, ({ query: { since, until, ...rest } }) => {
    if (rest.host !== undefined && rest.volume !== undefined)
      throw new HoldfastError('BAD_REQUEST', 'name a host or a volume, not both');
    return ask({ ask: 'history', ...rest, sinceMs: timeOf(since), ...untilOf(until) });
  });
  const events = {
    tags,
    summary: 'The newest events of the last 30 days',
    querystring: EVENTS_QUERY,
    response: answers(EVENT_PAGE),
  };
  api.get('/v1/events', { schema: events }, ({ query: { since, until, ...rest } }) => {
    const sinceMs = since === undefined ? 0 : timeOf(since);
    return ask({ ask: 'events', ...rest, sinceMs, ...untilOf(until) });
  });
}

function untilOf(text: string | undefined): { untilMs?: number } {
  return text === undefined ? {} : { untilMs: timeOf(text) };
}

/** Milliseconds since 1970. A time without a zone is in UTC, as all that Holdfast prints. */
function timeOf(text: string): number {
  const agoMs = parseDuration(text);
  if (agoMs !== undefined) return Math.max(0, Date.now() - agoMs);
  const [, day, time = '00:00', zone = 'Z'] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?)?$/.exec(text) ??
    [];
  const ms = Date.parse(`${day}T${time}${zone}`);
  if (ms >= 0 && ms < Date.UTC(9999, 0)) return ms;
  throw new HoldfastError(
    'BAD_REQUEST',
    `'${text}' is not a time; write how long ago, such as 30m, 12h or 7d, or a date, such as 2027-03-01 or 2027-03-01T08:00Z`,
  );
}
