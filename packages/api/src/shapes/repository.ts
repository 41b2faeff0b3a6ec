/** The repositories of backups that the cluster knows by name. */
import { z } from 'zod';
import { COUNT } from './fields.ts';
import { JOB_RUNS, LAST_VERIFICATION } from './jobs.ts';

const RATE = z.int().min(1).exactOptional().describe('bytes per second of one host');

/** Where a repository is, and how it is reached. */
export const REPOSITORY_FIELDS = {
  name: z.string(),
  place: z
    .string()
    .describe(
      'an absolute directory, or s3:https://HOST/BUCKET/PREFIX, or azure:CONTAINER:/PREFIX',
    ),
  id: z.string().describe('of the repository itself, 64 hexadecimal digits'),
  hosts: z.array(z.string()).readonly().describe('peers that may work with it; empty: all'),
  region: z.string().exactOptional(),
  ca: z.string().exactOptional().describe("PEM of the authority of the store's certificate"),
  pathStyle: z
    .boolean()
    .exactOptional()
    .describe('the bucket stands in the path, not the host name'),
  endpoint: z.string().exactOptional().describe('of the blobs of an account of Azure'),
  sendBytesPerSecond: RATE,
  fetchBytesPerSecond: RATE,
  holdsAllSecrets: z
    .boolean()
    .exactOptional()
    .describe('its password opens all other repositories, the bucket and the webhook'),
  lockDays: z
    .int()
    .exactOptional()
    .describe(
      'days for which Object Lock keeps each of its states; the repository itself must say so, too',
    ),
};

/** A repository without what opens it. */
export const REPOSITORY = z
  .object({
    ...REPOSITORY_FIELDS,
    pruneSchedule: z.string().exactOptional().describe('five fields of cron in UTC'),
    verifySchedule: z.string().exactOptional(),
    verifyParts: COUNT.describe('each verification reads one of so many parts; 0: no data'),
    pruneRuns: JOB_RUNS.exactOptional(),
    verifyRuns: JOB_RUNS.exactOptional(),
    renewRuns: JOB_RUNS.exactOptional().describe('the daily renewal of its Object Lock'),
    lockedUntil: z.string().exactOptional().describe('ISO 8601: when the first of its locks ends'),
    lastVerification: LAST_VERIFICATION.exactOptional(),
    credentialNames: z
      .array(z.string())
      .readonly()
      .describe('which credentials are kept with it; none: each host has its own'),
    createdAt: z.string().describe('ISO 8601'),
  })
  .meta({ id: 'Repository' });
