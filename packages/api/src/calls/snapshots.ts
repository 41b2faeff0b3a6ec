/** Calls about the snapshots of a volume. */
import { GROUP_VOLUMES_MAX, type Snapshot, type ViewAnswers } from '@holdfast/protocol';
import { z } from 'zod';
import { call, EVERYONE, MEMBERS, trusted } from '../call.ts';
import type { UserAction } from '../events.ts';
import { needs, needsForAll } from '../rights/right.ts';
import { COUNT, flag, VOLUME_NUMBER } from '../shapes/fields.ts';
import { MEASURED, makerOf, SNAPSHOT, shownSnapshot } from '../shapes/snapshot.ts';

type Measured = Snapshot & ViewAnswers['snapshot-space'];

const name = z.string();
const GENERATION = z.int().min(1).optional();
const OF_VOLUME = {
  volume: z.string(),
  number: VOLUME_NUMBER.optional().describe(
    'from GET /v1/volumes/{volume}/since: no other volume of the name is meant',
  ),
};
const since = GENERATION.describe(
  'from there too: should this call be held up, it undoes nothing that was done since',
);
/** `timeNs` tells one request from another across its tries. `byFiller`: the caller is filling the volume. */
const OF_CLIENT = { timeNs: z.bigint().optional(), byFiller: z.boolean().default(false) };

const FORCE = flag(
  'also while hosts have the volume attached: files that are open then become stale',
);

const ONE = trusted<{ readonly snapshot: Snapshot }>();
const SHOWN_ONE = {
  answer: z.object({ snapshot: SNAPSHOT }),
  of: ({ snapshot }: { readonly snapshot: Snapshot }) => ({ snapshot: shownSnapshot(snapshot) }),
};

const GROUP = z
  .array(z.strictObject({ ...OF_VOLUME, since }))
  .min(1)
  .max(GROUP_VOLUMES_MAX, `a group has at most ${GROUP_VOLUMES_MAX} volumes`)
  .readonly();
const OF_GROUP = trusted<{ readonly snapshots: readonly Snapshot[] }>();
const SHOWN_GROUP = {
  answer: z.object({
    snapshots: z.array(SNAPSHOT).readonly().describe('one for each volume, in their order'),
  }),
  of: ({ snapshots }: { readonly snapshots: readonly Snapshot[] }) => ({
    snapshots: snapshots.map(shownSnapshot),
  }),
};

/** The framed protocol has a snapshot as its shard keeps it. */
export const SNAPSHOT_CALLS = {
  since: call({
    summary: "The volume's number and its generation now, for the query of a change of snapshots",
    request: OF_VOLUME,
    answer: z.object({ number: VOLUME_NUMBER, since: z.int() }),
    roles: MEMBERS,
    right: needs('read'),
    http: { route: 'GET /v1/volumes/{volume}/since', without: ['number'] },
    wire: { method: 'registry.snapshot-since', by: 'leader' },
  }),
  list: call({
    summary: 'The snapshots of a volume, oldest first',
    request: OF_VOLUME,
    answer: trusted<{ readonly snapshots: readonly Snapshot[] }>(),
    roles: EVERYONE,
    right: needs('read'),
    http: {
      route: 'GET /v1/volumes/{volume}/snapshots',
      without: ['number'],
      shown: {
        answer: z.object({ snapshots: z.array(SNAPSHOT).readonly() }),
        of: ({ snapshots }) => ({ snapshots: snapshots.map(shownSnapshot) }),
      },
    },
    wire: { method: 'registry.snapshots', by: 'leader' },
  }),
  measure: call({
    summary: 'One snapshot, with what removing it would give back',
    request: { ...OF_VOLUME, name },
    answer: trusted<{ readonly snapshot: Measured }>(),
    roles: MEMBERS,
    right: needs('read'),
    http: {
      route: 'GET /v1/volumes/{volume}/snapshots/{name}',
      without: ['number'],
      shown: {
        answer: z.object({ snapshot: MEASURED }),
        of: ({ snapshot }) => ({ snapshot: shownSnapshot(snapshot) }),
      },
    },
    wire: { method: 'registry.snapshot-measure', by: 'leader' },
  }),
  measurePage: call({
    summary: 'A page of snapshots, oldest first, each with what removing it would give back',
    request: {
      volume: z.string(),
      after: COUNT.default(0).describe('generation of the last snapshot of the page before'),
    },
    answer: z.object({
      snapshots: z.array(MEASURED),
      left: COUNT.describe('snapshots that come after this page'),
    }),
    roles: MEMBERS,
    right: needs('read'),
    http: { route: 'GET /v1/volumes/{volume}/snapshot-sizes' },
  }),
  create: call({
    summary: 'Snapshot a volume: all that was acknowledged before is in it',
    request: {
      ...OF_VOLUME,
      ...OF_CLIENT,
      since,
      name: name.optional().describe('its time in UTC when absent'),
      origin: z.string().max(128).optional(),
    },
    answer: ONE,
    roles: MEMBERS,
    right: needs('write'),
    event: ({ request: { volume }, answer: { snapshot } }) =>
      unlessInternal(snapshot.name, {
        kind: 'snapshot.created',
        did: `took snapshot '${snapshot.name}' of volume '${volume}'`,
        volume,
      }),
    http: {
      route: 'POST /v1/volumes/{volume}/snapshots',
      without: ['timeNs', 'byFiller', 'origin'],
      shown: SHOWN_ONE,
    },
    wire: { method: 'registry.snapshot-create', by: 'confirmed-leader' },
  }),
  rollBack: call({
    summary: 'Show the volume as the snapshot again; answers the snapshot that keeps what it was',
    request: {
      ...OF_VOLUME,
      ...OF_CLIENT,
      since,
      name,
      force: FORCE,
    },
    answer: ONE,
    roles: MEMBERS,
    right: needs('manage'),
    event: ({ request: { volume, name: snapshot } }) =>
      unlessInternal(snapshot, {
        kind: 'volume.rolled-back',
        did: `rolled volume '${volume}' back to snapshot '${snapshot}'`,
        volume,
      }),
    http: {
      route: 'POST /v1/volumes/{volume}/snapshots/{name}/rollback',
      without: ['timeNs', 'byFiller'],
      shown: SHOWN_ONE,
    },
    wire: { method: 'registry.snapshot-rollback', by: 'confirmed-leader' },
  }),
  createGroup: call({
    summary: 'Snapshot several volumes at one instant, all or none; their writers pause meanwhile',
    request: { volumes: GROUP, name: name.optional().describe('the time in UTC when absent') },
    answer: OF_GROUP,
    roles: MEMBERS,
    right: needsForAll('write'),
    event: ({ request: { volumes }, answer: { snapshots } }) =>
      unlessInternal(snapshots[0]?.name ?? '', {
        kind: 'snapshot.created',
        did: `took snapshot '${snapshots[0]?.name}' of ${groupText(volumes)} at one instant`,
      }),
    http: { route: 'POST /v1/group-snapshots', shown: SHOWN_GROUP, pace: 'long' },
    wire: { method: 'registry.snapshot-group', by: 'confirmed-leader' },
  }),
  rollBackGroup: call({
    summary:
      'Roll several volumes back to a snapshot that they got as a group; answers the snapshots that keep what they were',
    request: { volumes: GROUP, name, force: FORCE },
    answer: OF_GROUP,
    roles: MEMBERS,
    right: needsForAll('manage'),
    event: ({ request: { volumes, name: snapshot } }) => ({
      kind: 'volume.rolled-back',
      did: `rolled ${groupText(volumes)} back to snapshot '${snapshot}'`,
    }),
    http: { route: 'POST /v1/group-snapshots/{name}/rollback', shown: SHOWN_GROUP, pace: 'long' },
  }),
  keep: call({
    summary: 'Keep a snapshot for good that would expire, or of which the status reminds',
    request: { ...OF_VOLUME, name },
    answer: z.object({ snapshot: SNAPSHOT }),
    roles: MEMBERS,
    right: needs('write'),
    event: ({ request: { volume, name: snapshot } }) => ({
      kind: 'volume.changed',
      did: `kept snapshot '${snapshot}' of volume '${volume}' for good`,
      volume,
    }),
    http: { route: 'POST /v1/volumes/{volume}/snapshots/{name}/keep' },
  }),
  remove: call({
    summary: 'Remove a snapshot; its clones keep what they show',
    request: {
      ...OF_VOLUME,
      since,
      name,
      generation: GENERATION.describe(
        'only this snapshot is meant; it may be gone already, and is not in the answer',
      ),
    },
    answer: trusted<{ readonly snapshot?: Snapshot }>(),
    roles: MEMBERS,
    // Backups and exports clear away the snapshots that they take for themselves.
    right: (guarded) =>
      needs(makerOf(guarded.request.name) === 'backup' ? 'write' : 'manage')(guarded),
    event: ({ request: { volume, name: snapshot } }) =>
      unlessInternal(snapshot, {
        kind: 'snapshot.removed',
        did: `removed snapshot '${snapshot}' of volume '${volume}'`,
        volume,
      }),
    http: {
      route: 'DELETE /v1/volumes/{volume}/snapshots/{name}',
      shown: {
        answer: z.object({ snapshot: SNAPSHOT.optional() }),
        of: ({ snapshot }) => ({ snapshot: snapshot && shownSnapshot(snapshot) }),
      },
    },
    wire: { method: 'registry.snapshot-remove', by: 'confirmed-leader' },
  }),
};

/** The snapshots that backups, receives and mirrors take for themselves leave no event. */
function unlessInternal(snapshot: string, action: UserAction): UserAction | undefined {
  return ['backup', 'receive', 'mirror'].includes(makerOf(snapshot)) ? undefined : action;
}

/** Volumes that an event names; it counts the others. */
const NAMED_MAX = 5;

function groupText(members: readonly { readonly volume: string }[]): string {
  const names = members.slice(0, NAMED_MAX).map(({ volume }) => `'${volume}'`);
  const more = members.length > NAMED_MAX ? ` and ${members.length - NAMED_MAX} more` : '';
  return `${members.length === 1 ? 'volume' : 'volumes'} ${names.join(', ')}${more}`;
}
