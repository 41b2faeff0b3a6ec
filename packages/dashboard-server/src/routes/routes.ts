/** Puts the routes together, and checks who may call them. */
import type { Socket } from 'node:net';
import type { Api } from '@holdfast/node/http/api';
import { answerErrors } from '@holdfast/node/http/failures';
import { HoldfastError } from '@holdfast/protocol';
import fastify from 'fastify';
import {
  jsonSchemaTransform,
  jsonSchemaTransformObject,
  serializerCompiler,
  validatorCompiler,
} from 'fastify-type-provider-zod';
import { addBackups } from './backup-routes.ts';
import { addFiles } from './file-routes.ts';
import { addMirrors } from './mirror-routes.ts';
import { addPage } from './page-routes.ts';
import type { DashboardParts } from './parts.ts';
import { addAdminApi, addLive } from './peer-routes.ts';
import { addSessions } from './session-routes.ts';

/** Of every answer, unless its route says otherwise. */
const HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': "default-src 'none'; sandbox",
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};

/** Adds all routes. One that says nothing of its `access` is for admins only. `admit` is told of connections that have shown a key. */
export function addDashboardRoutes(
  api: Api,
  parts: DashboardParts,
  admit: (socket: Socket) => void,
): void {
  api.setValidatorCompiler(validatorCompiler);
  api.setSerializerCompiler(serializerCompiler);
  answerErrors(api, 'the dashboard is at /');
  api.decorateRequest('session');
  api.addHook('onRequest', async (request, reply) => {
    // On the raw response, so that streams and downloads have them too.
    for (const [name, value] of Object.entries(HEADERS)) reply.raw.setHeader(name, value);
    const { access } = request.routeOptions.config;
    if (access === 'public') return;
    request.session = parts.signIns.verify(request.headers.authorization);
    admit(request.socket);
    if (access === 'peer') return;
    if (access !== 'viewer' && request.session.role !== 'admin')
      throw new HoldfastError('FORBIDDEN', 'a viewer may not do this; sign in as an admin');
    await parts.peer.confirm(request.session);
  });
  addPage(api);
  addSessions(api, parts);
  addAdminApi(api, parts);
  addLive(api, parts);
  addFiles(api, parts, admit);
  addBackups(api, parts);
  addMirrors(api, parts);
}

/** The OpenAPI document of the routes under /ui. Those under /v1 are the admin API's. */
export async function dashboardDocument(): Promise<object> {
  const api = fastify() as unknown as Api;
  await api.register(import('@fastify/swagger'), {
    openapi: { openapi: '3.1.0', info: { title: 'Holdfast dashboard', version: '1' } },
    transform: jsonSchemaTransform,
    transformObject: jsonSchemaTransformObject,
  });
  addDashboardRoutes(api, {} as DashboardParts, () => {}); // No handler runs.
  await api.ready();
  return api.swagger();
}
