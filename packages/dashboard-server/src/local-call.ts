/** HTTP over the unix sockets in a data directory, which only root may open. */
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { fromWireError, HoldfastError, type WireError } from '@holdfast/protocol';

/** Milliseconds of silence after which a call is given up: longer than the cluster's own bounded wait of 30 s. */
const SILENT_MS_MAX = 45_000;

/** One request. */
export interface LocalRequest {
  readonly method?: string;
  /** With its query. */
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  /** Sent as JSON. */
  readonly body?: unknown;
  readonly signal?: AbortSignal;
}

/** Who listens at a socket. */
export interface LocalServer {
  readonly socketPath: string;
  /** What the error says when nobody answers. */
  readonly absent: string;
}

/** Resolves at the head of the answer, whatever its status. Throws UNREACHABLE. */
export function sendLocally(
  { socketPath, absent }: LocalServer,
  { body, headers, ...rest }: LocalRequest,
): Promise<IncomingMessage> {
  const json = body === undefined ? undefined : JSON.stringify(body);
  // Node.js sends no length with DELETE, so the server would read the body as a further request, which names no caller.
  const ofBody =
    json === undefined
      ? {}
      : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(json) };
  // No agent: a kept connection may lead to a process that has ended.
  const options = { socketPath, agent: false, timeout: SILENT_MS_MAX };
  return new Promise((resolve, reject) => {
    const sent = request({ ...rest, ...options, headers: { ...headers, ...ofBody } }, resolve);
    sent.on('timeout', () => sent.destroy(new Error('no answer in time')));
    sent.on('error', (cause) => reject(new HoldfastError('UNREACHABLE', absent, { cause })));
    sent.end(json);
  });
}

/** The JSON of a successful answer. Throws UNREACHABLE, or the error that was answered. */
export async function callLocally<T>(server: LocalServer, asked: LocalRequest): Promise<T> {
  const response = await sendLocally(server, asked);
  const answer: unknown = await text(response).then(JSON.parse, (cause: unknown) => {
    throw new HoldfastError('UNREACHABLE', server.absent, { cause });
  });
  if (response.statusCode === 200) return answer as T;
  throw fromWireError(answer as WireError);
}
