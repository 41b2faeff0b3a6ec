/** Calls about load, events and the webhook. */
import { NAME_MAX } from '@holdfast/history/events/event';
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import { EVENT_PAGE, LOAD_HISTORY, PRESENT_LOAD } from '@holdfast/history/questions';
import { z } from 'zod';
import { ADMINS, call, EVERYONE } from '../call.ts';
import { ownVolumes } from '../rights/right.ts';
import { COUNT, NOTHING } from '../shapes/fields.ts';

const TIME = z.string().max(64).describe('ISO 8601, or how long ago: 90s, 30m, 12h, 7d');
const NAME = z.string().min(1).max(NAME_MAX).optional();
const ORIGIN = z.string().describe('scheme, host and port of its URL');

/** Load and events need no quorum. The webhook's URL is a secret, and is never answered. */
export const HISTORY_CALLS = {
  load: call({
    summary: 'The present load of the cluster, its hosts and volumes, with their containers',
    request: {},
    answer: PRESENT_LOAD,
    roles: EVERYONE,
    right: ownVolumes,
    http: { route: 'GET /v1/load' },
  }),
  history: call({
    summary: 'The load of the cluster, a host or a volume over time',
    request: {
      host: NAME.describe('without host and volume: the whole cluster'),
      volume: NAME,
      since: TIME.default('1h'),
      until: TIME.optional(),
      points: z
        .int()
        .min(1)
        .max(3_000)
        .default(750)
        .describe(
          'at most; a point covers at least 5 s for an hour, 1 min for two days, 1 h for 90 days',
        ),
    },
    answer: LOAD_HISTORY,
    roles: EVERYONE,
    right: async ({ request: { volume }, rights, pass }) => {
      if (volume !== undefined) rights.check('read', volume);
      return pass();
    },
    http: { route: 'GET /v1/history' },
  }),
  events: call({
    summary: 'The newest events of the last 30 days',
    request: {
      host: NAME.describe('only events about it'),
      volume: NAME.describe('only events about it'),
      since: TIME.optional(),
      until: TIME.optional(),
      after: COUNT.optional().describe(
        'a cursor, or 0: the first events that came or repeated after it, not the newest',
      ),
      limit: z.int().min(1).max(HISTORY_LIMITS.answeredEventsMax).default(200),
    },
    answer: EVENT_PAGE,
    roles: EVERYONE,
    right: async ({ request, rights, pass }) => {
      if (request.volume !== undefined) rights.check('read', request.volume);
      const page = await pass();
      const events = page.events.filter(
        ({ volume }) => volume !== undefined && rights.allows('read', volume),
      );
      return { ...page, events };
    },
    http: { route: 'GET /v1/events' },
  }),
  getWebhook: call({
    summary: 'Where changes of health and failed backups are posted',
    request: {},
    answer: z.object({ origin: ORIGIN.optional() }).describe('empty without a webhook'),
    roles: ADMINS,
    http: { route: 'GET /v1/webhook' },
  }),
  setWebhook: call({
    summary: 'Set the webhook, in place of any other',
    request: { url: z.string().describe('http or https; never answered again') },
    answer: z.object({ origin: ORIGIN }),
    roles: ADMINS,
    event: ({ answer }) => ({
      kind: 'webhook.set',
      did: `set the webhook to a URL at ${answer.origin}`,
    }),
    http: { route: 'POST /v1/webhook' },
  }),
  removeWebhook: call({
    summary: 'Remove the webhook',
    request: {},
    answer: NOTHING,
    roles: ADMINS,
    event: () => ({ kind: 'webhook.removed', did: 'removed the webhook' }),
    http: { route: 'DELETE /v1/webhook' },
  }),
  testWebhook: call({
    summary: 'Post a test message from this peer; fails unless the receiver takes it',
    request: {},
    answer: z.object({ origin: ORIGIN }),
    roles: ADMINS,
    event: () => ({ kind: 'webhook.tested', did: 'tested the webhook' }),
    http: { route: 'POST /v1/webhook/test' },
  }),
};
