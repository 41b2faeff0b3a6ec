/** The status of the cluster as the admin API shows it. */
import { z } from 'zod';
import type { ReasonCode } from '../status/reason.ts';
import { SUBJECT_KINDS } from '../status/subject.ts';
import { COUNT, PEER_NUMBER, SHARD_NUMBER } from './fields.ts';
import { JOB, LAST_BACKUP, LAST_VERIFICATION } from './jobs.ts';
import { MIRROR } from './mirror.ts';
import { NODE_STATUS } from './peer.ts';
import type { Received } from './received.ts';

/** Any text passes, since a peer of a newer build may know more reasons. */
const REASON_CODE = z.string() as z.ZodType<ReasonCode>;

/** What every reason has. */
export const REASON_FIELDS = {
  code: REASON_CODE,
  message: z.string(),
  fix: z.string().describe('what to do next'),
};

const SUBJECT = z
  .object({
    kind: z.enum(SUBJECT_KINDS),
    name: z.string().optional().describe('the number of a shard; absent for the cluster'),
  })
  .describe('what it is about')
  .meta({ id: 'Subject' });

const REASON = z
  .object({
    ...REASON_FIELDS,
    severity: z.enum(['error', 'warning', 'info']).describe('info does not count for the health'),
    subject: SUBJECT,
    volumes: z
      .array(z.string())
      .readonly()
      .optional()
      .describe('all that it concerns, other than its subject'),
    command: z.string().optional().describe('the next step as a command; it never deletes data'),
  })
  .meta({ id: 'Reason' });

/** The kinds of work that the status shows. */
export const WORK_KINDS = [
  'repair',
  'rebalance',
  'drain',
  'copies',
  'erasure',
  'backup',
  'prune',
  'verify',
  'restore',
] as const;

const WORK = z
  .object({
    kind: z.enum(WORK_KINDS),
    subject: SUBJECT,
    message: z.string(),
    done: z.number().optional().describe('the share that is done, 0 to 1; absent if not known'),
    leftMs: COUNT.optional().describe('if it goes on as fast as so far; absent if not known'),
  })
  .meta({ id: 'Work' });

const SHARD_STATUS = z
  .object({
    shard: SHARD_NUMBER,
    leader: COUNT.describe('0: none'),
    term: COUNT,
    commit: COUNT,
    applied: COUNT,
    members: z.array(PEER_NUMBER).readonly(),
    stillNeeded: z
      .array(PEER_NUMBER)
      .readonly()
      .optional()
      .describe('peers that may have the only copies of synced writes of a mount'),
    behind: z
      .array(PEER_NUMBER)
      .readonly()
      .optional()
      .describe('members that have to catch up before they can stand in for another one'),
  })
  .meta({ id: 'ShardStatus' });

const BUILD = z
  .object({
    host: z.string(),
    part: z.string().describe('peer, mount, volume-driver, backup-worker or command'),
    version: z.string(),
    commit: z.string().describe("hexadecimal, or 'unknown'"),
    level: z.int().describe('the highest feature level that it supports'),
  })
  .meta({ id: 'Build' });

/** The feature level, and what keeps it from being raised. */
export const LEVEL = z
  .object({
    current: z.int().describe('the feature level that the cluster has committed'),
    highest: z.int().describe('the highest that any running build supports'),
    obstacles: z.array(z.string()).readonly().describe('who keeps the cluster from that level'),
    pendingShards: z
      .array(SHARD_NUMBER)
      .readonly()
      .describe('shards that are not at the current level yet'),
  })
  .meta({ id: 'FeatureLevel' });

/** The status of the cluster. */
export const STATUS = z
  .object({
    clusterId: z.string(),
    clusterName: z.string(),
    health: z.enum(['ok', 'warning', 'error']),
    reasons: z.array(REASON).readonly(),
    reminders: z
      .array(REASON)
      .readonly()
      .describe(
        'what is left to do of an upgrade, volumes without a backup, and refused database servers; they do not count for the health',
      ),
    builds: z.array(BUILD).readonly().describe('of all processes that run, on all hosts'),
    work: z.array(WORK).readonly().describe('what is under way'),
    level: LEVEL,
    epoch: COUNT,
    answeredBy: PEER_NUMBER,
    nodes: z.array(NODE_STATUS).readonly(),
    shards: z.array(SHARD_STATUS).readonly(),
    partitions: z.object({ settled: COUNT, moving: COUNT }),
    volumes: COUNT.optional().describe('absent if no member of the system shard answers'),
    schedules: z
      .array(
        z.object({
          volume: z.string(),
          schedule: z.string().describe('five fields of cron in UTC'),
          keep: z.string(),
          nextAt: z.string().optional().describe('when the next run is due'),
          made: z.string().optional().describe('name of the last snapshot made'),
          madeAt: z.string().optional(),
          isLate: z.boolean().describe('two runs were due and are not done'),
          failure: z.string().optional().describe('why the last try made none'),
          waits: z.string().optional().describe('why it waits: the volume is incomplete'),
        }),
      )
      .readonly()
      .describe('snapshot schedules, late ones first, at most 256; empty while nobody leads'),
    backups: z
      .array(
        z.object({
          volume: z.string(),
          periodMs: COUNT.optional().describe(
            'within which a backup has to succeed, said or following from the schedule',
          ),
          repository: z.string().optional().describe('name of the one of its schedule'),
          keep: z.string().optional(),
          job: JOB.optional(),
          last: LAST_BACKUP.optional(),
          verification: LAST_VERIFICATION.optional(),
          isOverdue: z.boolean().describe('no backup of a moment within the period is known'),
        }),
      )
      .readonly()
      .describe(
        'volumes that have a backup or should, overdue ones first, at most 256; empty while nobody leads',
      ),
    repositories: z
      .array(
        z.object({
          name: z.string(),
          place: z.string(),
          prune: JOB.optional(),
          verify: JOB.optional(),
          verification: LAST_VERIFICATION.optional(),
          lock: z
            .object({
              days: COUNT,
              isLate: z.boolean().describe('a lock ends in fewer days, since renewals fail'),
              until: z
                .string()
                .optional()
                .describe(
                  'ISO 8601: no intruder can destroy its backups before then; absent until the first renewal',
                ),
              renewal: JOB.optional(),
            })
            .optional()
            .describe('its Object Lock'),
        }),
      )
      .readonly()
      .describe('known by name, at most 256; empty while nobody leads'),
    restores: z
      .array(
        z.object({
          volume: z.string(),
          from: z.string(),
          state: z.enum(['restoring', 'failed']),
          since: z.string().describe('ISO 8601'),
          percent: COUNT.optional(),
          host: z.string().optional(),
          trouble: z.string().optional(),
        }),
      )
      .readonly()
      .describe(
        'volumes that are being filled from a backup, failed ones first, at most 256; empty while nobody leads',
      ),
    mirrors: z.array(MIRROR).readonly().optional().describe('absent if there are none'),
    leftVolumes: z
      .array(
        z.object({
          volume: z.string(),
          why: z.string(),
          isMove: z
            .literal(true)
            .optional()
            .describe("it waits for the last pass of 'volume move-in'"),
        }),
      )
      .readonly()
      .describe('left incomplete by an import, a restore or a receive; at most 256 from each peer'),
    copyChanges: z
      .array(
        z.object({
          volume: z.string(),
          copies: COUNT.describe('that its data is to have'),
          missingBytes: COUNT.describe('still to be copied'),
          surplusBytes: COUNT.describe('of copies that are still to be removed'),
          uncounted: z.array(z.string()).readonly().describe('peers that have not told yet'),
          isCounting: z.boolean().describe('whether one of those is up'),
        }),
      )
      .readonly()
      .describe(
        'volumes that are to have another number of copies, and do not have it yet; at most 256',
      ),
    trash: z
      .object({
        volumes: COUNT,
        bytes: COUNT.describe('that come back when it is emptied, once for all copies'),
        unmeasured: COUNT.describe('volumes that were removed just now, and are not in bytes yet'),
        oldest: z.object({ volume: z.string(), until: z.string() }).optional(),
        isSpaceLow: z.boolean().describe('space is short, and emptying the trash would help'),
      })
      .optional()
      .describe('removed volumes that can be brought back; absent while nobody leads'),
  })
  .meta({ id: 'Status' });

/** The status as a peer sends it. */
export type SentStatus = z.output<typeof STATUS>;
/** The status as a caller gets it. */
export type ShownStatus = Received<SentStatus>;
