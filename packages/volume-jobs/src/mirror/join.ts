/** Makes this cluster a mirror's standby. */
import type { Admin } from '@holdfast/api/client';
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import { HoldfastError, type MirrorInvitation } from '@holdfast/protocol';
import { type ClientMembership, MirrorPartner } from './partner.ts';

/** What {@link joinMirror} works with. */
export interface MirrorJoinParts {
  /** Of this cluster. */
  readonly admin: Admin;
  readonly dataDirectory: string;
  readonly membership: ClientMembership;
}

/**
 * Shows the token to the primary, and stores the identity that it gets for that. It can be repeated after any failure.
 * Throws BAD_TOKEN, BAD_REQUEST, CONFLICT and the outages of both clusters; no message has the token.
 */
export async function joinMirror(
  { admin, dataDirectory, membership }: MirrorJoinParts,
  { token, addresses }: MirrorInvitation,
): Promise<{ readonly mirror: MirrorStatus }> {
  // Fails before the token is used if this host cannot change its own cluster.
  await admin('GET /v1/tokens');
  const invitation = { token: token.replaceAll(/\s/g, ''), addresses };
  await using primary = await MirrorPartner.open(dataDirectory, invitation, membership).catch(
    inMirrorWords,
  );
  const terms = await primary.terms();
  const access = await primary.access();
  return await admin('POST /v1/mirrors/{name}/join', { name: terms.name, terms, access });
}

/** A mirror joins as a client, whose refusals advise other commands. */
function inMirrorWords(cause: unknown): never {
  if (!(cause instanceof HoldfastError)) throw cause;
  const message = cause.message.includes('--name')
    ? "this token is in use already; see 'holdfast mirror ls'. For a new one, run 'holdfast mirror create --replace' on the primary"
    : cause.message
        .replace('this cluster does not know', 'the primary does not know')
        .replace("'holdfast token create'", "'holdfast mirror create --replace' on the primary");
  throw new HoldfastError(cause.code, message, { cause });
}
