/** Scheduled jobs, and what backups and verifications have reported. */
import { z } from 'zod';
import { COUNT } from './fields.ts';

/** The last backup of a volume. */
export const LAST_BACKUP = z
  .object({
    id: z.string().describe('in its repository'),
    at: z.string().describe('the moment whose content it has'),
    repository: z.string(),
    files: COUNT.describe('with directories and links'),
    bytes: COUNT.describe('that the volume used: without holes, and of a block volume its image'),
    bytesRead: COUNT.describe('from the volume'),
    bytesSent: COUNT.describe('to the repository'),
    tookMs: COUNT,
  })
  .describe('the last backup that succeeded');

/** What the last verification of a repository found. */
export const LAST_VERIFICATION = z
  .object({
    at: z.string(),
    readShare: z.number().describe('share of the data that was read and checked, 0 to 1'),
    problems: COUNT,
  })
  .describe('of the repository that has the last backup');

/** How far the schedule of a job is. */
export const JOB_RUNS = z
  .object({
    since: z.string().describe('when the schedule was set'),
    due: z.string().optional().describe('the newest time that was due and is done'),
    doneAt: z.string().optional(),
    done: COUNT.describe('runs that were done'),
    askedAt: z.string().optional().describe('when someone last asked for a run at once'),
    claim: z
      .object({ due: z.string(), worker: z.string(), host: z.string(), since: z.string() })
      .optional()
      .describe('who runs it now'),
    failures: COUNT.describe('tries that failed since the last run that was done'),
    failedAt: z.string().optional(),
    failure: z.string().optional().describe('why the last one did'),
  })
  .meta({ id: 'JobRuns' });

/** A job as the status shows it. */
export const JOB = z
  .object({
    schedule: z.string().describe('five fields of cron in UTC'),
    nextAt: z.string().optional().describe('past while it waits for a worker'),
    doneAt: z.string().optional(),
    running: z
      .object({
        host: z.string(),
        since: z.string(),
        progress: z
          .object({ files: COUNT, bytes: COUNT, bytesExpected: COUNT.optional() })
          .optional(),
      })
      .optional(),
    failures: COUNT.describe('tries that failed since the last run that was done'),
    failedAt: z.string().optional(),
    failure: z.string().optional().describe('why the last one did'),
    retryAt: z.string().optional(),
    waits: z.string().optional().describe('why it waits: the volume is incomplete'),
  })
  .describe('how far its schedule is')
  .meta({ id: 'Job' });
