/** Starts the dashboard's server on a host with a peer. */

import { X509Certificate } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { chmod } from 'node:fs/promises';
import type { Server as HttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import { createSecureContext } from 'node:tls';
import { identityPath } from '@holdfast/data-directory/names';
import { loadConfig } from '@holdfast/node/config';
import type { Api, Listening } from '@holdfast/node/http/api';
import { answerErrors, LIMITED } from '@holdfast/node/http/failures';
import { readSettings } from '@holdfast/node/identity';
import { describeFailure, HoldfastError } from '@holdfast/protocol';
import { savedBytes } from '@holdfast/protocol/saved-text';
import { allAddressesFor, DASHBOARD_PORT_OFFSET, joinAddress, listenFailure } from '@holdfast/rpc';
import { Workers } from '@holdfast/runtime';
import { claimSocket } from '@holdfast/runtime/claim-socket';
import { UnauthenticatedConnections } from '@holdfast/wire';
import fastify from 'fastify';
import { validatorCompiler } from 'fastify-type-provider-zod';
import { sessionSecret } from './access/session-secret.ts';
import type { DashboardSession } from './access/sessions.ts';
import { LINK_REQUEST, SignIns } from './access/sign-ins.ts';
import { ClusterWork } from './cluster-work.ts';
import { controlSocket, type DashboardLink } from './control.ts';
import { LiveState } from './live/live-state.ts';
import { anyCaller, PeerSocket } from './local-peer.ts';
import type { DashboardParts } from './routes/parts.ts';
import { addDashboardRoutes } from './routes/routes.ts';
import { validSessions } from './routes/session-routes.ts';

/** Connections at a time, and the bounds of those that have shown no key. */
const CONNECTIONS_MAX = 512;
const UNAUTHENTICATED = { connectionsMax: 128, lifeMsMax: 60_000 };
/** Unanswered requests of one connection. A browser sends one at a time, though the next may come before we have noted the end of the last. */
const PIPELINED_MAX = 4;
/** Milliseconds between two looks for a renewed certificate. */
const RENEWAL_LOOK_MS = 5_000;

/** Options of {@link startDashboard}. */
export interface DashboardOptions
  extends Pick<DashboardParts, 'dataDirectory' | 'fill' | 'mounts' | 'log'> {
  /** IP address to listen on. Default: as the peer does, and the loopback with `http`. */
  readonly bind?: string | undefined;
  /** Plain HTTP, for a proxy or a tunnel. */
  readonly http?: boolean | undefined;
  /** PEM file with a certificate chain. Default: the peer's. */
  readonly cert?: string | undefined;
  /** PEM file with its key. Default: the file of `cert`. */
  readonly key?: string | undefined;
}

/** Resolves when it listens. It needs neither its peer nor a quorum for that. Throws BAD_CONFIG, PORT_IN_USE. */
export async function startDashboard(options: DashboardOptions): Promise<Listening> {
  const { dataDirectory, fill, log } = options;
  const { host, port, origin } = await placeOf(options);
  const secret = sessionSecret(dataDirectory);
  const peer = new PeerSocket(dataDirectory);
  const workers = new Workers(log);
  const liveFor = (role: DashboardSession['role']): LiveState =>
    new LiveState(
      (path, signal) => peer.adminFor(anyCaller(role))(`GET ${path}`, {}, { signal }),
      workers,
    );
  const parts: DashboardParts = {
    dataDirectory,
    signIns: await SignIns.open(dataDirectory, secret, log),
    peer,
    origin: new URL(origin).origin,
    live: { admin: liveFor('admin'), viewer: liveFor('viewer') },
    mounts: options.mounts,
    work: new ClusterWork(dataDirectory),
    fill,
    log,
    workers,
  };
  let tls = options.http ? undefined : await readCertificate(options);
  const api = browserServer(tls, parts);
  await api.listen({ host, port }).catch((cause: unknown) => {
    throw listenFailure(cause, host, port, '--ui-bind');
  });
  const control = await listenControl(dataDirectory, parts, (code) => ({
    url: `${origin}/#code=${code}`,
    ...(tls && { fingerprint: new X509Certificate(tls.cert).fingerprint256 }),
  })).catch(async (error: unknown) => {
    await api.close();
    throw error;
  });
  const renewals = workers.add('certificate', RENEWAL_LOOK_MS, async () => {
    try {
      const found = tls && (await readCertificate(options, tls));
      if (found === undefined || tls?.cert.equals(found.cert)) return RENEWAL_LOOK_MS;
      (api.server as HttpsServer).setSecureContext(found);
      tls = found;
      return RENEWAL_LOOK_MS;
    } catch (error) {
      log.warn({ event: 'certificate.unrenewed', error });
      return 12 * RENEWAL_LOOK_MS;
    }
  });
  renewals.start(RENEWAL_LOOK_MS);
  log.info({ event: 'dashboard.ready', url: origin });
  return {
    close: async () => {
      void renewals.stop(); // It may wait for a disk that hangs.
      await Promise.all([control.close(), api.close()]);
    },
  };
}

/** Where it listens, and what a link begins with. The peer's settings decide both. */
async function placeOf({ dataDirectory, bind, http }: DashboardOptions) {
  const written = await readSettings(dataDirectory);
  if (written === undefined)
    throw new HoldfastError('BAD_CONFIG', 'only a host with a peer serves the dashboard');
  const config = loadConfig({ flags: { data: dataDirectory }, environment: process.env });
  const { address, port: first } = { ...written, ...config.overrides };
  const port = first + DASHBOARD_PORT_OFFSET;
  const own = bind ?? (http ? '127.0.0.1' : undefined);
  const shown = own === undefined || own === '0.0.0.0' || own === '::' ? address : own;
  const origin = `${http ? 'http' : 'https'}://${joinAddress(shown, port)}`;
  return { host: own ?? config.bind ?? allAddressesFor(address), port, origin };
}

async function readCertificate(
  { dataDirectory, cert, key }: DashboardOptions,
  inUse?: { cert: Buffer },
) {
  const own = (file: 'cert' | 'key'): string => identityPath(dataDirectory, file);
  const paths = { cert: cert ?? own('cert'), key: key ?? cert ?? own('key') };
  const read = (path: string) => savedBytes(createReadStream(path), path);
  try {
    const tls = { cert: await read(paths.cert), key: await read(paths.key) };
    if (inUse?.cert.equals(tls.cert) !== true) createSecureContext(tls);
    return tls;
  } catch (cause) {
    throw new HoldfastError(
      'BAD_CONFIG',
      `cannot use the certificate in ${paths.cert} with the key in ${paths.key} (${describeFailure(cause)}); correct --ui-cert or --ui-key`,
      { cause },
    );
  }
}

function browserServer(tls: { cert: Buffer; key: Buffer } | undefined, parts: DashboardParts): Api {
  const settings = { ...LIMITED, forceCloseConnections: true, exposeHeadRoutes: false };
  const api = fastify({ ...settings, https: tls ?? null }) as unknown as Api;
  const unauthenticated = new UnauthenticatedConnections(UNAUTHENTICATED);
  api.server.maxConnections = CONNECTIONS_MAX;
  api.server.on('connection', (socket: Socket) => unauthenticated.add(socket));
  api.addHook('preClose', async () => unauthenticated.cut());
  limitPipelining(api);
  addDashboardRoutes(api, parts, (socket) => unauthenticated.met(socket));
  return api;
}

/** Node.js begins every request that it has read (RFC 9112, 9.3.2), and keeps the answers until the other side takes them. */
function limitPipelining(api: Api): void {
  const unanswered = new WeakMap<Socket, number>();
  const count = (socket: Socket, change: number): number => {
    const now = (unanswered.get(socket) ?? 0) + change;
    unanswered.set(socket, now);
    return now;
  };
  api.addHook('onRequest', async ({ socket }, reply) => {
    reply.raw.once('close', () => count(socket, -1));
    if (count(socket, 1) <= PIPELINED_MAX) return;
    reply.hijack();
    socket.destroy();
  });
}

async function listenControl(
  dataDirectory: string,
  parts: DashboardParts,
  linkOf: (code: string) => DashboardLink,
): Promise<Listening> {
  const path = controlSocket(dataDirectory);
  await claimSocket(path);
  const api = fastify(LIMITED) as unknown as Api;
  api.setValidatorCompiler(validatorCompiler);
  answerErrors(api, "use 'holdfast ui'");
  api.post('/links', { schema: { body: LINK_REQUEST } }, ({ body }) =>
    linkOf(parts.signIns.makeLink(body)),
  );
  api.get('/sessions', () => validSessions(parts));
  await api.listen({ path });
  await chmod(path, 0o600);
  return { close: () => api.close() };
}
