/** Routes of the admin API for the snapshots of volumes. */
import {
  BACKUP_SNAPSHOTS,
  RECEIVE_SNAPSHOTS,
  type Snapshot,
  type VolumeNumber,
} from '@holdfast/protocol';
import { scheduledTime } from '@holdfast/schedule';
import { z } from 'zod';
import type { VolumeSnapshots } from '../../volumes/snapshots.ts';
import type { Api } from './api.ts';
import { answers, NAME, NO_QUERY } from './schemas.ts';

const COUNT = z.int().min(0);
const FIELDS = {
  name: z.string(),
  generation: z.int().describe('its number in the volume, growing, never used again'),
  createdAt: z.string().describe('ISO 8601'),
  madeBy: z
    .enum(['user', 'schedule', 'backup', 'receive'])
    .describe(
      "a schedule's go by its rule of what to keep, a backup's with the next good one, one of a receive with its end",
    ),
  clones: COUNT.describe('volumes that were cloned from it and exist'),
  usedBytes: COUNT.describe('what the volume used then'),
  usedInodes: COUNT,
  origin: z
    .string()
    .optional()
    .describe('of one that was received: cluster, volume and generation of where it was taken'),
};
const SNAPSHOT = z.object(FIELDS).meta({ id: 'Snapshot' });
const MEASURED = z
  .object({
    ...FIELDS,
    chunkBytes: COUNT.describe('of chunks that only it shows: what removing it gives back, a copy'),
    inlineBytes: COUNT.describe('in the metadata, likewise'),
    isSettled: z
      .boolean()
      .describe('false: what came free lately is not gone through yet, and it may be more'),
  })
  .meta({ id: 'MeasuredSnapshot' });
const ONE = z.object({ snapshot: SNAPSHOT });
const PATH = z.object({ name: z.string(), snapshot: z.string() });
const NEW = z.strictObject({
  name: z.string().optional().describe('its time in UTC when absent'),
});

const SINCE = z.object({ number: z.int(), since: z.int() });
const GIVEN = z.coerce.number().int().min(1);
const SINCE_QUERY = z.strictObject({
  number: GIVEN.transform((number) => number as VolumeNumber)
    .optional()
    .describe('from GET /v1/volumes/{name}/since: no other volume of the name is meant'),
  since: GIVEN.optional().describe(
    'from there too: should this call be held up, it undoes nothing that was done since',
  ),
});

const ROLLBACK = z.strictObject({
  force: z
    .boolean()
    .default(false)
    .describe('also while hosts have the volume attached: files that are open then become stale'),
});

function makerOf(name: string): z.infer<typeof SNAPSHOT>['madeBy'] {
  if (name.startsWith(BACKUP_SNAPSHOTS)) return 'backup';
  if (name.startsWith(RECEIVE_SNAPSHOTS)) return 'receive';
  return scheduledTime(name) === undefined ? 'user' : 'schedule';
}

/** What the API shows of a snapshot. */
function shown<T extends Snapshot>(snapshot: T) {
  const { timeNs, ...facts } = snapshot;
  return {
    ...facts,
    createdAt: new Date(Number(timeNs / 1_000_000n)).toISOString(),
    madeBy: makerOf(facts.name),
  };
}

/** Adds the routes under /v1/volumes/:name/snapshots. */
export function addSnapshots(api: Api, snapshots: VolumeSnapshots): void {
  const about = { tags: ['snapshots'], querystring: NO_QUERY };
  const all = '/v1/volumes/:name/snapshots';
  const list = {
    ...about,
    summary: 'The snapshots of a volume, oldest first',
    params: NAME,
    response: answers(z.object({ snapshots: z.array(SNAPSHOT).readonly() })),
  };
  api.get(all, { schema: list }, async ({ params }) => ({
    snapshots: (await snapshots.list(params.name)).map(shown),
  }));
  const create = {
    ...about,
    summary: 'Snapshot a volume: all that was acknowledged before is in it',
    params: NAME,
    querystring: SINCE_QUERY,
    body: NEW,
    response: answers(ONE),
  };
  api.post(
    all,
    { schema: create },
    async ({ params: { name }, query: { number, since }, body }) => ({
      snapshot: shown(await snapshots.create({ name, number }, body.name, { since })),
    }),
  );
  addSince(api, snapshots);
  addSizes(api, snapshots);
  const rollback = {
    ...about,
    summary: 'Show the volume as the snapshot again; answers the snapshot that keeps what it was',
    params: PATH,
    querystring: SINCE_QUERY,
    body: ROLLBACK,
    response: answers(ONE),
  };
  api.post(`${all}/:snapshot/rollback`, { schema: rollback }, async ({ params, query, body }) => {
    const volume = { name: params.name, number: query.number };
    const how = { force: body.force, since: query.since };
    return { snapshot: shown(await snapshots.rollBack(volume, params.snapshot, how)) };
  });
  const remove = {
    ...about,
    summary: 'Remove a snapshot; while it has clones, its space stays with them',
    params: PATH,
    querystring: SINCE_QUERY,
    response: answers(ONE),
  };
  api.delete(`${all}/:snapshot`, { schema: remove }, async ({ params, query }) => {
    const volume = { name: params.name, number: query.number };
    return { snapshot: shown(await snapshots.remove(volume, params.snapshot, query.since)) };
  });
}

function addSince(api: Api, snapshots: VolumeSnapshots): void {
  const schema = {
    tags: ['snapshots'],
    summary: "The volume's number and its generation now, for the query of a change of snapshots",
    params: NAME,
    querystring: NO_QUERY,
    response: answers(SINCE),
  };
  api.get('/v1/volumes/:name/since', { schema }, ({ params }) => snapshots.since(params.name));
}

/** Adds the routes that tell what removing snapshots would give back. */
function addSizes(api: Api, snapshots: VolumeSnapshots): void {
  const one = {
    tags: ['snapshots'],
    summary: 'One snapshot, with what removing it would give back',
    params: PATH,
    querystring: NO_QUERY,
    response: answers(z.object({ snapshot: MEASURED })),
  };
  api.get('/v1/volumes/:name/snapshots/:snapshot', { schema: one }, async ({ params }) => ({
    snapshot: shown(await snapshots.measure(params.name, params.snapshot)),
  }));
  const after = z.coerce
    .number()
    .int()
    .min(0)
    .default(0)
    .describe('generation of the last snapshot of the page before');
  const left = COUNT.describe('snapshots that come after this page');
  const many = {
    tags: ['snapshots'],
    summary: 'A page of snapshots, oldest first, each with what removing it would give back',
    params: NAME,
    querystring: z.strictObject({ after }),
    response: answers(z.object({ snapshots: z.array(MEASURED), left })),
  };
  api.get('/v1/volumes/:name/snapshot-sizes', { schema: many }, async ({ params, query }) => {
    const page = await snapshots.measureAfter(params.name, query.after);
    return { ...page, snapshots: page.snapshots.map(shown) };
  });
}
