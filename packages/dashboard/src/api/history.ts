/** The past: load and events. Neither is in the stream, since each page wants another part of it. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { api, ask } from './client.ts';

const HOUR_MS = 3_600_000;

/** The spans of time that a page offers, in milliseconds. */
export const SPANS = {
  '1 h': HOUR_MS,
  '24 h': 24 * HOUR_MS,
  '7 d': 7 * 24 * HOUR_MS,
  '30 d': 30 * 24 * HOUR_MS,
  '90 d': 90 * 24 * HOUR_MS,
} as const;

/** One of {@link SPANS}. */
export type SpanName = keyof typeof SPANS;

/** One host, one volume, or with neither the cluster. */
export interface HistoryScope {
  readonly host?: string;
  readonly volume?: string;
}

/** The span as a duration, so that the clock of the cluster decides and not that of the browser. */
function since(span: SpanName): string {
  return `${SPANS[span] / HOUR_MS}h`;
}

/** The load over a span that ends now. */
export function useHistory(scope: HistoryScope, span: SpanName) {
  return useQuery({
    queryKey: ['history', scope, span],
    queryFn: ({ signal }) => {
      const query = { ...scope, since: since(span), points: span === '1 h' ? 730 : 360 };
      return ask(api.GET('/v1/history', { params: { query }, signal }));
    },
    refetchInterval: span === '1 h' ? 5_000 : 60_000,
    placeholderData: keepPreviousData,
  });
}

/** The newest events of a span that ends now, oldest first. */
export function useEvents(scope: HistoryScope, span: SpanName, limit: number) {
  return useQuery({
    queryKey: ['events', scope, span, limit],
    queryFn: ({ signal }) => {
      const query = { ...scope, since: since(span), limit };
      return ask(api.GET('/v1/events', { params: { query }, signal }));
    },
    refetchInterval: 5_000,
    placeholderData: keepPreviousData,
  });
}
