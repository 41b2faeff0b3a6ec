/** Volumes in answers. */
import { DATABASES, type VolumeRecord } from '@holdfast/protocol';
import { z } from 'zod';
import { COUNT, SHARD_NUMBER, VOLUME_NUMBER } from './fields.ts';
import { JOB_RUNS, LAST_BACKUP, LAST_VERIFICATION } from './jobs.ts';
import { ASKED_POLICY, POLICY } from './policy.ts';
import type { Received } from './received.ts';

const ORIGIN = z
  .object({
    pattern: z.string().optional().describe('of the default schedule that it follows'),
    isOptedOut: z.literal(true).optional().describe('somebody has said that it has none'),
  })
  .meta({ id: 'ScheduleOrigin' });

const GROUP_FAILURE = z
  .object({ failure: z.string(), failedAt: z.string() })
  .meta({ id: 'GroupFailure' });

const RESTORE = z.object({
  source: z.object({
    repository: z.string(),
    volume: z.string(),
    backup: z.string(),
    host: z.string().optional().describe('that has it, when it is a local Docker volume'),
  }),
  state: z
    .enum(['restoring', 'failed', 'done'])
    .describe('until it is done no host can attach the volume'),
  since: z.string().describe('ISO 8601'),
  withPolicy: z.boolean(),
  asked: ASKED_POLICY,
  backupId: z.string().optional(),
  sourceStamp: z.string().optional(),
  claim: z
    .object({ by: z.string(), host: z.string(), until: z.string() })
    .optional()
    .describe('who restores, and until when nobody else does'),
  progress: z
    .object({
      files: COUNT,
      bytes: COUNT,
      filesExpected: COUNT.optional(),
      bytesExpected: COUNT.optional(),
    })
    .optional(),
  isComplete: z.boolean().optional(),
  trouble: z.string().optional().describe('why the last try failed'),
});

/** A volume as the admin API shows it. */
export const VOLUME = z
  .object({
    number: VOLUME_NUMBER,
    name: z.string(),
    formerNames: z
      .array(z.string())
      .readonly()
      .optional()
      .describe('the last few, the newest last'),
    shard: SHARD_NUMBER,
    policy: POLICY,
    usedBytes: COUNT.optional().describe(
      'of its files, as of the last write-back; only from GET, and absent if no replica of its shard answers',
    ),
    usedInodes: COUNT.optional().describe('its files, directories and links, likewise'),
    fileSystem: z
      .object({ totalBytes: COUNT, freeBytes: COUNT })
      .optional()
      .describe('of a block volume, likewise; while it is not attached, more may be free'),
    backupRuns: JOB_RUNS.optional(),
    snapshotRuns: z
      .object({
        since: z.string().describe('when the schedule was set'),
        due: z.string().optional().describe('the newest time that was due and is done'),
        madeAt: z.string().optional(),
        made: z.string().optional().describe('name of the last snapshot made'),
      })
      .optional()
      .describe('how far the snapshot schedule is; times in ISO 8601'),
    kubernetesClaim: z
      .object({ name: z.string(), boundAs: z.string().optional() })
      .optional()
      .describe('NAMESPACE/NAME, and its PersistentVolume unless it waits for the claim'),
    projects: z
      .array(z.string())
      .readonly()
      .optional()
      .describe('the Compose projects and Swarm stacks that an engine has seen use it'),
    groupFailures: z
      .object({ backup: GROUP_FAILURE.optional(), snapshot: GROUP_FAILURE.optional() })
      .optional()
      .describe('why the last scheduled run has not taken it at one instant with its group'),
    hooks: z
      .object({
        hosts: z.array(z.string()).readonly(),
        failure: z.string().optional(),
        failedAt: z.string().optional(),
      })
      .optional()
      .describe('where containers had hooks at the last scheduled snapshot, and what failed'),
    scheduleOrigins: z
      .object({ backup: ORIGIN.optional(), snapshot: ORIGIN.optional() })
      .optional()
      .describe("absent for a schedule that is the volume's own, and where no default fits"),
    state: z.enum(['creating', 'ready', 'trashed', 'removing']),
    isLost: z.literal(true).optional().describe('only hosts that are gone had its metadata'),
    createdAt: z.string(),
    attachedTo: z.array(z.string()).readonly().describe('hosts whose engine has it mounted'),
    from: z
      .object({
        volume: VOLUME_NUMBER,
        volumeName: z.string(),
        snapshot: z.string(),
        generation: z.int(),
        shard: SHARD_NUMBER.optional().describe('of the snapshot, where the clone is in another'),
        ancestor: VOLUME_NUMBER.optional().describe(
          'once that volume is deleted: the one before it, or the first of its family',
        ),
      })
      .optional()
      .describe('of a clone'),
    restore: RESTORE.optional().describe('of one that was made from a backup'),
    mark: z
      .object({
        hasNoBackup: z.literal(true).optional().describe('a rebuild has made it empty'),
        restores: z.array(z.string()).readonly().describe('digests of unfinished restores'),
        kept: z.string().optional().describe('the snapshot of what it was before them'),
      })
      .optional()
      .describe('why it is incomplete; while it has this, no container starts on it'),
    database: z
      .enum(DATABASES)
      .optional()
      .describe('whose files were recognized there, until somebody chooses the access'),
    lastBackup: LAST_BACKUP.optional(),
    lastVerification: LAST_VERIFICATION.optional(),
  })
  .meta({ id: 'Volume' });

/** See {@link VOLUME}. */
export type ShownVolume = Received<z.output<typeof VOLUME>>;

/** An answer with one volume. */
export const ONE_VOLUME = z.object({ volume: VOLUME });

/** Some of the volumes, by number. `next`: what to ask with for more, if there are more. */
export interface VolumePage {
  readonly volumes: readonly VolumeRecord[];
  readonly next?: number;
}
