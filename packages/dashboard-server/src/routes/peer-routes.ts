/** Routes that show the admin API to a session: call by call, and as a stream of changes. */
import type { Api } from '@holdfast/node/http/api';
import { codeOf } from '@holdfast/protocol';
import { type DashboardParts, untilClosed } from './parts.ts';

/** Milliseconds between two checks that the session of a stream is still valid. */
const RECHECK_MS = 5_000;
/** Bytes that may wait for a browser. One that is slower is cut off, and begins anew. */
const UNSENT_BYTES_MAX = 16 * 2 ** 20;

/** Passes /v1 on. Of the browser's headers, none reaches the peer. */
export function addAdminApi(api: Api, { peer, live }: DashboardParts): void {
  const options = { schema: { hide: true }, config: { access: 'peer' } } as const;
  api.route({
    ...options,
    method: ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'],
    url: '/v1/*',
    handler: async ({ session, method, url: path, body }, reply) => {
      const answer = await peer.forward(
        session,
        { method, path, signal: untilClosed(reply) },
        body,
      );
      const status = answer.statusCode ?? 500;
      if (method !== 'GET' && status === 200) live.admin.refresh();
      return reply.code(status).type('application/json').send(answer);
    },
  });
}

/** Adds the stream of server-sent events (WHATWG HTML, 9.2). The data of each is a LiveMessage. */
export function addLive(api: Api, { live, peer, signIns, workers }: DashboardParts): void {
  const schema = {
    summary: 'The status, the volumes and the load: all at first, then the changed rows',
  };
  api.get('/ui/live', { schema, config: { access: 'viewer' } }, (request, reply) => {
    const closed = untilClosed(reply);
    const { raw } = reply.hijack();
    if (closed.aborted) return;
    // The second header keeps nginx from holding events back.
    raw.writeHead(200, { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' });
    raw.flushHeaders();
    const unwatch = live[request.session.role].watch((message) => {
      if (raw.writableLength > UNSENT_BYTES_MAX) raw.destroy();
      else raw.write(`data: ${JSON.stringify(message)}\n\n`);
    });
    const rechecks = workers.add('session-checks', RECHECK_MS, async (signal) => {
      try {
        await peer.confirm(signIns.verify(request.headers.authorization), signal);
      } catch (error) {
        if (codeOf(error) === 'BAD_TOKEN') raw.destroy();
      }
      return RECHECK_MS;
    });
    rechecks.start();
    closed.addEventListener('abort', () => {
      unwatch();
      void rechecks.stop(); // Its round only ends this stream.
    });
  });
}
