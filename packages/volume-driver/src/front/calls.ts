/** Calls of Docker's plugin protocol, as those see them who only hand them on. */

import { createServer, type IncomingMessage, type Server } from 'node:http';
import { text } from 'node:stream/consumers';
import { fetchHttp } from '@holdfast/runtime/http';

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

const AS_DOCKER = { accept: 'application/vnd.docker.plugins.v1.2+json' };

/** A server that does not listen yet. */
export function callServer(answer: (call: PluginCall) => Promise<PluginReply>): Server {
  return createServer((asked, response) => {
    text(asked)
      .then((body) => answer({ method: asked.method ?? '', path: asked.url ?? '', body }))
      .then(
        (reply) =>
          response
            .writeHead(statusFor(asked, reply), { 'content-type': reply.type, connection: 'close' })
            .end(reply.body),
        () => response.destroy(), // the caller has gone
      );
  });
}

/**
 * Docker shows the text of an error alone when it comes with status 200. Podman, which names no media type, looks for an error
 * only behind another status (libpod/plugin/volume_api.go).
 */
function statusFor({ headers }: IncomingMessage, { status, body }: PluginReply): number {
  const isDocker = headers.accept?.startsWith('application/vnd.docker.plugins.') === true;
  return status === 200 && !isDocker && body.startsWith('{"Err":') ? 500 : status;
}

/** Undefined: nobody listens, or who did has ended before the answer. */
export async function sendCall(
  socketPath: string,
  { method, path, body }: PluginCall,
  signal?: AbortSignal,
): Promise<PluginReply | undefined> {
  try {
    const call = { method, path, headers: AS_DOCKER, body, signal };
    const answer = await fetchHttp({ socketPath }, call);
    return { status: answer.status, type: answer.type, body: answer.text };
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
