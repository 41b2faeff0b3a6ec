/** Routes of the admin API. */

import type { EventOutbox } from '@holdfast/history/events/outbox';
import type { AskHistory } from '@holdfast/history/questions';
import {
  type ClusterMap,
  checkGrants,
  HoldfastError,
  type PeerNumber,
  parseDuration,
  type TokenRole,
} from '@holdfast/protocol';
import type { FindAbsentData } from '@holdfast/repair';
import { isSerial } from '@holdfast/rpc/certificates';
import type { BucketSettings } from '../../bucket/bucket-settings.ts';
import type { ClusterWebhook } from '../../history/cluster-webhook.ts';
import { type PeerDataSpace, withSpaceLow } from '../../jobs/trash-space.ts';
import type { QueryShard } from '../../leaders/shard-calls.ts';
import type { Registry } from '../../membership/registry.ts';
import { type CreateToken, defaultExpiry } from '../../membership/tokens.ts';
import type { Recovery } from '../../recovery/recovery.ts';
import { shownStatus } from '../../status/shown-status.ts';
import type { ClusterStatus } from '../../status/status.ts';
import { updateInForce } from '../../volumes/copies-in-force.ts';
import type { VolumeSnapshots } from '../../volumes/snapshots.ts';
import type { VolumeLifecycle } from '../../volumes/volumes.ts';
import { chargedToken } from '../rights/registry-rights.ts';
import type { Api } from './api.ts';
import { addAttachments } from './attachment-routes.ts';
import { addBucket } from './bucket-routes.ts';
import { addClients } from './client-routes.ts';
import { addCompleteness } from './completeness-route.ts';
import { addDisks, type DiskOperations } from './disk-routes.ts';
import { addDrains, refuseEndingMajority, refuseForgetting } from './drain-routes.ts';
import { addFsck, type RunFsck } from './fsck-route.ts';
import { addHistory } from './history-routes.ts';
import { addLevel } from './level-route.ts';
import { longCall } from './long-call.ts';
import { addProbes, type ProbeOperations } from './probes.ts';
import { addRecovery } from './recovery-routes.ts';
import { addRepositories } from './repository-routes.ts';
import { noteChanges } from './route-events.ts';
import * as schemas from './schemas.ts';
import { addSharedMemory } from './shared-memory-route.ts';
import { addSnapshots } from './snapshot-routes.ts';
import { addSpace, addVolumeTiers, type SpaceOperations } from './space-routes.ts';
import { addTrash } from './trash-routes.ts';
import { addWebhook } from './webhook-routes.ts';

/** What the routes of history call, and what notes the changes of all others. */
export interface HistoryOperations {
  readonly hostName: string;
  readonly outbox: EventOutbox;
  readonly askHistory: AskHistory;
  readonly webhook: ClusterWebhook;
}

/** What the routes call. */
export interface AdminOperations
  extends ProbeOperations,
    HistoryOperations,
    SpaceOperations,
    DiskOperations {
  readonly registry: Registry;
  readonly volumes: VolumeLifecycle;
  readonly snapshots: VolumeSnapshots;
  readonly look: QueryShard;
  readonly status: () => Promise<ClusterStatus>;
  /** Of the peers that answer, and are not drained. */
  readonly spaces: () => Promise<readonly PeerDataSpace[]>;
  /** Throws NO_QUORUM while there is none. */
  readonly map: () => ClusterMap;
  readonly createToken: CreateToken;
  readonly findAbsent: FindAbsentData;
  readonly fsck: RunFsck;
  readonly bucket: BucketSettings;
  readonly recovery: Recovery;
}

const ADMINS = ['node', 'admin'] as const;
/** Adds them all. */
export async function addRoutes(api: Api, operations: AdminOperations): Promise<void> {
  noteChanges(api, operations);
  addProbes(api, operations);
  addCluster(api, operations);
  addSpace(api, operations);
  addVolumeTiers(api, operations);
  addLevel(api, operations);
  addNodes(api, operations);
  addDrains(api, operations);
  addDisks(api, operations);
  addRecovery(api, operations.recovery);
  addTurn(api, operations);
  addVolumes(api, operations);
  addAttachments(api, operations.volumes);
  addCompleteness(api, operations.snapshots);
  addFsck(api, operations.fsck);
  addSharedMemory(api, operations);
  addSnapshots(api, operations.snapshots);
  addTrash(api, operations);
  addBucket(api, operations);
  addRepositories(api, operations.registry);
  addTokens(api, operations);
  addClients(api, operations.registry);
  addHistory(api, operations.askHistory);
  addWebhook(api, operations.webhook);
}

function addCluster(api: Api, operations: AdminOperations): void {
  const { status, map } = operations;
  const about = { tags: ['cluster'], querystring: schemas.NO_QUERY };
  const look = {
    ...about,
    summary: 'Health of the cluster, its peers and shards',
    response: schemas.answers(schemas.STATUS),
  };
  api.get('/v1/status', { schema: look }, async () => shownStatus(await status()));
  const mapAsKnown = {
    ...about,
    summary: 'The cluster map as this peer knows it',
    response: schemas.answers(schemas.MAP),
  };
  api.get('/v1/map', { schema: mapAsKnown }, () => {
    const { peers: nodes, ...rest } = map();
    return { ...rest, nodes };
  });
  const hidden = { schema: { hide: true } };
  api.get('/v1/openapi.json', hidden, () => (api as unknown as { swagger(): object }).swagger());
}

function addNodes(api: Api, { map, registry, status, findAbsent }: AdminOperations): void {
  const tags = ['nodes'];
  const querystring = schemas.NO_QUERY;
  const list = {
    summary: 'All peers',
    tags,
    querystring,
    response: schemas.answers(schemas.NODES),
  };
  api.get('/v1/nodes', { schema: list }, () => ({ nodes: map().peers }));
  const one = {
    summary: 'One peer',
    tags,
    querystring,
    params: schemas.NUMBER,
    response: schemas.answers(schemas.ONE_NODE),
  };
  api.get('/v1/nodes/:number', { schema: one }, (request) => {
    const { number } = request.params;
    const node = map().peers.find((known) => known.number === number);
    if (node === undefined) throw new HoldfastError('NOT_FOUND', `there is no peer ${number}`);
    return { node };
  });
  const remove = {
    summary: 'Forget a peer for good and revoke its certificates',
    tags,
    params: schemas.NUMBER,
    querystring: schemas.FORCE,
    response: schemas.answers(schemas.NOTHING),
  };
  api.delete(
    '/v1/nodes/:number',
    { schema: remove, config: { roles: ADMINS } },
    async (request, reply) => {
      const peer = request.params.number as PeerNumber;
      const { force } = request.query;
      if (force) refuseEndingMajority(await status(), peer);
      else
        await longCall(reply.raw, (gone) => refuseForgetting({ status, findAbsent }, peer, gone));
      await registry.changeMap({ op: 'remove-peer', peer, force });
      return {};
    },
  );
  const revoke = {
    summary: 'Revoke a certificate by its serial number',
    tags,
    querystring,
    params: schemas.SERIAL,
    response: schemas.answers(schemas.NOTHING),
  };
  api.delete(
    '/v1/certificates/:serial',
    { schema: revoke, config: { roles: ADMINS } },
    async (request) => {
      const serial = request.params.serial.toLowerCase();
      if (/^[0-9a-f]+$/.test(serial) && !isSerial(serial))
        throw new HoldfastError(
          'NOT_FOUND',
          `no certificate has the serial number ${serial}: they have 32 hexadecimal digits, the first from 4 to 7`,
        );
      await registry.changeMap({ op: 'revoke-certificate', serial });
      return {};
    },
  );
}

function addTurn(api: Api, { registry }: AdminOperations): void {
  const schema = {
    summary: "The registry's revision, for 'since' of a change of volumes",
    tags: ['volumes'],
    querystring: schemas.NO_QUERY,
    response: schemas.answers(schemas.TURN),
  };
  api.get('/v1/turn', { schema }, async () => ({
    turn: (await registry.view({ view: 'revision' })).revision,
  }));
}

function addVolumes(api: Api, { registry, map, volumes, space, spaces }: AdminOperations): void {
  const tags = ['volumes'];
  const querystring = schemas.NO_QUERY;
  const params = schemas.NAME;
  const list = {
    summary: 'All volumes, with what they use; also without a quorum',
    tags,
    querystring,
    response: schemas.answers(schemas.VOLUMES),
  };
  api.get('/v1/volumes', { schema: list }, async () => {
    const listing = await space.list();
    return { ...listing, volumes: await space.withUsage(listing.volumes) };
  });
  const response = schemas.answers(schemas.ONE_VOLUME);
  const one = { summary: 'One volume', tags, querystring, params, response };
  api.get('/v1/volumes/:name', { schema: one }, async (request) => {
    const { name } = request.params;
    const { volume } = await registry.view({ view: 'volume', name });
    if (volume === undefined) throw await noSuchVolume(registry, name);
    const [used = volume] = await space.withUsage([volume]);
    return { volume: used };
  });
  const create = {
    summary: 'Make a volume; success when it exists with the same policy and origin',
    tags,
    querystring: schemas.SINCE_REVISION,
    body: schemas.NEW_VOLUME,
    response,
  };
  api.post('/v1/volumes', { schema: create }, async (request) => {
    const { name, policy, ...beginning } = request.body;
    const token = chargedToken(request.caller, map());
    return {
      volume: await volumes.create(name, defined(policy), {
        ...beginning,
        ...request.query,
        token,
      }),
    };
  });
  const update = {
    summary: "Change a volume's policy; with a number of copies, it waits 10 s for all writers",
    tags,
    querystring: schemas.SINCE_REVISION,
    params,
    body: schemas.VOLUME_CHANGE,
    response,
  };
  api.patch(
    '/v1/volumes/:name',
    { schema: update, config: { roles: ADMINS } },
    async ({ params: { name }, query, body }) => ({
      volume: await updateInForce(volumes, name, defined(body.policy), query),
    }),
  );
  const remove = {
    summary: 'Remove a volume: it goes to the trash, with its snapshots',
    tags,
    params,
    querystring: schemas.FORCE.extend(schemas.SINCE_REVISION.shape),
    response: schemas.answers(schemas.REMOVED),
  };
  api.delete('/v1/volumes/:name', { schema: remove }, async (request) => {
    const { force, since } = request.query;
    const removed = await volumes.remove(request.params.name, force, { since });
    // It is removed, whether or not the peers tell their space.
    return withSpaceLow(removed, await spaces().catch(() => []));
  });
}

function addTokens(api: Api, { registry, createToken }: AdminOperations): void {
  const tags = ['tokens'];
  const config = { roles: ADMINS };
  const querystring = schemas.NO_QUERY;
  const list = {
    summary: 'All tokens, without their secrets',
    tags,
    querystring,
    response: schemas.answers(schemas.TOKENS),
  };
  api.get('/v1/tokens', { schema: list, config }, async () => {
    const { tokens } = await registry.view({ view: 'tokens' });
    return { tokens: tokens.map(({ secretDigest: _, ...shown }) => shown) };
  });
  const create = {
    summary: 'Make a join token; its text is shown once',
    tags,
    querystring,
    body: schemas.NEW_TOKEN,
    response: schemas.answers(schemas.MADE_TOKEN),
  };
  api.post('/v1/tokens', { schema: create, config }, async (request) => {
    const { role, expires, volumes } = request.body;
    const terms = volumes === undefined ? {} : { volumes: grantsOf(role, volumes) };
    const { token, record } = await createToken(role, expiryOf(role, expires), terms);
    return { token, id: record.id, role: record.role, expiresAt: record.expiresAt, ...terms };
  });
  const revoke = {
    summary: 'Make a token worthless; hosts that joined with it stay, unless it is restricted',
    tags,
    querystring,
    params: schemas.ID,
    response: schemas.answers(schemas.NOTHING),
  };
  api.delete('/v1/tokens/:id', { schema: revoke, config }, async (request) => {
    await registry.changeMap({ op: 'revoke-token', id: request.params.id });
    return {};
  });
}

function grantsOf(role: TokenRole, grants: readonly string[]): readonly string[] {
  const wrong =
    role === 'client'
      ? checkGrants(grants)
      : `only a token of role client can be restricted to volumes: role ${role} is trusted with all`;
  if (wrong !== undefined) throw new HoldfastError('BAD_REQUEST', wrong);
  return grants;
}

function expiryOf(role: TokenRole, expires: string | undefined): string {
  if (expires === undefined || expires === '') return defaultExpiry(role, Date.now());
  if (expires === 'never') return '';
  const durationMs = parseDuration(expires);
  if (durationMs === undefined || durationMs === 0) {
    throw new HoldfastError(
      'BAD_REQUEST',
      `'${expires}' is not a duration; write 30m, 12h, 7d or never`,
    );
  }
  return new Date(Date.now() + durationMs).toISOString();
}

/** Without keys whose value is undefined: absent and undefined are not the same to the registry. */
function defined<T extends object>(values: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(
    Object.entries(values).filter(([, value]) => value !== undefined),
  ) as never;
}

async function noSuchVolume(registry: Registry, name: string): Promise<HoldfastError> {
  const { volumes } = await registry.view({ view: 'trash' });
  const hint = volumes.some((removed) => removed.name === name)
    ? `; a removed one is in the trash: 'holdfast trash restore ${name}' brings it back`
    : '';
  return new HoldfastError('NOT_FOUND', `there is no volume '${name}'${hint}`);
}
