/** What a restricted client may call of the admin API. A route without a rule is refused. */
import type { EventPage, PresentLoad } from '@holdfast/history/questions';
import type { VolumeRight, VolumeRights } from '@holdfast/protocol';
import type { FastifyRequest } from 'fastify';
import type { ShownStatus } from '../../status/shown-status.ts';
import type { VolumeBeginning } from '../../volumes/volumes.ts';
import type { Api } from '../http/api.ts';
import type { AdminCaller } from '../http/callers.ts';
import type { AdminOperations } from '../http/routes.ts';
import {
  checkCreation,
  checkNumbered,
  HAS_CLONES,
  namesClones,
  rightToRemove,
  visible,
} from './registry-rights.ts';
import { restrictedStatus } from './restricted-status.ts';
import { closed } from './rule.ts';

/** A request of a restricted client. Its parts have the shapes of the route's schemas. */
interface Call<Body = never> {
  readonly params: { readonly name: string; readonly snapshot: string; readonly number: number };
  readonly query: { readonly number?: number; readonly volume?: string };
  readonly body: Body;
  readonly rights: VolumeRights;
  readonly operations: Pick<AdminOperations, 'registry' | 'space'>;
}

interface RouteRule {
  /** Throws the refusal, before the route's handler runs. */
  readonly check?: (call: Call) => unknown;
  /** Returns as much of the answer as the client may see. */
  readonly shown?: (answer: never, call: Call) => unknown;
}

/** For what tells of no volume, and changes none. */
const OPEN: RouteRule = {};

async function checkInPath(right: VolumeRight, call: Call): Promise<void> {
  const { params, query, rights, operations } = call;
  rights.check(right, params.name);
  if (query.number === undefined) return;
  // With a number the routes of snapshots follow the volume, whatever its name is.
  const { volumes } = await operations.registry.view({ view: 'volumes' });
  const meant = volumes.find(({ number }) => number === query.number);
  checkNumbered(rights, right, meant);
}

/** For a path with the volume's `name`. */
const named = (right: VolumeRight): RouteRule => ({ check: (call) => checkInPath(right, call) });

const LISTING: RouteRule = {
  shown: (answer: { volumes: { name: string }[] }, { rights }) => ({
    ...answer,
    volumes: visible(rights, answer.volumes),
  }),
};

/** All rules, by method and path. Routes that only peers and administrators may call need none. */
export const ROUTE_RULES: ReadonlyMap<string, RouteRule | 'never'> = new Map(
  Object.entries<RouteRule | 'never'>({
    'GET /healthz': 'never',
    'GET /readyz': 'never',
    'GET /metrics': 'never',
    'GET /v1/space': 'never',
    'GET /v1/disks': 'never',
    'GET /v1/what-if': 'never',
    'GET /v1/repositories': 'never',
    'GET /v1/repositories/:name': 'never',
    'GET /v1/caller': OPEN,
    'GET /v1/openapi.json': OPEN,
    'GET /v1/map': OPEN,
    'GET /v1/nodes': OPEN,
    'GET /v1/nodes/:number': OPEN,
    'GET /v1/turn': OPEN,
    'GET /v1/status': {
      shown: async (status: ShownStatus, { rights, operations }) => {
        const { volumes } = await operations.space.list().catch(() => ({ volumes: [] }));
        return restrictedStatus(status, rights, visible(rights, volumes).length);
      },
    },
    'GET /v1/volumes': LISTING,
    'POST /v1/volumes': {
      check: ({ rights, body }: Call<VolumeBeginning & { name: string }>) =>
        checkCreation(rights, body),
    },
    'GET /v1/volumes/:name': named('read'),
    'DELETE /v1/volumes/:name': named('manage'),
    'GET /v1/volumes/:name/completeness': named('read'),
    'GET /v1/volumes/:name/shared-memory': named('read'),
    'GET /v1/volumes/:name/since': named('read'),
    'GET /v1/volumes/:name/snapshot-sizes': named('read'),
    'GET /v1/volumes/:name/tiers': named('read'),
    'GET /v1/volumes/:name/snapshots': named('read'),
    'POST /v1/volumes/:name/snapshots': named('write'),
    'GET /v1/volumes/:name/snapshots/:snapshot': named('read'),
    'DELETE /v1/volumes/:name/snapshots/:snapshot': {
      check: (call) => checkInPath(rightToRemove(call.params.snapshot), call),
    },
    'POST /v1/volumes/:name/snapshots/:snapshot/rollback': named('manage'),
    'GET /v1/trash': LISTING,
    'POST /v1/trash/:number/restore': {
      check: async ({ params, body, rights, operations }: Call<{ name?: string }>) => {
        const { volumes } = await operations.registry.view({ view: 'trash' });
        const removed = volumes.find(({ number }) => number === params.number);
        checkNumbered(rights, 'manage', removed);
        if (body.name !== undefined) rights.check('manage', body.name);
      },
    },
    'GET /v1/load': {
      shown: (load: PresentLoad, { rights }) => ({
        ...load,
        volumes: visible(rights, load.volumes),
      }),
    },
    'GET /v1/history': {
      check: ({ query, rights }) =>
        query.volume === undefined || rights.check('read', query.volume),
    },
    'GET /v1/events': {
      check: ({ query, rights }) =>
        query.volume === undefined || rights.check('read', query.volume),
      shown: (page: EventPage, { rights }) => ({
        ...page,
        events: page.events.filter(
          ({ volume }) => volume !== undefined && rights.allows('read', volume),
        ),
      }),
    },
  }),
);

/** Passes each request of a restricted client through its rule. Covers the routes that are added after it. */
export function restrictRoutes(api: Api, operations: Call['operations']): void {
  const ruleOf = ({ method, routeOptions }: FastifyRequest): RouteRule => {
    const route = `${method} ${routeOptions.url ?? 'of this path'}`;
    const rule = ROUTE_RULES.get(route) ?? 'never';
    if (rule === 'never') throw closed(route);
    return rule;
  };
  const callOf = ({ params, query, body, caller: { rights } }: FastifyRequest): Call =>
    ({ params, query, body, rights, operations }) as Call;
  api.addHook('onRequest', async (request) => {
    if (request.caller.rights !== undefined) ruleOf(request);
  });
  api.addHook('preHandler', async (request) => {
    if (request.caller.rights !== undefined) await ruleOf(request).check?.(callOf(request));
  });
  api.addHook('preSerialization', async (request, reply, answer) => {
    // There is no caller when its certificate was refused.
    if ((request.caller as AdminCaller | undefined)?.rights === undefined) return answer;
    if (reply.statusCode >= 300)
      return namesClones(answer as object)
        ? { code: 'EBUSY', message: HAS_CLONES, detail: {} }
        : answer;
    const { shown } = ruleOf(request);
    return shown === undefined ? answer : shown(answer as never, callOf(request));
  });
}
