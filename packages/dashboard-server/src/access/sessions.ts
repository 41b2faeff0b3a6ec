/** Sessions of the dashboard. Each is a signed text that every peer can check by itself, so none needs a quorum. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';

/** Who has signed in, and until when. */
export const SESSION = z
  .object({
    name: z.string(),
    role: z.enum(['admin', 'viewer']),
    serial: z.string().describe('revokes it like a certificate: DELETE /v1/certificates/{serial}'),
    createdAt: z.iso.datetime(),
    expiresAt: z.iso.datetime(),
  })
  .meta({ id: 'Session' });

/** See {@link SESSION}. */
export type DashboardSession = z.infer<typeof SESSION>;

/** A session, or a link that nobody has used yet. Then the times are those of the link, and the serial is that of its future session. */
export const SIGN_IN = SESSION.extend({ isUnused: z.literal(true).exactOptional() }).meta({
  id: 'SignIn',
});

/** See {@link SIGN_IN}. */
export type DashboardSignIn = z.infer<typeof SIGN_IN>;

/** The key that a browser sends: the session as JSON, a dot, and its HMAC-SHA-256 (RFC 2104), both in base64url. */
export function signSession(secret: Buffer, session: DashboardSession): string {
  const content = Buffer.from(JSON.stringify(session)).toString('base64url');
  return `${content}.${signatureOf(secret, content)}`;
}

/** The session of a key. It says nothing of a revocation. Throws BAD_TOKEN when it is forged or has ended. */
export function verifySession(secret: Buffer, key: string, nowMs: number): DashboardSession {
  const [content = ''] = key.split('.', 1);
  const given = Buffer.from(key);
  const expected = Buffer.from(`${content}.${signatureOf(secret, content)}`);
  if (given.length !== expected.length || !timingSafeEqual(given, expected))
    throw new HoldfastError('BAD_TOKEN', "sign in first: 'holdfast ui' prints a link");
  const session = SESSION.parse(JSON.parse(Buffer.from(content, 'base64url').toString()));
  if (nowMs < Date.parse(session.expiresAt)) return session;
  throw new HoldfastError('BAD_TOKEN', "the session has ended; 'holdfast ui' prints a new link");
}

/**
 * Shows a browser that the server at `origin` knows the key of its session, and so is a peer, without giving the key away.
 * `content` is the key up to its dot. The origin is part of the proof, so that a stranger cannot pass on that of a real peer.
 */
export function proveKey(
  secret: Buffer,
  { content, nonce, origin }: Readonly<Record<'content' | 'nonce' | 'origin', string>>,
): string {
  const key = `${content}.${signatureOf(secret, content)}`;
  return createHmac('sha256', key).update(`${nonce} ${origin}`).digest('hex');
}

function signatureOf(secret: Buffer, content: string): string {
  return createHmac('sha256', secret).update(content).digest('base64url');
}
