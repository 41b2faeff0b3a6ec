/** Who calls the admin API, and what each role may call. */

import type { IncomingHttpHeaders } from 'node:http';
import { TLSSocket } from 'node:tls';
import { type CallerRole, MEMBERS } from '@holdfast/api/call';
import { closed } from '@holdfast/api/rights/right';
import type { ApiCaller } from '@holdfast/control/calls/handlers';
import { HoldfastError } from '@holdfast/protocol';
import type { FastifyRequest } from 'fastify';
import { z } from 'zod';

declare module 'fastify' {
  interface FastifyRequest {
    /** Known before any handler runs. */
    caller: ApiCaller;
  }
  interface FastifyContextConfig {
    /** Roles that may call the route; all but the viewer when absent. */
    readonly roles?: readonly CallerRole[];
    /** Whether a restricted client may call it at all. */
    readonly hasRight?: boolean;
  }
}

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
): ApiCaller {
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

/** Throws FORBIDDEN unless the caller may use the route, before its body is read. */
export function checkCaller({ caller, method, routeOptions }: FastifyRequest): void {
  const { role, rights } = caller;
  const { roles = MEMBERS, hasRight = false } = routeOptions.config;
  if (roles.every((one) => one !== role))
    throw new HoldfastError(
      'FORBIDDEN',
      role === 'viewer'
        ? 'a viewer may not do this; sign in as an admin'
        : `role ${role} may not do this; it takes ${roles.join(' or ')}`,
    );
  if (rights !== undefined && !hasRight)
    throw closed(`${method} ${routeOptions.url ?? 'of this path'}`);
}

/** The caller as the subject of an event's sentence. */
export function authorOf({ caller, raw, headers }: FastifyRequest, hostName: string): string {
  if (raw.socket instanceof TLSSocket) return `A command on ${caller.name}`;
  const isSignedIn = headers['holdfast-caller'] !== undefined;
  return isSignedIn ? `${caller.name} (dashboard)` : `${caller.name} on ${hostName}`;
}
