/** Holdfast's HTTP client: one request on a connection of its own. Only object stores keep connections, in packages/object-store. */
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import type { RequestOptions } from 'node:https';
import { pipeline, Readable } from 'node:stream';

/** Where a server listens. A `url` is reached through the proxies of the environment, and the others directly. */
export type HttpServer =
  | { readonly socketPath: string }
  | { readonly url: string }
  | Pick<RequestOptions, 'host' | 'port' | 'ca' | 'cert' | 'key' | 'checkServerIdentity'>;

/** One request. */
export interface HttpCall {
  /** Default: GET. */
  readonly method?: string;
  /** With its query. A `url` has its own. */
  readonly path?: string;
  readonly headers?: OutgoingHttpHeaders;
  /** Text and streams are sent as they are, and anything else as JSON. */
  readonly body?: unknown;
  readonly signal?: AbortSignal | undefined;
  /** Milliseconds without a byte in either direction, after which the call fails. Default: no limit. */
  readonly silentMsMax?: number;
  /** The whole request has left, so the server may act on it even if no answer comes. */
  readonly onSent?: () => void;
}

/** Resolves at the head of the answer, whatever its status. A host and port are reached by TLS. Throws the socket's errors. */
export function sendHttp(server: HttpServer, call: HttpCall): Promise<IncomingMessage> {
  const { body, silentMsMax, signal, onSent, ...rest } = call;
  const isPlain = 'socketPath' in server || ('url' in server && /^http:/i.test(server.url));
  // An import of node:http would load Node's WebSocket client too, which takes longer than most calls.
  const { Agent, request } = process.getBuiltinModule(isPlain ? 'node:http' : 'node:https');
  const isStream = body instanceof Readable;
  const isJson = body !== undefined && !isStream && typeof body !== 'string';
  const text = isJson ? JSON.stringify(body) : typeof body === 'string' ? body : undefined;
  const options = {
    ...rest,
    ...(signal && { signal }),
    ...(silentMsMax !== undefined && { timeout: silentMsMax }),
    headers: {
      ...(isJson && { 'content-type': 'application/json' }),
      // Node.js sends no length with DELETE, so the server would read the body as a further request.
      ...(text !== undefined && { 'content-length': Buffer.byteLength(text) }),
      ...call.headers,
    },
  };
  return new Promise((resolve, reject) => {
    // Never the global agent: a kept connection may lead to a process that has ended, and NODE_USE_ENV_PROXY gives it a proxy.
    const sent =
      'url' in server
        ? request(server.url, { ...options, agent: new Agent({ proxyEnv: process.env }) }, resolve)
        : request({ ...options, ...server, agent: false }, resolve);
    sent.on('timeout', () => sent.destroy(new Error('no answer in time')));
    // After a 101 the other protocol's bytes are read from the answer's `socket`.
    sent.on('upgrade', (response, socket, head) => {
      socket.unshift(head);
      resolve(response);
    });
    sent.on('finish', () => onSent?.());
    sent.on('error', reject);
    // The request reports a failure by itself.
    if (isStream) pipeline(body, sent, () => {});
    else sent.end(text);
  });
}

/** A whole answer. */
export interface HttpText {
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

/** Reads an answer to its end. Throws the socket's errors. */
export async function readHttp(response: IncomingMessage): Promise<HttpText> {
  const text = (await response.setEncoding('utf8').toArray()).join('');
  return { status: response.statusCode ?? 500, type: response.headers['content-type'] ?? '', text };
}

/** {@link sendHttp} and {@link readHttp}. */
export async function fetchHttp(server: HttpServer, call: HttpCall): Promise<HttpText> {
  return readHttp(await sendHttp(server, call));
}
