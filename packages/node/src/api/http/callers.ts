/** Who calls the admin API, and what each role may call. */
import type { IncomingHttpHeaders } from 'node:http';
import { HoldfastError, type TokenRole, type VolumeRights } from '@holdfast/protocol';
import { z } from 'zod';
import type { Api } from './api.ts';
import { answers, GRANTS, NO_QUERY } from './schemas.ts';

/** Who made a request. A viewer has no certificate: only the dashboard's server passes that role on. */
export interface AdminCaller {
  readonly name: string;
  readonly role: TokenRole | 'viewer';
  /** Of a restricted client. */
  readonly rights?: VolumeRights | undefined;
  /** Of the certificate, if the caller has one. */
  readonly serial?: string;
}

declare module 'fastify' {
  interface FastifyRequest {
    /** Known before any handler runs. */
    caller: AdminCaller;
  }
  interface FastifyContextConfig {
    /** Roles that may call the route; all but the viewer when absent. */
    readonly roles?: readonly TokenRole[];
  }
}

/** All that a viewer may call, and only with GET. None of it shows a secret or a file, once viewer-answers.ts has passed over it. */
const VIEWER_PATHS: ReadonlySet<string> = new Set([
  '/v1/caller',
  '/v1/status',
  '/v1/space',
  '/v1/what-if',
  '/v1/load',
  '/v1/history',
  '/v1/events',
  '/v1/nodes',
  '/v1/nodes/:number',
  '/v1/volumes',
  '/v1/volumes/:name',
  '/v1/volumes/:name/snapshots',
  '/v1/volumes/:name/tiers',
  '/v1/trash',
  '/v1/repositories',
  '/v1/repositories/:name',
]);

/** What the dashboard's server says of the session for which it calls. The name is percent-encoded. */
const ON_BEHALF = z.object({
  'holdfast-caller': z.string().regex(/^(?:[\w.!~*'()-]|%[0-9A-F]{2}){1,600}$/),
  'holdfast-role': z.enum(['admin', 'viewer']),
  'holdfast-serial': z.string().min(1),
});

/**
 * The caller on the local socket: root, unless headers name a session of the dashboard. They can only take rights away.
 * Throws BAD_REQUEST when they are incomplete, and BAD_TOKEN when the session was revoked.
 */
export function localCaller(
  headers: IncomingHttpHeaders,
  isRevoked: (serial: string) => boolean,
): AdminCaller {
  const names = Object.keys(ON_BEHALF.shape);
  if (names.every((name) => headers[name] === undefined)) return { name: 'root', role: 'admin' };
  const { data } = ON_BEHALF.safeParse(headers);
  if (data === undefined)
    throw new HoldfastError('BAD_REQUEST', `a call for somebody else needs ${names.join(', ')}`);
  if (isRevoked(data['holdfast-serial']))
    throw new HoldfastError(
      'BAD_TOKEN',
      "the session was revoked; 'holdfast ui' prints a new link",
    );
  return { name: decodeURIComponent(data['holdfast-caller']), role: data['holdfast-role'] };
}

/** Throws FORBIDDEN unless the role may call the route. `url` is its pattern, and absent when there is no such route. */
export function checkRole(
  role: AdminCaller['role'],
  route: { method: string; url: string | undefined; roles: readonly TokenRole[] | undefined },
): void {
  const { method, url = '', roles } = route;
  if (role === 'viewer') {
    if (method === 'GET' && VIEWER_PATHS.has(url)) return;
    throw new HoldfastError('FORBIDDEN', 'a viewer may not do this; sign in as an admin');
  }
  if (roles === undefined || roles.includes(role)) return;
  throw new HoldfastError(
    'FORBIDDEN',
    `role ${role} may not do this; it takes ${roles.join(' or ')}`,
  );
}

/** Adds the route that tells callers who they are. It needs no quorum. */
export function addCaller(api: Api): void {
  const caller = z.object({
    name: z.string(),
    role: z.enum(['node', 'client', 'admin', 'viewer']),
    volumes: GRANTS,
  });
  const schema = {
    tags: ['tokens'],
    summary: 'Who calls, and in which role',
    querystring: NO_QUERY,
    response: answers(caller),
  };
  api.get('/v1/caller', { schema }, ({ caller: { name, role, rights } }) => ({
    name,
    role,
    ...(rights && { volumes: rights.grants }),
  }));
}
