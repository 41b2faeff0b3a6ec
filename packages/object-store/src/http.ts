/** Makes one HTTP request, with limits on its time and size. */
import {
  type ClientRequest,
  Agent as HttpAgent,
  request as httpRequest,
  type IncomingMessage,
  type ProxyEnv,
} from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import type { LookupFunction } from 'node:net';
import type { Duplex } from 'node:stream';
import { HoldfastError } from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';

/** A request that is ready to be sent. */
export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly signal?: AbortSignal;
}

/** An answer that arrived whole. */
export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
}

/** The proxies of an environment. */
export interface StoreProxies {
  /** The `proxyEnv` of Node's agents (nodejs.org/api/http.html, "Built-in Proxy Support"). It has only HTTP proxies. */
  readonly env: ProxyEnv;
  /** Throws BAD_CONFIG when `url` is to be reached through another kind of proxy. Node.js would connect directly. */
  check(url: URL): void;
}

/** How to connect. */
export interface HttpOptions {
  /** PEM of further authorities to trust; the system's own are then not asked. */
  readonly ca?: string;
  /** Resolves names in place of the system. */
  readonly lookup?: LookupFunction;
  /** Absent: every request goes straight to its host. */
  readonly proxy?: StoreProxies;
  /** Milliseconds without a byte in either direction. */
  readonly idleMs: number;
  readonly connectionsMax: number;
}

/** Bytes of an answer: a pack of 16 MiB and a blob, several times over. */
const ANSWER_BYTES_MAX = 256 * 1024 * 1024;
/** Bytes of a body that are written at once. */
const PIECE_BYTES = 128 * 1024;

/** Milliseconds for each address of a host but the last. The 250 of Node.js are too few for another continent. */
const ADDRESS_MS = 2_000;

const SWITCHED = 'it switches to another protocol (101)';

/** Keeps connections for the requests of one store. */
export class HttpClient {
  readonly #options: HttpOptions;
  readonly #agents: readonly [HttpAgent, HttpsAgent];
  /** In place of the agents' own queue, so that each connection is made for the request at hand. */
  readonly #gate: Semaphore;

  constructor(options: HttpOptions) {
    this.#options = options;
    this.#gate = new Semaphore(options.connectionsMax);
    const shared = {
      keepAlive: true,
      proxyEnv: options.proxy?.env,
      autoSelectFamilyAttemptTimeout: ADDRESS_MS,
    };
    const lookup = options.lookup === undefined ? {} : { lookup: options.lookup };
    const ca = options.ca === undefined ? {} : { ca: options.ca };
    this.#agents = [
      new HttpAgent({ ...shared, ...lookup }),
      new TunnelClosingAgent({ ...shared, ...lookup, ...ca }),
    ];
  }

  /** Sends; UNREACHABLE when no whole answer comes back, BAD_CONFIG for a proxy that cannot be used. Never retries. */
  async send(request: HttpRequest): Promise<HttpAnswer> {
    try {
      return await this.#gate.run(() => this.#send(request));
    } catch (cause) {
      request.signal?.throwIfAborted();
      if (cause instanceof HoldfastError) throw cause;
      const { host } = request.url;
      throw new HoldfastError('UNREACHABLE', `no answer from ${host}: ${whyNoAnswer(cause)}`, {
        cause,
        detail: { store: host },
      });
    }
  }

  /** Closes idle connections. */
  close(): void {
    for (const agent of this.#agents) agent.destroy();
  }

  #send({ method, url, headers, body, signal }: HttpRequest): Promise<HttpAnswer> {
    signal?.throwIfAborted();
    this.#options.proxy?.check(url);
    let connecting: Duplex | undefined;
    const isSecure = url.protocol === 'https:';
    const options = {
      method,
      headers: { ...headers, 'content-length': String(body?.length ?? 0) },
      agent: this.#agents[isSecure ? 1 : 0],
      timeout: this.#options.idleMs,
      onConnecting: (socket: Duplex) => {
        connecting = socket;
      },
      ...(signal === undefined ? {} : { signal }),
    };
    return new Promise((resolve, reject) => {
      const request = (isSecure ? httpsRequest : httpRequest)(url, options, (answer) => {
        collect(answer).then(resolve, (error: unknown) => {
          request.destroy();
          reject(error);
        });
      });
      if (connecting !== undefined) limitTunnel(request, connecting, options);
      request.on('timeout', () => request.destroy(new Error('timed out')));
      request.on('error', reject);
      // Without a listener, Node.js closes the connection and tells neither of an answer nor of an error.
      request.on('upgrade', (_answer, socket) => {
        socket.destroy();
        reject(new Error(SWITCHED));
      });
      sendBody(request, body ?? new Uint8Array(0));
    });
  }
}

/** Node.js 26 leaves the socket open when a proxy refuses a tunnel. The process could not end, and a reset would crash it. */
class TunnelClosingAgent extends HttpsAgent {
  override createConnection(...[options, done]: Parameters<HttpsAgent['createConnection']>) {
    const connecting = super.createConnection(options, (error, socket) => {
      if (error) socket.destroy();
      done?.(error, socket);
    });
    const { onConnecting } = options as { onConnecting?: (socket: Duplex) => void };
    if (connecting) onConnecting?.(connecting);
    return connecting;
  }
}

/**
 * A request gets its socket only when the tunnel and its TLS handshake are done. Until then Node.js 26 does not heed the
 * signal, and the handshake has no time limit.
 */
function limitTunnel(
  request: ClientRequest,
  socket: Duplex,
  { timeout, signal }: { readonly timeout: number; readonly signal?: AbortSignal },
): void {
  const giveUp = (): void => void socket.destroy(new Error('no tunnel through the proxy in time'));
  const timer = setTimeout(giveUp, timeout);
  signal?.addEventListener('abort', giveUp);
  const over = (): void => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', giveUp);
  };
  request.once('socket', over).once('close', over);
}

/** OpenSSL's own words for a server without TLS are a line of its source code. */
function whyNoAnswer(cause: unknown): string {
  // One error for each address of the host, and no message of its own.
  if (cause instanceof AggregateError) return cause.errors.map(whyNoAnswer).join(', ');
  const text = String(cause);
  return /wrong version number|packet length too long/.test(text)
    ? 'it does not speak HTTPS; if it has no certificate, begin its address with http://'
    : text;
}

/**
 * Writes each piece when the one before has left. Over TLS only the end of a write counts against the idle time, so
 * a whole pack in one write would be given up on a slow line.
 */
function sendBody(request: ClientRequest, rest: Uint8Array): void {
  if (rest.length <= PIECE_BYTES) {
    request.end(rest);
    return;
  }
  request.write(rest.subarray(0, PIECE_BYTES), (error) => {
    // The request tells of an error by itself.
    if (!error) sendBody(request, rest.subarray(PIECE_BYTES));
  });
}

async function collect(answer: IncomingMessage): Promise<HttpAnswer> {
  // One that names no protocol comes as an answer, and callers take all below 300 for a success.
  if (answer.statusCode === 101) throw new Error(SWITCHED);
  const parts: Buffer[] = [];
  let length = 0;
  // A body that is cut off makes this loop throw: node checks it against its length.
  for await (const part of answer as AsyncIterable<Buffer>) {
    length += part.length;
    if (length > ANSWER_BYTES_MAX)
      throw new HoldfastError('CORRUPT', `an answer is longer than ${ANSWER_BYTES_MAX} bytes`);
    parts.push(part);
  }
  return { status: answer.statusCode ?? 0, headers: answer.headers, body: Buffer.concat(parts) };
}
