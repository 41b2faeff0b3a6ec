/** Answers the calls about load, events and the webhook. */
import type { AskHistory } from '@holdfast/history/questions';
import { HoldfastError, parseDuration } from '@holdfast/protocol';
import type { ClusterWebhook } from '../history/cluster-webhook.ts';
import type { HandlersOf } from './handlers.ts';

/** See HISTORY_CALLS. */
export function historyHandlers(ask: AskHistory, webhook: ClusterWebhook): HandlersOf<'history'> {
  return {
    load: () => ask({ ask: 'load' }),
    history: ({ since, until, ...rest }) => {
      if (rest.host !== undefined && rest.volume !== undefined)
        throw new HoldfastError('BAD_REQUEST', 'name a host or a volume, not both');
      return ask({ ask: 'history', ...rest, sinceMs: timeOf(since), ...untilOf(until) });
    },
    events: ({ since, until, ...rest }) => {
      const sinceMs = since === undefined ? 0 : timeOf(since);
      return ask({ ask: 'events', ...rest, sinceMs, ...untilOf(until) });
    },
    getWebhook: async () => ({ origin: await webhook.origin() }),
    setWebhook: async ({ url }) => ({ origin: await webhook.set(url) }),
    removeWebhook: async () => {
      await webhook.remove();
      return {};
    },
    testWebhook: async () => ({ origin: await webhook.test() }),
  };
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
