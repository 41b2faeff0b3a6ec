/** Routes for signing in, and for the sessions that came of it. */
import { NOTHING } from '@holdfast/api/shapes/fields';
import { type Api, answers } from '@holdfast/node/http/api';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';
import { type DashboardSignIn, SIGN_IN } from '../access/sessions.ts';
import { LINK_REQUEST } from '../access/sign-ins.ts';
import type { DashboardParts } from './parts.ts';

/** Adds them. */
export function addSessions(api: Api, parts: DashboardParts): void {
  const signIn = {
    summary: 'Exchange the code of a link for the key of a session',
    body: z.strictObject({
      code: z.string(),
      key: z.string().optional().describe('of the session that this browser has'),
    }),
    response: answers(z.object({ key: z.string().describe('send it as a bearer token') })),
  };
  api.post('/ui/sessions', { schema: signIn, config: { access: 'public' } }, async ({ body }) => {
    await refuseDemotion(parts, body);
    return { key: parts.signIns.signIn(body.code) };
  });
  const signOut = {
    summary: "End the caller's own session on all hosts",
    querystring: z.strictObject({}),
    response: answers(NOTHING),
  };
  api.delete('/ui/session', { schema: signOut, config: { access: 'viewer' } }, async (request) => {
    await parts.peer.revoke(request.session);
    return {};
  });
  const prove = {
    summary: "Prove to another host's page that this is a peer, before it hands its key over",
    body: z.strictObject({
      content: z.string().max(1_000).describe('the key up to its dot'),
      nonce: z.string().regex(/^[\w-]{16,64}$/),
    }),
    response: answers(z.object({ proof: z.string() })),
  };
  api.post('/ui/proofs', { schema: prove, config: { access: 'public' } }, ({ body }) => ({
    proof: parts.signIns.prove({ ...body, origin: parts.origin }),
  }));
  const invite = {
    summary: "The code of a link for a viewer, like 'holdfast ui --role viewer'",
    // An admin who could make admins' links would stay signed in after being revoked.
    body: LINK_REQUEST.omit({ role: true }),
    response: answers(z.object({ code: z.string() })),
  };
  api.post('/ui/links', { schema: invite }, ({ body, session }) => {
    const code = parts.signIns.makeLink({ ...body, role: 'viewer' });
    parts.log.info({ event: 'viewer.invited', by: session.name, viewer: body.name });
    return { code };
  });
  const list = {
    summary: 'The valid sessions that began on this host, and its unused links',
    querystring: z.strictObject({}),
    response: answers(z.object({ sessions: z.array(SIGN_IN) })),
  };
  api.get('/ui/sessions', { schema: list }, async () => ({ sessions: await validSessions(parts) }));
}

/** Throws CONFLICT when an admin opens a viewer's link, most likely to check it. That would end the session and the link. */
async function refuseDemotion(
  { signIns, peer }: DashboardParts,
  { code, key }: { readonly code: string; readonly key?: string | undefined },
): Promise<void> {
  const guest = signIns.guestOf(code);
  if (key === undefined || guest?.role !== 'viewer') return;
  try {
    const session = signIns.verify(`Bearer ${key}`);
    if (session.role !== 'admin') return;
    await peer.confirm(session);
  } catch (error) {
    // A peer that does not answer has not revoked the session.
    if (codeOf(error) === 'BAD_TOKEN') return;
  }
  throw new HoldfastError(
    'CONFLICT',
    `this link is for the viewer ${guest.name}, and is still unused; you stay signed in. To use it yourself, open it in a private window, or sign out first`,
  );
}

/** The sessions and unused links of this host that are neither expired nor revoked. Throws UNREACHABLE. */
export async function validSessions({ signIns, peer }: DashboardParts): Promise<DashboardSignIn[]> {
  const valid = [];
  for (const session of signIns.list()) {
    try {
      await peer.confirm(session);
      valid.push(session);
    } catch (error) {
      if (codeOf(error) !== 'BAD_TOKEN') throw error;
    }
  }
  return valid;
}
