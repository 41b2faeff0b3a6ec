/** Calls of Docker's plugin protocol, as those see them who only hand them on. */
import { createServer, type IncomingMessage, request, type Server } from 'node:http';
import { text } from 'node:stream/consumers';

/** One request. */
export interface PluginCall {
  readonly method: string;
  readonly path: string;
  readonly body: string;
}

/** Its answer. */
export interface PluginReply {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

/** Answered by `holdfast run` itself, whatever its driver does. */
export const HEARTBEAT: PluginCall = { method: 'GET', path: '/front', body: '' };

/** Answered by the driver itself, without the cluster. */
export const HEALTH_CHECK: PluginCall = { method: 'GET', path: '/healthz', body: '' };

/** A server that does not listen yet. */
export function callServer(answer: (call: PluginCall) => Promise<PluginReply>): Server {
  return createServer((asked, response) => {
    text(asked)
      .then((body) => answer({ method: asked.method ?? '', path: asked.url ?? '', body }))
      .then(
        ({ status, type, body }) =>
          response.writeHead(status, { 'content-type': type, connection: 'close' }).end(body),
        () => response.destroy(), // the caller has gone
      );
  });
}

/** Undefined: nobody listens, or who did has ended before the answer. */
export async function sendCall(
  socketPath: string,
  { method, path, body }: PluginCall,
  signal?: AbortSignal,
): Promise<PluginReply | undefined> {
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ socketPath, method, path, agent: false, signal }, resolve)
        .on('error', reject)
        .end(body);
    });
    const { statusCode: status = 500, headers } = response;
    return { status, type: headers['content-type'] ?? '', body: await text(response) };
  } catch {
    return undefined;
  }
}

/** Whether it is that of a Mount which has been counted. */
export function isGranted(reply: PluginReply | undefined): boolean {
  return reply?.body.includes('"Mountpoint":') === true;
}

/** A document as an answer. */
export function json(document: object, status = 200): PluginReply {
  return { status, type: 'application/json', body: JSON.stringify(document) };
}
