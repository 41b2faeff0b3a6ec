/** Schemas of the admin API. They check requests, and its documentation is made of them. */
import { DATABASES, DISK_CLASSES, DISK_STATES, type DiskState } from '@holdfast/protocol';
import { z } from 'zod';
import { PART_STATES } from '../../status/host-parts.ts';
import { SUBJECT_KINDS } from '../../status/subject.ts';
import { WORK_KINDS } from '../../status/work.ts';
import { ASKED_POLICY, POLICY } from '../policy-schema.ts';

const COUNT = z.int().min(0);

/** Of every answer that is no success. */
export const FAILURE = z
  .object({
    code: z.string().describe('stable; see docs/reference/errors.md'),
    message: z.string().describe('for people; may change'),
    detail: z.record(z.string(), z.unknown()).describe('facts for programs'),
  })
  .meta({ id: 'Failure' });

/** The responses of a route whose success has this body. */
export function answers<T extends z.ZodType>(
  body: T,
): { readonly 200: T; readonly '4xx': typeof FAILURE; readonly '5xx': typeof FAILURE } {
  return { 200: body, '4xx': FAILURE, '5xx': FAILURE };
}

/** Of a success that has nothing to say. */
export const NOTHING = z.strictObject({}).meta({ id: 'Nothing' });
/** Of a route without query. */
export const NO_QUERY = z.strictObject({});

/** Path of a volume. */
export const NAME = z.object({ name: z.string() });
/** Path of a host's use of a volume. */
export const ATTACHMENT = z.object({ name: z.string(), host: z.string() });
/** Path of a peer. */
export const NUMBER = z.object({ number: z.coerce.number().int().min(1) });
/** Path of a certificate; hexadecimal. */
export const SERIAL = z.object({ serial: z.string() });
/** Path of a token. */
export const ID = z.object({ id: z.string() });
/** How many commands the registry has answered. */
export const TURN = z.object({ turn: z.int().min(0) });
/** Query of what makes, changes, releases, removes or brings back a volume. */
export const SINCE_REVISION = z.strictObject({
  since: z.coerce
    .number()
    .int()
    .min(0)
    .optional()
    .describe(
      'from GET /v1/turn: should this call be held up, it undoes nothing that was done since',
    ),
});
/** Query of what can be forced. */
export const FORCE = z.strictObject({ force: z.stringbool().default(false) });

const LAST_BACKUP = z
  .object({
    id: z.string().describe('in its repository'),
    at: z.string().describe('the moment whose content it has'),
    repository: z.string(),
    files: COUNT,
    bytes: COUNT.describe('of all files'),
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
const JOB = z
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
const ROLE = z.enum(['node', 'client', 'admin']);

/** Body: a volume to be made. */
export const NEW_VOLUME = z.strictObject({
  name: z.string(),
  policy: ASKED_POLICY.default({}),
  from: z
    .string()
    .optional()
    .describe('VOLUME@SNAPSHOT to clone; policy is that of VOLUME but for what is given'),
  shard: z
    .int()
    .optional()
    .describe('volume shard that keeps its metadata; chosen by the number of volumes when absent'),
});
/** Body: what of a policy is to change. */
export const VOLUME_CHANGE = z.strictObject({ policy: ASKED_POLICY });
/** The rights of a restricted client. */
export const GRANTS = z
  .array(z.string())
  .readonly()
  .optional()
  .describe(
    'of a restricted client, each NAME:read, NAME:write or NAME:manage, where * in NAME stands for any characters; absent: all volumes',
  );
/** Body: a token to be made. */
export const NEW_TOKEN = z.strictObject({
  role: ROLE.default('node'),
  volumes: GRANTS,
  expires: z
    .string()
    .optional()
    .describe('such as 30m, 12h, 7d or never; when absent 24h, and never for a client'),
});

const REASON_FIELDS = {
  code: z.string(),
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
const WORK = z
  .object({
    kind: z.enum(WORK_KINDS),
    subject: SUBJECT,
    message: z.string(),
    done: z.number().optional().describe('the share that is done, 0 to 1; absent if not known'),
    leftMs: COUNT.optional().describe('if it goes on as fast as so far; absent if not known'),
  })
  .meta({ id: 'Work' });

const NODE_FIELDS = {
  number: z.int(),
  name: z.string(),
  grpcAddress: z.string(),
  wireAddress: z.string(),
  adminAddress: z.string(),
  discoveryAddress: z.string(),
  zone: z.string().describe('failure domain'),
  weight: z.number().describe('relative share of data'),
  state: z.enum(['up', 'down', 'draining', 'out']),
  isDrained: z.literal(true).optional().describe('an administrator wants it to stay empty'),
  isWitness: z.literal(true).optional().describe('it votes and keeps metadata, but no chunks'),
  incarnation: z.string(),
};
const NODE = z.object(NODE_FIELDS).meta({ id: 'Node' });

/** One disk of a peer. */
export const DISK = z
  .object({
    path: z
      .string()
      .describe('where it is mounted; the first disk of a peer is its data directory'),
    class: z.enum(DISK_CLASSES),
    state: z.enum(Object.keys(DISK_STATES) as DiskState[]).describe(
      Object.entries(DISK_STATES)
        .map(([state, meaning]) => `${state}: ${meaning}`)
        .join('; '),
    ),
    problem: z.string().optional().describe('why it is out, or why its data does not move'),
    totalBytes: COUNT.describe('that chunks may take'),
    freeBytes: z.number().min(0).describe('now, or when deleted chunks are compacted'),
    usedBytes: COUNT.describe('by chunks that are in use'),
    savedBytes: COUNT.describe('by compression'),
    archivedBytes: COUNT.describe('that the bucket stands in for'),
  })
  .meta({ id: 'Disk' });

const PARTS = z
  .array(
    z
      .object({
        name: z.string().describe('such as mount or volume-driver'),
        state: z.enum(PART_STATES).describe('restarting: it works at times, but keeps ending'),
        error: z.string().optional().describe('what is wrong, and its last error'),
        path: z.string().optional().describe("of a mount that 'holdfast mount' has made by itself"),
      })
      .meta({ id: 'Part' }),
  )
  .readonly()
  .optional()
  .describe("what 'holdfast run' runs beside the peer to serve volumes");

const NODE_STATUS = z
  .object({
    ...NODE_FIELDS,
    state: z
      .enum([...NODE_FIELDS.state.options, 'unreachable'])
      .describe('unreachable: it does not answer, and no quorum can mark it as down'),
    isSlow: z
      .literal(true)
      .optional()
      .describe('it does not answer in time, but its process is there'),
    parts: PARTS,
    epoch: COUNT.optional().describe('of the cluster map that the peer has'),
    silentMs: COUNT.optional().describe(
      'since its last heartbeat to the leader of the system shard',
    ),
    space: z
      .object({ totalBytes: COUNT, freeBytes: z.number().min(0), usedBytes: COUNT })
      .optional()
      .describe('of its chunk store'),
    repair: z
      .object({ behindPartitions: COUNT, missingChunks: COUNT })
      .optional()
      .describe('what it lacks'),
    metadata: z
      .object({
        fetching: z
          .array(COUNT)
          .readonly()
          .describe('shards whose metadata it fetches from others'),
      })
      .optional(),
    left: z
      .object({ partitions: COUNT, shards: COUNT })
      .optional()
      .describe('of one that is emptied: what others are still to get'),
    disks: z.array(DISK).readonly().optional(),
    diskFailure: z.string().optional().describe('why its chunk store takes nothing any more'),
    encryption: z.enum(['fscrypt', 'luks']).optional().describe('what encrypts all its data'),
  })
  .describe('what nobody could tell is absent')
  .meta({ id: 'NodeStatus' });

const SHARD_STATUS = z
  .object({
    shard: COUNT,
    leader: COUNT.describe('0: none'),
    term: COUNT,
    commit: COUNT,
    applied: COUNT,
    members: z.array(z.int()).readonly(),
    stillNeeded: z
      .array(z.int())
      .readonly()
      .optional()
      .describe('peers that may have the only copies of synced writes of a mount'),
    behind: z
      .array(z.int())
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

/** Answer: LevelStatus. */
export const LEVEL = z
  .object({
    current: z.int().describe('the feature level that the cluster has committed'),
    highest: z.int().describe('the highest that any running build supports'),
    obstacles: z.array(z.string()).readonly().describe('who keeps the cluster from that level'),
    pendingShards: z
      .array(COUNT)
      .readonly()
      .describe('shards that are not at the current level yet'),
  })
  .meta({ id: 'FeatureLevel' });

/** Answer: ClusterStatus. */
export const STATUS = z
  .object({
    clusterId: z.string(),
    clusterName: z.string(),
    health: z.enum(['ok', 'warning', 'error']),
    reasons: z.array(REASON).readonly(),
    reminders: z
      .array(REASON)
      .readonly()
      .describe('what is left to do of an upgrade; it does not count for the health'),
    builds: z.array(BUILD).readonly().describe('of all processes that run, on all hosts'),
    work: z.array(WORK).readonly().describe('what is under way'),
    level: LEVEL,
    epoch: COUNT,
    answeredBy: z.int(),
    nodes: z.array(NODE_STATUS).readonly(),
    shards: z.array(SHARD_STATUS).readonly(),
    partitions: z.object({ settled: COUNT, moving: COUNT }),
    volumes: COUNT,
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
    leftVolumes: z
      .array(z.object({ volume: z.string(), why: z.string() }))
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

/** Answer: ClusterMap. */
export const MAP = z
  .object({
    clusterId: z.string(),
    epoch: COUNT,
    nodes: z.array(NODE).readonly(),
    shards: z.array(z.object({ shard: COUNT, members: z.array(z.int()).readonly() })).readonly(),
    partitions: z
      .array(
        z.object({
          replicas: z.array(z.int()).readonly(),
          previous: z.array(z.int()).readonly().optional(),
        }),
      )
      .readonly()
      .describe('by partition number'),
    revoked: z.array(z.string()).readonly().describe('serial numbers of revoked certificates'),
  })
  .meta({ id: 'Map' });

/** Answer: a peer as the map has it. */
export const ONE_NODE = z.object({ node: NODE });
/** Answer: all peers. */
export const NODES = z.object({ nodes: z.array(NODE).readonly() });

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

const VOLUME = z
  .object({
    number: z.int(),
    name: z.string(),
    shard: COUNT,
    policy: POLICY,
    usedBytes: COUNT.optional().describe(
      'of its files, as of the last write-back; only from GET, and absent if no replica of its shard answers',
    ),
    usedInodes: COUNT.optional().describe('its files, directories and links, likewise'),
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
    state: z.enum(['creating', 'ready', 'trashed', 'removing']),
    isLost: z.literal(true).optional().describe('only hosts that are gone had its metadata'),
    createdAt: z.string(),
    attachedTo: z.array(z.string()).readonly().describe('hosts whose engine has it mounted'),
    from: z
      .object({
        volume: z.int(),
        volumeName: z.string(),
        snapshot: z.string(),
        generation: z.int(),
        shard: z.int().optional().describe('of the snapshot, where the clone is in another'),
      })
      .optional()
      .describe('of a clone'),
    restore: RESTORE.optional().describe('of one that was made from a backup'),
    database: z
      .enum(DATABASES)
      .optional()
      .describe('whose files were recognized there, until somebody chooses the access'),
    lastBackup: LAST_BACKUP.optional(),
    lastVerification: LAST_VERIFICATION.optional(),
  })
  .meta({ id: 'Volume' });
/** Answer: a volume. */
export const ONE_VOLUME = z.object({ volume: VOLUME });
/** Answer: all volumes. */
export const VOLUMES = z.object({
  volumes: z.array(VOLUME).readonly(),
  isCurrent: z
    .boolean()
    .describe('false: no quorum has confirmed the list, so it may be out of date'),
});

/** Answer: what became of a removed volume. */
export const REMOVED = z.object({
  snapshots: COUNT.describe('that went along'),
  until: z
    .string()
    .optional()
    .describe('ISO 8601: it can be brought back until then; absent when it is gone for good'),
  isSpaceLow: z
    .boolean()
    .optional()
    .describe('space is short, and the volume keeps its own in the trash'),
});

const TOKEN = z
  .object({
    id: z.string(),
    role: ROLE,
    volumes: GRANTS,
    expiresAt: z.string().describe('ISO 8601; empty: never'),
    revoked: z.boolean(),
    createdAt: z.string(),
  })
  .meta({ id: 'Token' });
/** Answer: all tokens, without their secrets. */
export const TOKENS = z.object({ tokens: z.array(TOKEN).readonly() });
/** Answer: a token with its secret. */
export const MADE_TOKEN = z.object({
  token: z.string().describe('shown this once'),
  id: z.string(),
  role: ROLE,
  volumes: GRANTS,
  expiresAt: z.string(),
});

/** Answer of /healthz. */
export const ALIVE = z.object({ alive: z.boolean(), parts: PARTS });
/** Answer of /readyz. */
export const READY = z.object({
  ready: z.boolean(),
  reasons: z.array(z.object(REASON_FIELDS)).readonly(),
});
