/** Routes of the admin API for the webhook. Its URL is a secret, and is never answered. */
import { z } from 'zod';
import type { ClusterWebhook } from '../../history/cluster-webhook.ts';
import type { Api } from './api.ts';
import { answers, NO_QUERY, NOTHING } from './schemas.ts';

const ORIGIN = z.string().describe('scheme, host and port of its URL');
const WEBHOOK = z.object({ origin: ORIGIN });

/** Adds the routes under /v1/webhook. */
export function addWebhook(api: Api, webhook: ClusterWebhook): void {
  const about = { tags: ['history'], querystring: NO_QUERY };
  const config = { roles: ['node', 'admin'] as const };
  const show = {
    ...about,
    summary: 'Where changes of health and failed backups are posted',
    response: answers(z.object({ origin: ORIGIN.optional() }).describe('empty without a webhook')),
  };
  api.get('/v1/webhook', { schema: show, config }, async () => ({
    origin: await webhook.origin(),
  }));
  const set = {
    ...about,
    summary: 'Set the webhook, in place of any other',
    body: z.strictObject({ url: z.string().describe('http or https; never answered again') }),
    response: answers(WEBHOOK),
  };
  api.post('/v1/webhook', { schema: set, config }, async ({ body }) => ({
    origin: await webhook.set(body.url),
  }));
  const remove = { ...about, summary: 'Remove the webhook', response: answers(NOTHING) };
  api.delete('/v1/webhook', { schema: remove, config }, async () => {
    await webhook.remove();
    return {};
  });
  const test = {
    ...about,
    summary: 'Post a test message from this peer; fails unless the receiver takes it',
    response: answers(WEBHOOK),
  };
  api.post('/v1/webhook/test', { schema: test, config }, async () => ({
    origin: await webhook.test(),
  }));
}
