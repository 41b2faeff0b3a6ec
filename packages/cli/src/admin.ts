/** Calls the admin API, over the local peer's socket or HTTPS. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, RequestOptions } from 'node:http';
import { dirname, join } from 'node:path';
import { processUsing, refuseNonMember } from '@holdfast/host/data-directory';
import {
  fromWireError,
  HoldfastError,
  LIMITS,
  parseHostPort,
  type WireError,
} from '@holdfast/protocol';
import { isMember } from '@holdfast/volume-jobs/this-host';

/** Milliseconds for one call: longer than the cluster's own bounded wait of 30 s. */
const CALL_MS_MAX = 45_000;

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

/**
 * One call of the admin API. Throws UNREACHABLE when no daemon answers, or the API's own error.
 */
export async function callAdmin<T>(
  target: AdminTarget,
  method: string,
  path: string,
  body?: unknown,
): Promise<T> {
  return (await exchange(target, { method, path, body })) as T;
}

/**
 * As {@link callAdmin}, for a route that answers with JSON lines. `onLine` gets each as it arrives,
 * and may throw. It also resolves when the peer breaks off, so the last line must show the end.
 */
export async function callAdminForLines<T>(
  target: AdminTarget,
  call: AdminCall,
  onLine: (line: T) => void,
): Promise<void> {
  await exchange(target, call, (line) => onLine(parse(line, target) as T));
}

interface AdminCall {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
}

async function exchange(
  target: AdminTarget,
  { method, path, body }: AdminCall,
  onLine?: (line: string) => void,
): Promise<unknown> {
  const options: RequestOptions = {
    method,
    path,
    timeout: target.waitMs ?? CALL_MS_MAX,
    headers: {
      accept: 'application/json',
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
    },
  };
  const payload = body === undefined ? undefined : JSON.stringify(body);
  const { status, text } = await send(target, options, payload, onLine).catch((error: unknown) =>
    explain(error, target),
  );
  const parsed = text === '' ? undefined : parse(text, target);
  if (status < 400) return parsed;
  throw fromWireError(asWireError(parsed, status));
}

/**
 * As {@link callAdmin}, but waits for the peer of this host when it is starting: for what people do right after
 * `holdfast run` or a boot.
 */
export async function callStartingAdmin<T>(
  target: AdminTarget,
  method: string,
  path: string,
  body?: unknown,
): Promise<T> {
  const { dataDirectory, host } = target;
  const startedAt = performance.now();
  for (let tries = 1; ; tries++) {
    try {
      return await callAdmin<T>(target, method, path, body);
    } catch (error) {
      if (!(error instanceof NoPeer) || host !== undefined || !isMember(dataDirectory)) throw error;
      const limitMs = processUsing(dataDirectory) === undefined ? ABSENT_MS_MAX : STARTING_MS_MAX;
      if (performance.now() - startedAt > limitMs) throw error;
      if (tries === 1)
        process.stderr.write("waiting for this host's peer to start ('holdfast run')\n");
    }
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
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
  const role = await readFile(join(dataDirectory, 'identity', 'identity.json'), 'utf8')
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
  const note = join(dataDirectory, 'TWIN');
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
  if (!existsSync(join(dataDirectory, 'recovery.json'))) return undefined;
  const { whyLeftBehind } = await import('@holdfast/node');
  return whyLeftBehind(dataDirectory).catch(() => undefined); // the peer logs what is damaged
}

/** Why the peer does not run, if it has stopped at a fork of the cluster's history. It may run yet, once the others are gone. */
async function refusalAfterFork(dataDirectory: string): Promise<HoldfastError | undefined> {
  const text = await readFile(join(dataDirectory, 'generations.json'), 'utf8').catch(() => '');
  // As above.
  if (!text.includes('"refusal"')) return undefined;
  const { readGenerationNote } = await import('@holdfast/node');
  const { refusal } = await readGenerationNote(dataDirectory);
  return refusal === undefined ? undefined : new NoPeer('UNREACHABLE', refusal);
}

async function send(
  target: AdminTarget,
  options: RequestOptions,
  payload: string | undefined,
  onLine?: (line: string) => void,
): Promise<{ status: number; text: string }> {
  const where = target.host ?? join(target.dataDirectory, 'admin.sock');
  // Not the global agent: a kept connection may be to a peer that has restarted since, and NODE_USE_ENV_PROXY gives it a proxy.
  const complete =
    target.host === undefined
      ? { ...options, socketPath: where, agent: false }
      : { ...options, ...(await remote(target.dataDirectory, target.host)), agent: false };
  // An import of node:http would load Node's WebSocket client too, which takes longer than most calls.
  const { request: start } = process.getBuiltinModule(
    target.host === undefined ? 'node:http' : 'node:https',
  );
  return new Promise((resolve, reject) => {
    const request = start(complete, (response) => {
      let text = '';
      response.setEncoding('utf8');
      if (onLine !== undefined && response.statusCode === 200) {
        // The caller notices a broken answer by its missing last line.
        request.removeAllListeners('error').on('error', () => {});
        readLines(response, onLine).then(() => resolve({ status: 200, text }), reject);
        return;
      }
      response.on('data', (part: string) => {
        text += part;
      });
      response.on('end', () => resolve({ status: response.statusCode ?? 500, text }));
      response.on('error', reject);
    });
    request.on('timeout', () => request.destroy(new Error('no answer in time')));
    let isChangeSent = false;
    request.on('finish', () => {
      isChangeSent = options.method !== 'GET';
    });
    request.on('error', (cause) =>
      reject(isChangeSent ? unanswered(where, cause) : unreachable(where, cause)),
    );
    request.end(payload);
  });
}

async function readLines(response: IncomingMessage, onLine: (line: string) => void): Promise<void> {
  let unfinished = '';
  try {
    for await (const part of response as AsyncIterable<string>) {
      const [first = '', ...others] = part.split('\n');
      const lines = [unfinished + first, ...others];
      unfinished = lines.pop() ?? '';
      for (const line of lines) if (line !== '') onLine(line);
    }
  } catch (error) {
    if (error instanceof HoldfastError) throw error;
  }
}

async function remote(
  dataDirectory: string,
  host: string,
): Promise<RequestOptions & Record<string, unknown>> {
  const identity = join(dataDirectory, 'identity');
  const address = parseHostPort(host);
  if (address === undefined || address.port === 0)
    throw new HoldfastError(
      'BAD_REQUEST',
      `--host must be HOST:PORT with a port from 1 to 65535, an IPv6 host in brackets, not '${host}'`,
    );
  const [ca, cert, key] = await Promise.all(
    ['ca.pem', 'cert.pem', 'key.pem'].map((file) => readFile(join(identity, file), 'utf8')),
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
  if (where.startsWith('/')) {
    const dataDirectory = dirname(where);
    const isListening = cause.code !== 'ENOENT' && cause.code !== 'ECONNREFUSED';
    const peer = isListening ? undefined : processUsing(dataDirectory);
    if (peer !== undefined)
      return `the peer of this host (process ${peer}) does not answer yet; it is starting or stopping, try again in a few seconds`;
  }
  return `no peer answers at ${where} (${cause.code ?? cause.message}); it may still be starting; if not, start its container or service, or 'holdfast run', or name another with --host`;
}

function parse(text: string, { host }: AdminTarget): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    if (host === undefined)
      throw new HoldfastError('INTERNAL', 'the admin API did not answer with JSON', { cause });
    const message = `${host} is not the admin API of a peer: that is the third of its ports (7402 by default); correct --host`;
    throw new HoldfastError('BAD_REQUEST', message, { cause });
  }
}

function asWireError(parsed: unknown, status: number): WireError {
  if (typeof parsed === 'object' && parsed !== null && 'code' in parsed && 'message' in parsed) {
    return parsed as WireError;
  }
  return { code: 'INTERNAL', message: `the admin API answered with status ${status}` };
}
