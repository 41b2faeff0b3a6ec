/** Notes each change through the admin API as an event, with its caller. No sentence has a secret from a request or an answer. */
import { TLSSocket } from 'node:tls';
import type { EventOutbox } from '@holdfast/history/events/outbox';
import {
  type ClusterMap,
  type DiskReport,
  POLICY_KEYS,
  policyField,
  type RemovedVolume,
  type VolumePolicy,
  type VolumeRecord,
  valueText,
} from '@holdfast/protocol';
import type { FastifyRequest } from 'fastify';
import {
  createdVolume,
  eventOfAction,
  removedVolume,
  snapshotDeed,
  type UserAction,
} from '../../history/changes.ts';
import type { Registry } from '../../membership/registry.ts';
import type { Api } from './api.ts';

/** A request that has succeeded. Its body and answer have the shapes of the route's schemas. */
interface Call<Answer = never, Body = never> {
  readonly params: Readonly<
    Record<'name' | 'host' | 'snapshot' | 'kind' | 'id' | 'serial', string>
  >;
  readonly body: Body;
  readonly answer: Answer;
  /** ISO 8601. */
  readonly calledAt: string;
  /** The name of the peer or the removed volume whose number is in the path. */
  readonly numbered: string;
}

type OneVolume = { readonly volume: VolumeRecord };
type Named = { readonly name: string };

const ofHost =
  (kind: string, did: (host: string) => string) =>
  ({ numbered: host }: Call): UserAction => ({ kind, did: did(`host ${host}`), host });

const ACTIONS: Readonly<Record<string, (call: Call) => UserAction | undefined>> = {
  'POST /v1/volumes': ({ answer, calledAt }: Call<OneVolume>) =>
    createdVolume(answer.volume, calledAt),
  'PATCH /v1/volumes/:name': ({
    params,
    body,
  }: Call<unknown, { policy: Partial<VolumePolicy> }>) => ({
    kind: 'volume.changed',
    did: `changed volume '${params.name}': ${optionsText(body.policy)}`,
    volume: params.name,
  }),
  'POST /v1/volumes/:name/rename': ({ params, body }: Call<unknown, Named>) => ({
    kind: 'volume.changed',
    did: `renamed volume '${params.name}' to '${body.name}'`,
    volume: body.name,
  }),
  'DELETE /v1/volumes/:name': ({ params, answer }: Call<RemovedVolume>) =>
    removedVolume(params.name, answer),
  'DELETE /v1/volumes/:name/attachments/:host': ({ params: { name, host } }) => ({
    kind: 'volume.released',
    did: `released volume '${name}' from host ${host}`,
    volume: name,
    host,
  }),
  'POST /v1/volumes/:name/backup': ({ params: { name } }) => ({
    kind: 'backup.asked',
    did: `asked for a backup of volume '${name}'`,
    volume: name,
  }),
  'POST /v1/volumes/:name/snapshots': ({ params, answer }: Call<{ snapshot: Named }>) =>
    snapshotDeed('snapshot.created', params.name, answer.snapshot.name),
  'DELETE /v1/volumes/:name/snapshots/:snapshot': ({ params }) =>
    snapshotDeed('snapshot.removed', params.name, params.snapshot),
  'POST /v1/volumes/:name/snapshots/:snapshot/rollback': ({ params }) =>
    snapshotDeed('volume.rolled-back', params.name, params.snapshot),
  'POST /v1/trash/:number/restore': ({ answer: { volume } }: Call<OneVolume>) => ({
    kind: 'trash.restored',
    did: `brought volume '${volume.name}' back from the trash`,
    volume: volume.name,
  }),
  'DELETE /v1/trash/:number': ({ numbered }) => ({
    kind: 'trash.deleted',
    did: `deleted volume '${numbered}' from the trash for good`,
    volume: numbered,
  }),
  'POST /v1/nodes/:number/drain': ofHost('host.drained', (host) => `began to drain ${host}`),
  'POST /v1/nodes/:number/activate': ofHost('host.activated', (host) => `activated ${host}`),
  'POST /v1/nodes/:number/replace': ofHost(
    'token.created',
    (host) => `made a token that replaces ${host}`,
  ),
  'DELETE /v1/nodes/:number': ofHost('host.removed', (host) => `removed ${host} from the cluster`),
  'POST /v1/disks': ({ answer }: Call<DiskReport>) => ({
    kind: 'disk.added',
    did: `added the disk ${answer.path} as ${answer.class}`,
  }),
  'POST /v1/disks/drain': ({ body }: Call<unknown, { path: string; force: boolean }>) => ({
    kind: 'disk.drained',
    did: `${body.force ? 'gave up' : 'began to drain'} the disk ${body.path}`,
  }),
  'DELETE /v1/certificates/:serial': ({ params }) => ({
    kind: 'certificate.revoked',
    did: `revoked the serial number ${params.serial}`,
  }),
  'POST /v1/tokens': ({ answer }: Call<{ id: string; role: string; volumes?: string[] }>) => ({
    kind: 'token.created',
    did: `made token ${answer.id} for the role ${answer.role}${answer.volumes ? `, restricted to ${answer.volumes.join(', ')}` : ''}`,
  }),
  'DELETE /v1/tokens/:id': ({ params }) => ({
    kind: 'token.revoked',
    did: `revoked token ${params.id}`,
  }),
  'DELETE /v1/clients/:name': ({ params: { name } }) => ({
    kind: 'host.removed',
    did: `removed client ${name} from the cluster`,
    host: name,
  }),
  'POST /v1/repositories': ({ body }: Call<unknown, Named>) => ({
    kind: 'repository.added',
    did: `added repository '${body.name}'`,
  }),
  'PATCH /v1/repositories/:name': ({ params }) => ({
    kind: 'repository.changed',
    did: `changed the schedules of repository '${params.name}'`,
  }),
  'POST /v1/repositories/:name/:kind': ({ params }) => ({
    kind: 'repository.asked',
    did: `asked to ${params.kind} repository '${params.name}'`,
  }),
  'DELETE /v1/repositories/:name': ({ params }) => ({
    kind: 'repository.removed',
    did: `removed repository '${params.name}'`,
  }),
  'POST /v1/recovery': () => ({
    kind: 'recovery.begun',
    did: 'began to recover the cluster from the loss of its quorum',
  }),
  'POST /v1/recovery/resume': () => undefined,
  'POST /v1/recovery/finish': () => ({
    kind: 'recovery.finished',
    did: 'finished the recovery of the cluster',
  }),
  'POST /v1/bucket': ({ answer }: Call<{ bucket: { place: string } }>) => ({
    kind: 'bucket.set',
    did: `set the bucket to ${answer.bucket.place}`,
  }),
  'POST /v1/bucket/claim': () => ({ kind: 'bucket.claimed', did: 'claimed the bucket' }),
  'DELETE /v1/bucket': () => ({ kind: 'bucket.removed', did: 'removed the bucket' }),
  'POST /v1/webhook': ({ answer }: Call<{ origin: string }>) => ({
    kind: 'webhook.set',
    did: `set the webhook to a URL at ${answer.origin}`,
  }),
  'DELETE /v1/webhook': () => ({ kind: 'webhook.removed', did: 'removed the webhook' }),
  'POST /v1/webhook/test': () => ({ kind: 'webhook.tested', did: 'tested the webhook' }),
};

function optionsText(policy: Partial<VolumePolicy>): string {
  const given = POLICY_KEYS.filter((key) => policy[key] !== undefined);
  const texts = given.map((key) => `${policyField(key).option} is ${valueText(key, policy[key])}`);
  return texts.join(', ') || 'no option was given';
}

/** What {@link noteChanges} works with. */
export interface RouteEventParts {
  /** The name of this host. */
  readonly hostName: string;
  readonly outbox: EventOutbox;
  readonly registry: Pick<Registry, 'view'>;
  readonly map: () => ClusterMap;
}

/** Covers the routes that are added after it. One that has no sentence of its own is named by its method and path. */
export function noteChanges(api: Api, parts: RouteEventParts): void {
  const begun = new WeakMap<FastifyRequest, Pick<Call, 'calledAt' | 'numbered'>>();
  api.addHook('preHandler', async (request) => {
    if (request.method === 'GET' || request.method === 'HEAD' || request.is404) return;
    const calledAt = new Date().toISOString();
    begun.set(request, { calledAt, numbered: await nameInPath(request, parts) });
  });
  api.addHook('preSerialization', async (request, reply, answer) => {
    const { method, routeOptions, params, body } = request;
    const before = begun.get(request);
    if (before === undefined || reply.statusCode >= 300) return;
    const route = `${method} ${routeOptions.url}`;
    const actionOf = ACTIONS[route] ?? (() => ({ kind: 'api.called', did: `called ${route}` }));
    const action = actionOf({ ...before, params, body, answer } as Call);
    if (action !== undefined) parts.outbox.note(eventOfAction(action, callerText(request, parts)));
  });
}

/** Looked up before the call, which may remove what has that number. */
async function nameInPath(request: FastifyRequest, parts: RouteEventParts): Promise<string> {
  const { number } = request.params as { number?: number };
  const { url = '' } = request.routeOptions;
  const find = (all: readonly { number: number; name: string }[]): string =>
    all.find((one) => one.number === number)?.name ?? String(number);
  if (url.startsWith('/v1/nodes/:number')) return find(parts.map().peers);
  if (url === '/v1/trash/:number')
    return find((await parts.registry.view({ view: 'trash' })).volumes);
  return '';
}

function callerText(
  { caller, raw, headers }: FastifyRequest,
  { hostName }: RouteEventParts,
): string {
  if (raw.socket instanceof TLSSocket) return `A command on ${caller.name}`;
  const isSignedIn = headers['holdfast-caller'] !== undefined;
  return isSignedIn ? `${caller.name} (dashboard)` : `${caller.name} on ${hostName}`;
}
