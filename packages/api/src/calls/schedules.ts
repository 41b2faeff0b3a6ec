/** Calls about the default schedules of backups and snapshots. */
import { SCHEDULE_KINDS } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, EVERYONE } from '../call.ts';
import { COUNT, NOTHING } from '../shapes/fields.ts';
import { ONE_VOLUME } from '../shapes/volume.ts';

const kind = z.enum(SCHEDULE_KINDS);
const pattern = z.string().describe("a volume's name, in which * stands for any characters");

const DEFAULT_SCHEDULE = z
  .object({
    kind,
    pattern,
    schedule: z.string().optional().describe('five fields of cron in UTC; absent: none is made'),
    repository: z.string().optional(),
    keep: z.string().optional().describe('absent: all'),
    volumes: COUNT.describe('that follow it now'),
  })
  .meta({ id: 'DefaultSchedule' });

/** A volume's own schedule is part of its policy. */
export const SCHEDULE_CALLS = {
  list: call({
    summary: 'The default schedules. Of those that fit a name, the most exact pattern holds',
    request: {},
    answer: z.object({ defaults: z.array(DEFAULT_SCHEDULE).readonly() }),
    roles: EVERYONE,
    http: { route: 'GET /v1/default-schedules' },
  }),
  set: call({
    summary:
      'Set the schedule of all volumes that fit a pattern, present and future, unless they have their own or have opted out',
    request: {
      kind,
      pattern,
      schedule: z.string().describe("five fields of cron in UTC, or @daily and the like; '': none"),
      repository: z.string().optional().describe("as before, or else the cluster's only one"),
      keep: z.string().optional().describe("as before when absent; '' keeps all backups"),
    },
    answer: z.object({ default: DEFAULT_SCHEDULE }),
    roles: ADMINS,
    event: ({ request, answer }) => ({
      kind: 'schedule.set',
      did: `set the ${request.kind} schedule of the volumes '${request.pattern}' to ${answer.default.schedule ?? 'none'}`,
    }),
    http: { route: 'POST /v1/default-schedules' },
  }),
  remove: call({
    summary: 'Remove a default schedule. Its volumes follow the next pattern that fits, if any',
    request: { kind, pattern },
    answer: NOTHING,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'schedule.removed',
      did: `removed the ${request.kind} schedule of the volumes '${request.pattern}'`,
    }),
    http: { route: 'DELETE /v1/default-schedules/{kind}/{pattern}' },
  }),
  reset: call({
    summary: 'Have a volume follow the default schedule, in place of its own or of none',
    request: { name: z.string(), kind },
    answer: ONE_VOLUME,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'volume.changed',
      did: `had volume '${request.name}' follow the default ${request.kind} schedule`,
      volume: request.name,
    }),
    http: { route: 'POST /v1/volumes/{name}/reset-schedule' },
  }),
};
