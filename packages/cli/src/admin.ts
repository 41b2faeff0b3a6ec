/** Calls the admin API, over the local peer's socket or HTTPS. */

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Admin, type AdminOptions, adminClient } from '@holdfast/api/client';
import { callJson, type JsonServer } from '@holdfast/api/http-transport';
import type { RouteRequest } from '@holdfast/api/routes';
import { DATA_NAMES, identityPath, isMember } from '@holdfast/data-directory/names';
import { processUsing } from '@holdfast/data-directory/process-using';
import { refuseNonMember } from '@holdfast/host/data-directory';
import { authorityAdvice, HoldfastError, LIMITS, parseHostPort } from '@holdfast/protocol';
import type { HttpServer } from '@holdfast/runtime/http';
import { startAdvice } from '@holdfast/runtime/installation';

/** Milliseconds to wait for a peer that is starting, and for one of which nothing is seen yet. */
const STARTING_MS_MAX = 120_000;
const ABSENT_MS_MAX = 20_000;
const LOOK_MS = 200;

/** Nobody answered, and no change was sent. A peer says UNREACHABLE too, of other peers. */
class NoPeer extends HoldfastError {}

/** Where the admin API is: the local daemon's socket, or a peer's address with our certificate. */
export interface AdminTarget {
  readonly dataDirectory: string;
  /** host:port of a peer's admin API; the local socket when absent. */
  readonly host?: string;
  /** Milliseconds for an answer, where they take longer than usual. */
  readonly waitMs?: number;
}

/** The client of a peer. Its calls throw UNREACHABLE when no daemon answers, or the API's own error. */
export function adminAt(target: AdminTarget): Admin {
  return adminClient((request, options) => send(target, request, options));
}

/** As {@link adminAt}, but waits for the peer of this host when it is starting: for what people do right after `holdfast run` or a boot. */
export function startingAdminAt(target: AdminTarget): Admin {
  const { dataDirectory, host } = target;
  return adminClient(async (request, options) => {
    const startedAt = performance.now();
    for (let tries = 1; ; tries++) {
      try {
        return await send(target, request, options);
      } catch (error) {
        if (!(error instanceof NoPeer) || host !== undefined || !isMember(dataDirectory))
          throw error;
        const limitMs = processUsing(dataDirectory) === undefined ? ABSENT_MS_MAX : STARTING_MS_MAX;
        if (performance.now() - startedAt > limitMs) throw error;
        if (tries === 1) process.stderr.write("waiting for this host's peer to start\n");
      }
      await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
    }
  });
}

async function send(
  target: AdminTarget,
  request: RouteRequest,
  options: AdminOptions<unknown>,
): Promise<unknown> {
  const { dataDirectory, host, waitMs } = target;
  const where = host ?? join(dataDirectory, DATA_NAMES.adminSocket);
  const message = `${host} is not the admin API of a peer: that is the third of its ports (7402 by default); correct --host`;
  const server: JsonServer = {
    at: host === undefined ? { socketPath: where } : await remote(dataDirectory, host),
    silent: (cause, isSent) =>
      isSent && request.method !== 'GET' ? unanswered(where, cause) : unreachable(where, cause),
    ...(host !== undefined && {
      foreign: (cause) => new HoldfastError('BAD_REQUEST', message, { cause }),
    }),
  };
  const call = { ...request, ...(waitMs !== undefined && { silentMsMax: waitMs }) };
  return callJson(server, call, options).catch((error: unknown) => explain(error, target));
}

/** A host that has lost its disk must not be told to begin a new cluster, nor a refused clone to wait for its peer. */
async function explain(error: unknown, { dataDirectory, host }: AdminTarget): Promise<never> {
  if (!(error instanceof NoPeer) || host !== undefined) throw error;
  if (isMember(dataDirectory))
    throw (
      (await refusalOnClient(dataDirectory)) ??
      (await refusalBesideTwin(dataDirectory)) ??
      (await refusalAfterRecovery(dataDirectory)) ??
      (await refusalAfterFork(dataDirectory)) ??
      error
    );
  return refuseNonMember(dataDirectory).catch(({ message }: Error) => {
    throw new NoPeer('UNREACHABLE', message, { cause: error });
  });
}

/** A client has no peer to start or to wait for. Undefined on any other host. */
async function refusalOnClient(dataDirectory: string): Promise<HoldfastError | undefined> {
  const role = await readFile(identityPath(dataDirectory, DATA_NAMES.identity), 'utf8')
    .then((text) => (JSON.parse(text) as { role?: unknown }).role)
    .catch(() => undefined);
  if (role !== 'client') return undefined;
  return new HoldfastError(
    'UNREACHABLE',
    'this host is a client, and has no peer to ask; name one with --host HOST:7402 (the third of its ports) or HOLDFAST_HOST',
  );
}

/** What the note says that a peer leaves when it is refused, see docs/decisions/0027-duplicate-identities.md. Undefined without one. */
async function refusalBesideTwin(dataDirectory: string): Promise<HoldfastError | undefined> {
  const note = join(dataDirectory, DATA_NAMES.twin);
  const address = await readFile(note, 'utf8').catch(() => undefined);
  if (address === undefined) return undefined;
  return new HoldfastError(
    'UNREACHABLE',
    `another process ran as this host's peer at ${address.trim()} when it started, as on a cloned host; it does not start while ${note} exists; if this is the copy, stop Holdfast here; read docs/how-to/copied-host.md`,
  );
}

/** Why the peer does not start, if the cluster was recovered without it. */
async function refusalAfterRecovery(dataDirectory: string): Promise<HoldfastError | undefined> {
  // The peer's modules take long to load.
  if (!existsSync(join(dataDirectory, DATA_NAMES.recovery))) return undefined;
  const { whyLeftBehind } = await import('@holdfast/node');
  return whyLeftBehind(dataDirectory).catch(() => undefined); // the peer logs what is damaged
}

/** Why the peer does not run, if it has stopped at a fork of the cluster's history. It may run yet, once the others are gone. */
async function refusalAfterFork(dataDirectory: string): Promise<HoldfastError | undefined> {
  const text = await readFile(join(dataDirectory, DATA_NAMES.generations), 'utf8').catch(() => '');
  // As above.
  if (!text.includes('"refusal"')) return undefined;
  const { readGenerationNote } = await import('@holdfast/node');
  const { refusal } = await readGenerationNote(dataDirectory);
  return refusal === undefined ? undefined : new NoPeer('UNREACHABLE', refusal);
}

async function remote(dataDirectory: string, host: string): Promise<HttpServer> {
  const identity = join(dataDirectory, DATA_NAMES.identity);
  const address = parseHostPort(host);
  if (address === undefined || address.port === 0)
    throw new HoldfastError(
      'BAD_REQUEST',
      `--host must be HOST:PORT with a port from 1 to 65535, an IPv6 host in brackets, not '${host}'`,
    );
  const [ca, cert, key] = await Promise.all(
    (['ca', 'cert', 'key'] as const).map((file) =>
      readFile(identityPath(dataDirectory, file), 'utf8'),
    ),
  ).catch((cause: unknown) => {
    throw new HoldfastError(
      'NOT_FOUND',
      `--host needs this host's certificate in ${identity}; run 'holdfast join TOKEN' first`,
      { cause },
    );
  });
  // Certificates name cluster and role by URI, not hosts: the CA is what is checked.
  return {
    ...address,
    ca,
    cert,
    key,
    checkServerIdentity: () => undefined,
  };
}

/** The peer has ended, or is still at it: one call may have several bounded waits in a row. */
function unanswered(where: string, cause: NodeJS.ErrnoException): HoldfastError {
  const message = `the peer at ${where} was asked, but did not answer (${cause.code ?? cause.message}); the change may still take effect: look before you ask again ('holdfast status', 'volume ls', 'snapshot ls VOLUME')`;
  return new HoldfastError('UNREACHABLE', message, { cause });
}

function unreachable(where: string, cause: NodeJS.ErrnoException): HoldfastError {
  if (cause.code === 'EACCES' || cause.code === 'EPERM')
    return new HoldfastError('EACCES', `${where} may not be used; run it as root (sudo)`, {
      cause,
    });
  if (cause.code === 'ENOTDIR')
    return new HoldfastError('ENOTDIR', `${dirname(where)} is not a directory; correct --data`, {
      cause,
    });
  if (where.startsWith('/') && Buffer.byteLength(where) > LIMITS.socketPathBytesMax) {
    const text = `the path ${where} has more than ${LIMITS.socketPathBytesMax} bytes, too long for a socket; correct --data`;
    return new HoldfastError('ENAMETOOLONG', text, { cause });
  }
  return new NoPeer('UNREACHABLE', silence(where, cause), { cause });
}

/** Why nobody answers, and what to do: at another host, or at the socket in our own data directory. */
function silence(where: string, cause: NodeJS.ErrnoException): string {
  const advice = authorityAdvice(cause);
  if (advice !== '') return `${where} is not trusted${advice}`;
  if (where.startsWith('/')) {
    const dataDirectory = dirname(where);
    const isListening = cause.code !== 'ENOENT' && cause.code !== 'ECONNREFUSED';
    const peer = isListening ? undefined : processUsing(dataDirectory);
    if (peer !== undefined)
      return `the peer of this host (process ${peer}) does not answer yet; it is starting or stopping, try again in a few seconds`;
  }
  const start = where.startsWith('/')
    ? startAdvice(
        "it may still be starting; if not, start its container or service, or 'holdfast run'",
      )
    : 'it may still be starting; if not, start Holdfast there';
  return `no peer answers at ${where} (${cause.code ?? cause.message}); ${start}; or name another with --host`;
}
