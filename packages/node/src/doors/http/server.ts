/** Starts the servers of the admin API, and checks who may call. */

import { chmod } from 'node:fs/promises';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import fastifySwagger from '@fastify/swagger';
import type { ApiCaller } from '@holdfast/control/calls/handlers';
import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { listenFailure } from '@holdfast/rpc';
import { verifyCertificate } from '@holdfast/rpc/certificates';
import { claimSocket } from '@holdfast/runtime/claim-socket';
import {
  isTrusted,
  type TlsMaterial,
  UnauthenticatedConnections,
  WIRE_LIMITS,
} from '@holdfast/wire';
import fastify, { type FastifyRequest } from 'fastify';
import {
  jsonSchemaTransform,
  jsonSchemaTransformObject,
  serializerCompiler,
  validatorCompiler,
  type ZodTypeProvider,
} from 'fastify-type-provider-zod';
import type { Api, Listening } from './api.ts';
import { checkCaller, localCaller } from './callers.ts';
import { answerErrors, LIMITED } from './failures.ts';
import { addProbes, type ProbeOperations } from './probes.ts';
import type { RouteParts } from './routes.ts';
import { addRoutes } from './routes.ts';

/** What the servers answer with. */
export interface AdminParts extends RouteParts, ProbeOperations {}

/** Who may call over TLS. */
export interface TlsAccess {
  readonly tls: TlsMaterial;
  readonly clusterId: string;
  readonly isRevoked: (serial: string, peer?: PeerNumber) => boolean;
}

/** The API for hosts with a certificate of the cluster. Throws PORT_IN_USE, BAD_CONFIG. */
export async function listenTls(
  parts: AdminParts,
  access: TlsAccess,
  at: { readonly host: string; readonly port: number },
): Promise<Listening & { renew(tls: TlsMaterial): void }> {
  let { tls } = access;
  const { ca, cert, key } = tls;
  const https = {
    ca,
    cert,
    key,
    requestCert: true,
    rejectUnauthorized: true,
    minVersion: 'TLSv1.2',
    handshakeTimeout: WIRE_LIMITS.handshakeMsMax,
  } as const;
  const server = fastify({ ...LIMITED, https });
  const unauthenticated = new UnauthenticatedConnections({
    connectionsMax: WIRE_LIMITS.unauthenticatedMax,
    lifeMsMax: WIRE_LIMITS.handshakeMsMax,
  });
  server.server.on('connection', (socket: Socket) => unauthenticated.add(socket));
  const sockets = new Set<TLSSocket>();
  const cutIfReplaced = (socket: TLSSocket): void => {
    const certificate = socket.getPeerX509Certificate();
    if (certificate === undefined || !isTrusted(tls, certificate)) socket.destroy();
  };
  server.server.on('secureConnection', (socket) => {
    unauthenticated.met(socket);
    sockets.add(socket.once('close', () => sockets.delete(socket)));
    cutIfReplaced(socket);
  });
  const api = server.withTypeProvider<ZodTypeProvider>() as unknown as Api;
  await complete(api, parts, (request) => callerByCertificate(request, { ...access, tls }));
  try {
    await api.listen(at);
  } catch (cause) {
    throw listenFailure(cause, at.host, at.port);
  }
  const renew = (renewed: TlsMaterial): void => {
    tls = renewed;
    server.server.setSecureContext({ ca: tls.ca, cert: tls.cert, key: tls.key });
    for (const socket of sockets) cutIfReplaced(socket);
  };
  return { close: () => api.close(), renew };
}

/** The API for the local administrator: whoever may open the socket, which is root. Throws PORT_IN_USE, BAD_CONFIG. */
export async function listenSocket(
  parts: AdminParts,
  path: string,
  isRevoked: TlsAccess['isRevoked'],
): Promise<Listening> {
  await claimSocket(path);
  const api = fastify(LIMITED).withTypeProvider<ZodTypeProvider>();
  await complete(api as unknown as Api, parts, ({ headers }) => localCaller(headers, isRevoked));
  try {
    await api.listen({ path });
    await chmod(path, 0o600);
  } catch (cause) {
    throw new HoldfastError(
      'BAD_CONFIG',
      `cannot listen on ${path}; name another data directory with --data`,
      { cause },
    );
  }
  return { close: () => api.close() };
}

/** The OpenAPI document of the admin API, without a peer. */
export async function adminDocument(): Promise<object> {
  const api = fastify().withTypeProvider<ZodTypeProvider>() as unknown as Api;
  // No handler runs.
  await complete(api, {} as AdminParts, () => ({ name: '', role: 'viewer' }));
  return api.swagger();
}

async function complete(
  api: Api,
  parts: AdminParts,
  callerOf: (request: FastifyRequest) => ApiCaller,
): Promise<void> {
  api.setValidatorCompiler(validatorCompiler);
  api.setSerializerCompiler(serializerCompiler);
  answerErrors(api, 'see /v1/openapi.json');
  takeEmptyBodies(api);
  api.decorateRequest('caller');
  api.addHook('onRequest', async (request) => {
    request.caller = callerOf(request);
    checkCaller(request);
  });
  await api.register(fastifySwagger, {
    openapi: {
      openapi: '3.1.0',
      info: {
        title: 'Holdfast admin API',
        version: '1',
        description: 'Peers, volumes and tokens of a Holdfast cluster.',
      },
    },
    transform: jsonSchemaTransform,
    transformObject: jsonSchemaTransformObject,
  });
  addProbes(api, parts);
  addRoutes(api, parts);
  const document = { schema: { hide: true }, config: { hasRight: true } };
  api.get('/v1/openapi.json', document, () => api.swagger());
  await api.ready();
}

/** Many clients name JSON as the type of every request: a body that a route needs is missed by its schema. */
function takeEmptyBodies(api: Api): void {
  const parse = api.getDefaultJsonParser('error', 'error');
  api.addContentTypeParser('application/json', { parseAs: 'string' }, (request, body, done) => {
    if (body === '') done(null, undefined);
    else void parse(request, body as string, done); // it answers by the callback
  });
}

function callerByCertificate(request: FastifyRequest, access: TlsAccess): ApiCaller {
  const { raw } = (request.raw.socket as TLSSocket).getPeerCertificate();
  const peer = verifyCertificate(access.tls.ca, raw, Date.now());
  if (access.isRevoked(peer.serial, peer.number))
    throw new HoldfastError('FORBIDDEN', `the certificate of '${peer.name}' was revoked`);
  return { name: peer.name, role: peer.role, rights: peer.rights, serial: peer.serial };
}
