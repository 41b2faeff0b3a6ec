/** Calls that list, make, change, check and remove volumes. */
import {
  backupSourceText,
  type FsckEvent,
  POLICY_KEYS,
  parseWholeSnapshotName,
  policyField,
  type VolumePolicy,
  type VolumeRecord,
  valueText,
} from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, EVERYONE, MEMBERS, trusted } from '../call.ts';
import { closed, needs, open, ownVolumes } from '../rights/right.ts';
import { COUNT, flag, SINCE_REVISION, VOLUME_NUMBER } from '../shapes/fields.ts';
import { ASKED_POLICY } from '../shapes/policy.ts';
import { VOLUME_TIERS } from '../shapes/space.ts';
import { ONE_VOLUME, VOLUME, type VolumePage } from '../shapes/volume.ts';

const name = z.string();
const since = SINCE_REVISION;

const RESTORE = z.strictObject({
  source: z.strictObject({
    repository: z.string(),
    volume: z.string(),
    backup: z.string(),
    host: z.string().optional(),
  }),
  withPolicy: z.boolean(),
});

const REMOVED = z.object({
  snapshots: COUNT.describe('that went along'),
  until: z
    .string()
    .exactOptional()
    .describe('ISO 8601: it can be brought back until then; absent when it is gone for good'),
  isSpaceLow: z
    .boolean()
    .exactOptional()
    .describe('space is short, and the volume keeps its own in the trash'),
});

const PART = z.looseObject({}).optional();
const FSCK_LINE = z
  .object({ progress: PART, checked: PART, error: PART, end: z.literal(true).optional() })
  .describe(
    "one of the JSON lines that come while the check runs: 'progress', 'checked' for each volume, and at last 'end' or 'error'",
  ) as z.ZodType as z.ZodType<FsckEvent>;

/** Mounts get the registry's records from its leader. Operators get them with what they use. */
export const VOLUME_CALLS = {
  revision: call({
    summary: "The registry's revision, for 'since' of a change of volumes",
    request: {},
    answer: trusted<{ readonly revision: number }>(),
    roles: MEMBERS,
    right: open,
    http: {
      route: 'GET /v1/turn',
      shown: { answer: z.object({ turn: COUNT }), of: ({ revision }) => ({ turn: revision }) },
    },
    wire: { method: 'registry.revision', by: 'leader' },
  }),
  records: call({
    summary: 'The records of the volumes whose number is above `after`, some at a time',
    request: { after: z.number().optional() },
    answer: trusted<VolumePage>(),
    roles: MEMBERS,
    right: ownVolumes,
    wire: { method: 'registry.volumes', by: 'leader' },
  }),
  record: call({
    summary: 'The record of a volume, if there is one of that name',
    request: { name },
    answer: trusted<{ readonly volume?: VolumeRecord }>(),
    roles: MEMBERS,
    right: async ({ request, rights, pass }) => (rights.allows('read', request.name) ? pass() : {}),
    wire: { method: 'registry.volume', by: 'leader' },
  }),
  list: call({
    summary: 'All volumes, with what they use; also without a quorum',
    request: {},
    answer: z.object({
      volumes: z.array(VOLUME).readonly(),
      isCurrent: z
        .boolean()
        .describe('false: no quorum has confirmed the list, so it may be out of date'),
    }),
    roles: EVERYONE,
    right: ownVolumes,
    http: { route: 'GET /v1/volumes' },
  }),
  get: call({
    summary: 'One volume, with what it uses',
    request: { name },
    answer: ONE_VOLUME,
    roles: EVERYONE,
    right: needs('read'),
    http: { route: 'GET /v1/volumes/{name}' },
  }),
  create: call({
    summary: 'Make a volume; success when it exists with the same policy and origin',
    request: {
      name,
      since,
      policy: ASKED_POLICY.default({}),
      from: z
        .string()
        .optional()
        .describe('VOLUME@SNAPSHOT to clone; policy is that of VOLUME but for what is given'),
      shard: z
        .int()
        .optional()
        .describe(
          'volume shard that keeps its metadata; chosen by the number of volumes when absent',
        ),
      restore: RESTORE.optional(),
      rebuilt: z.strictObject({ numberAbove: z.int().min(0), hasBackup: z.boolean() }).optional(),
    },
    answer: trusted<{ readonly volume: VolumeRecord }>(),
    roles: MEMBERS,
    right: async ({ request: { name: made, from, restore, rebuilt }, rights, pass }) => {
      if (rebuilt !== undefined) throw closed('rebuilding a cluster');
      rights.check('write', made);
      if (from !== undefined) rights.check('read', parseWholeSnapshotName(from).volume);
      // With a host, the source is a local volume of the client's own Docker.
      if (restore !== undefined && restore.source.host === undefined)
        rights.check('read', restore.source.volume);
      return pass();
    },
    // Docker creates a volume for each container that uses it.
    event: ({ answer: { volume }, calledAt }) =>
      volume.createdAt < calledAt
        ? undefined
        : {
            kind: 'volume.created',
            did: `created volume '${volume.name}'${originText(volume)}`,
            volume: volume.name,
          },
    http: {
      route: 'POST /v1/volumes',
      without: ['restore', 'rebuilt'],
      shown: { answer: ONE_VOLUME, of: (answer) => answer },
    },
    wire: { method: 'registry.volume-create', by: 'confirmed-leader' },
  }),
  update: call({
    summary: "Change a volume's policy; with a number of copies, it waits 10 s for all writers",
    request: { name, since, policy: ASKED_POLICY },
    answer: ONE_VOLUME,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'volume.changed',
      did: `changed volume '${request.name}': ${optionsText(request.policy)}`,
      volume: request.name,
    }),
    http: { route: 'PATCH /v1/volumes/{name}' },
  }),
  rename: call({
    summary:
      'Give a volume that is not in use another name; it keeps its snapshots, schedules and backups',
    request: {
      volume: name,
      since,
      name,
      force: flag('also if it was bound to a claim of Kubernetes, whose PersistentVolume is gone'),
    },
    answer: ONE_VOLUME,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'volume.changed',
      did: `renamed volume '${request.volume}' to '${request.name}'`,
      volume: request.name,
    }),
    http: { route: 'POST /v1/volumes/{volume}/rename' },
  }),
  remove: call({
    summary: 'Remove a volume: it goes to the trash, with its snapshots',
    request: {
      name,
      since,
      force: flag('also when it has files'),
      number: VOLUME_NUMBER.optional().describe('no other volume of the name is meant'),
      forGood: z.boolean().optional(),
      request: z.uuid().optional(),
    },
    answer: REMOVED,
    roles: MEMBERS,
    right: needs('manage'),
    event: ({ request: { name: volume }, answer: { until } }) => ({
      kind: 'volume.removed',
      did:
        until === undefined
          ? `deleted volume '${volume}' for good`
          : `moved volume '${volume}' to the trash`,
      volume,
    }),
    http: { route: 'DELETE /v1/volumes/{name}', without: ['number', 'forGood', 'request'] },
    wire: { method: 'registry.volume-remove', by: 'confirmed-leader' },
  }),
  tiers: call({
    summary: "Where a volume's bytes lie. What a clone inherits counts for its origin",
    request: { name },
    answer: VOLUME_TIERS,
    roles: EVERYONE,
    right: needs('read'),
    http: { route: 'GET /v1/volumes/{name}/tiers' },
  }),
  // It is no part of a volume's record, since asking makes hosts write back the volume's root.
  completeness: call({
    summary: 'Whether an import, a restore or a receive fills a volume, or has left it incomplete',
    request: { name },
    answer: z.object({
      incomplete: z.string().optional().describe('why, and what to do; absent when it is whole'),
    }),
    roles: MEMBERS,
    right: needs('read'),
    http: { route: 'GET /v1/volumes/{name}/completeness' },
  }),
  sharedMemory: call({
    summary: 'The files of SQLite in WAL mode and of LMDB that belong to one host now, at most 32',
    request: { name },
    answer: z.object({
      files: z.array(z.object({ path: z.string(), host: z.string() })).readonly(),
    }),
    roles: MEMBERS,
    right: needs('read'),
    http: { route: 'GET /v1/volumes/{name}/shared-memory' },
  }),
  fsck: call({
    summary:
      'Check and repair the chunks of one volume or all, and name the files that are damaged',
    request: { volume: name.optional(), readData: flag('read every copy, too') },
    answer: FSCK_LINE,
    roles: ADMINS,
    http: { route: 'POST /v1/fsck', pace: 'lines' },
  }),
};

function originText({ from, restore }: VolumeRecord): string {
  if (from !== undefined) return ` as a clone of ${from.volumeName}@${from.snapshot}`;
  return restore === undefined ? '' : ` from ${backupSourceText(restore.source)}`;
}

function optionsText(policy: Partial<VolumePolicy>): string {
  const given = POLICY_KEYS.filter((key) => policy[key] !== undefined);
  const texts = given.map((key) => `${policyField(key).option} is ${valueText(key, policy[key])}`);
  return texts.join(', ') || 'no option was given';
}
