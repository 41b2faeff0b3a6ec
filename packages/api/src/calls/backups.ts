/** Calls about backups. Commands and workers make them, and tell the cluster. */
import { bytesText, countText, type JobOrder } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, MEMBERS, trusted } from '../call.ts';
import { byWriter } from '../rights/right.ts';
import { NOTHING, VOLUME_NUMBER } from '../shapes/fields.ts';

const JOB = z.union([
  z.strictObject({ kind: z.literal('backup'), volume: VOLUME_NUMBER }),
  z.strictObject({ kind: z.enum(['prune', 'verify', 'renew']), repository: z.string() }),
]);
const PROGRESS = z.strictObject({
  files: z.number(),
  bytes: z.number(),
  bytesExpected: z.number().exactOptional(),
});
const RUN = { job: JOB, due: z.string() };
const worker = z.string().max(64);

/** A job is a schedule of a volume or of a repository. A run is one due time of it. */
export const BACKUP_CALLS = {
  run: call({
    summary: "Ask for a run of a volume's backup schedule at once",
    request: { name: z.string() },
    answer: NOTHING,
    roles: ADMINS,
    event: ({ request: { name } }) => ({
      kind: 'backup.asked',
      did: `asked for a backup of volume '${name}'`,
      volume: name,
    }),
    http: { route: 'POST /v1/volumes/{name}/backup' },
  }),
  note: call({
    summary: 'Note a backup that has succeeded',
    request: {
      volume: VOLUME_NUMBER,
      backup: z.strictObject({
        id: z.string(),
        at: z.string(),
        repository: z.string(),
        files: z.number(),
        bytes: z.number(),
        bytesRead: z.number(),
        bytesSent: z.number(),
        tookMs: z.number(),
      }),
    },
    answer: NOTHING,
    roles: MEMBERS,
    right: byWriter,
    event: ({ request, volumeName }) => {
      const [volume, { files, bytes, bytesSent }] = [volumeName(request.volume), request.backup];
      const sizes = `${countText(files, 'file or directory', 'files and directories')} with ${bytesText(bytes)}, ${bytesText(bytesSent)} sent`;
      return { kind: 'backup.done', did: `backed up volume '${volume}': ${sizes}`, volume };
    },
    wire: { method: 'registry.backup-note', by: 'leader' },
  }),
  forget: call({
    summary: "Note that a volume's last backup is gone from its repository",
    request: { volume: VOLUME_NUMBER, backupId: z.string() },
    answer: NOTHING,
    roles: MEMBERS,
    right: byWriter,
    event: ({ request, volumeName }) => {
      const volume = volumeName(request.volume);
      const did = `found that the last backup of volume '${volume}' is gone`;
      return { kind: 'backup.gone', did, volume };
    },
    wire: { method: 'registry.backup-forget', by: 'leader' },
  }),
  noteVerification: call({
    summary: 'Note a verification, on all volumes whose last backup is in that repository',
    request: {
      repository: z.string(),
      verification: z.strictObject({ at: z.string(), readShare: z.number(), problems: z.number() }),
    },
    answer: NOTHING,
    roles: MEMBERS,
    event: ({ request: { repository, verification } }) => ({
      kind: 'backup.verified',
      did: `verified the backups at ${repository}, and found ${countText(verification.problems, 'problem')}`,
    }),
    wire: { method: 'registry.verification-note', by: 'leader' },
  }),
  noteLock: call({
    summary: 'Note until when all objects of a repository are locked',
    request: { name: z.string(), place: z.string(), lockedUntil: z.string() },
    answer: NOTHING,
    roles: ADMINS,
    wire: { method: 'registry.lock-note', by: 'leader' },
  }),
  noteGroupRun: call({
    summary: 'Note whether a scheduled run has backed a group up at one instant',
    request: { volumes: z.array(VOLUME_NUMBER).readonly(), failure: z.string().optional() },
    answer: NOTHING,
    roles: ADMINS,
    wire: { method: 'registry.group-run-note', by: 'leader' },
  }),
  takeRun: call({
    summary: 'Assign a due run to a worker, if there is one for its host',
    request: { worker, host: z.string(), running: z.array(z.string()).max(64).readonly() },
    answer: trusted<{ readonly order?: JobOrder }>(),
    roles: ADMINS,
    wire: { method: 'registry.job-take', by: 'leader' },
  }),
  renewRuns: call({
    summary: "A worker's heartbeat; answers the jobs that are no longer assigned to it",
    request: {
      worker,
      reports: z
        .array(z.strictObject({ ...RUN, progress: PROGRESS.exactOptional() }))
        .max(64)
        .readonly(),
    },
    answer: trusted<{ readonly lost: readonly string[] }>(),
    roles: ADMINS,
    wire: { method: 'registry.job-renew', by: 'leader' },
  }),
  endRun: call({
    summary: 'End a run that is done, has failed, or waits for an incomplete volume',
    request: {
      ...RUN,
      worker,
      failure: z.string().optional(),
      waits: z.boolean().optional(),
      others: z
        .array(
          z.strictObject({
            volume: VOLUME_NUMBER,
            due: z.string(),
            failure: z.string().exactOptional(),
          }),
        )
        .readonly()
        .optional(),
      request: z.uuid().optional(),
    },
    answer: NOTHING,
    roles: ADMINS,
    wire: { method: 'registry.job-end', by: 'leader' },
  }),
};
