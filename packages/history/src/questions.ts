/** What can be asked of the history, and the answers. The admin API's documentation is made of these schemas. */
import { z } from 'zod';
import { CLUSTER_EVENT, NAME_MAX } from './events/event.ts';
import { HISTORY_LIMITS } from './limits.ts';
import type { SpaceOnHost } from './reports/report.ts';

const RATE = z.number().min(0);
const FIGURE = z.number().nullable();

const VOLUME_FIGURES = {
  readBytesPerSecond: RATE.describe('that the kernel read; not what its cache answered'),
  writtenBytesPerSecond: RATE,
  operationsPerSecond: RATE.describe('requests of the kernel, without those that wait for a lock'),
  latencyMeanSeconds: FIGURE.describe('of those requests; null without any'),
};
const HOST_FIGURES = {
  failuresPerSecond: RATE.describe('requests that failed for an outage, as with EIO'),
  latencyP50Seconds: FIGURE.describe('null without requests'),
  latencyP99Seconds: FIGURE,
  flushP50Seconds: FIGURE.describe('of the write-ahead log; null without flushes'),
  flushP99Seconds: FIGURE,
  cpuShare: FIGURE.describe('of all processors, used by any program, 0 to 1'),
  totalBytes: FIGURE.describe('of the chunk store; null without a peer'),
  freeBytes: FIGURE,
  usedBytes: FIGURE,
};

const VOLUME_LOAD = z.object(VOLUME_FIGURES).meta({ id: 'VolumeLoad' });
const HOST_LOAD = z.object({ ...VOLUME_FIGURES, ...HOST_FIGURES }).meta({ id: 'HostLoad' });
const DAYS = z
  .number()
  .optional()
  .describe('at the rate of the last week; absent if it does not fill, or in the first six hours');

/** The answer of GET /v1/load. */
export const PRESENT_LOAD = z
  .object({
    at: z.string().describe('ISO 8601; the figures are those of about five seconds before'),
    cluster: HOST_LOAD,
    daysUntilFull: DAYS.describe('of the host that will be full first'),
    hosts: z
      .array(
        z.object({
          name: z.string(),
          reportedAt: z.string().describe('ISO 8601'),
          load: HOST_LOAD.optional(),
          daysUntilFull: DAYS,
        }),
      )
      .describe('with those that only mount; one that is silent has no load, and goes after a day'),
    volumes: z
      .array(
        z.object({
          name: z.string(),
          load: VOLUME_LOAD,
          containers: z
            .array(z.object({ name: z.string(), host: z.string(), service: z.string().optional() }))
            .describe('that run, on hosts that report'),
          services: z.array(z.string()).describe('of Swarm, whose tasks those containers are'),
        }),
      )
      .describe('only those that have load or containers'),
  })
  .meta({ id: 'PresentLoad' });

const POINTS = z.array(FIGURE);

function seriesOf<Name extends string, Series>(
  figures: Record<Name, unknown>,
  series: Series,
): Record<Name, Series> {
  return Object.fromEntries(Object.keys(figures).map((name) => [name, series])) as never;
}

/** The answer of GET /v1/history. */
export const LOAD_HISTORY = z
  .object({
    stepSeconds: z.number().describe('the time that each point covers'),
    times: z.array(z.number()).describe('when each point begins, in seconds since 1970'),
    series: z
      .object({ ...seriesOf(VOLUME_FIGURES, POINTS), ...seriesOf(HOST_FIGURES, POINTS.optional()) })
      .describe(
        'the figures of HostLoad, or of VolumeLoad for a volume, one for each time; null where nothing was reported',
      ),
  })
  .meta({ id: 'LoadHistory' });

/** The answer of GET /v1/events. */
export const EVENT_PAGE = z
  .object({
    events: z.array(CLUSTER_EVENT.meta({ id: 'Event' })).describe('oldest first'),
    cursor: z.int().describe("for 'after' of the next call to the same peer"),
    hasMore: z.boolean().describe('more events match than the limit allows'),
  })
  .meta({ id: 'EventPage' });

/** Milliseconds since 1970, up to the year 9999. */
const TIME = z.number().min(0).max(253_402_300_799_000);
const NAME = z.string().max(NAME_MAX);

const HISTORY_QUERY = z.object({
  host: NAME.optional(),
  volume: NAME.optional(),
  sinceMs: TIME,
  untilMs: TIME.optional(),
  points: z.int().min(1),
});

const EVENT_QUERY = z.object({
  host: NAME.optional(),
  volume: NAME.optional(),
  sinceMs: TIME.optional(),
  untilMs: TIME.optional(),
  after: z.int().min(0).optional(),
  limit: z.int().min(1).max(HISTORY_LIMITS.answeredEventsMax),
});

/** What a peer may ask one that keeps the history. */
export const HISTORY_QUESTION = z.discriminatedUnion('ask', [
  z.object({ ask: z.literal('load') }),
  z.object({ ask: z.literal('spaces') }),
  HISTORY_QUERY.extend({ ask: z.literal('history') }),
  EVENT_QUERY.extend({ ask: z.literal('events') }),
  z.object({ ask: z.literal('subjects'), kind: z.enum(['host', 'volume']), sinceMs: TIME }),
  z.object({ ask: z.literal('slots'), subject: NAME, sinceMs: TIME }),
]);

/** See {@link HISTORY_QUESTION}. */
export type HistoryQuestion = z.infer<typeof HISTORY_QUESTION>;

/** The answers by question. */
export interface HistoryAnswers {
  load: PresentLoad;
  /** Of the block volumes that are attached. */
  spaces: readonly SpaceOnHost[];
  history: LoadHistory;
  events: EventPage;
  /** The subjects of rings that have changed since the time. */
  subjects: readonly string[];
  /** For each tier the numbers and rows of its slots since the time. */
  slots: readonly (readonly (readonly [number, readonly number[]])[])[];
}

/** Asks a store, here or on another peer. */
export type AskHistory = <Q extends HistoryQuestion>(
  question: Q,
) => Promise<HistoryAnswers[Q['ask']]>;

/** The load of a host, of a volume, or with neither of the cluster, in at most so many points. */
export type HistoryQuery = z.infer<typeof HISTORY_QUERY>;
/** The newest events that match. With `after` the first ones that came, or repeated, after that cursor. */
export type EventQuery = z.infer<typeof EVENT_QUERY>;
/** What programs do with a volume. */
export type VolumeLoad = z.infer<typeof VOLUME_LOAD>;
/** What programs do on a host or in the cluster, and how the machines fare. */
export type HostLoad = z.infer<typeof HOST_LOAD>;
/** See {@link PRESENT_LOAD}. */
export type PresentLoad = z.infer<typeof PRESENT_LOAD>;
/** See {@link LOAD_HISTORY}. */
export type LoadHistory = z.infer<typeof LOAD_HISTORY>;
/** See {@link EVENT_PAGE}. */
export type EventPage = z.infer<typeof EVENT_PAGE>;
