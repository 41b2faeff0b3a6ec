/** The route that reaches a mirror's other cluster, which the peer never does. */
import { INVITATION, MIRROR } from '@holdfast/api/shapes/mirror';
import { type Api, answers } from '@holdfast/node/http/api';
import { MEMBERSHIP } from '@holdfast/node/mirror-membership';
import { HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';
import type { DashboardParts } from './parts.ts';

/** Adds it. The token is in the body, so that no proxy logs it. */
export function addMirrors(api: Api, { peer, live, dataDirectory }: DashboardParts): void {
  const schema = {
    summary: "Become a mirror's standby, like 'holdfast mirror join'",
    body: z.strictObject(INVITATION.shape),
    response: answers(z.object({ mirror: MIRROR })),
  };
  api.post('/ui/mirrors', { schema }, async ({ body, session }) => {
    const { joinMirror } = await import('@holdfast/volume-jobs/mirror/join');
    const parts = { admin: peer.adminFor(session), dataDirectory, membership: MEMBERSHIP };
    const joined = await joinMirror(parts, body).catch(forPage);
    live.admin.refresh();
    return joined;
  });
}

/** A page has no --peer, and would take BAD_TOKEN for the end of its own session. */
function forPage(cause: unknown): never {
  if (!(cause instanceof HoldfastError)) throw cause;
  const message = cause.message
    .replaceAll(/ with --peer( HOST:PORT)?/g, '')
    .replaceAll('--peer', 'the address');
  const code = cause.code === 'BAD_TOKEN' ? 'BAD_REQUEST' : cause.code;
  throw new HoldfastError(code, message, { cause });
}
