/**
 * Join tokens: HFTKN-1-<SHA-256 of the cluster's CA certificate>-<id>-<secret>, all hexadecimal. The
 * digest lets a new host know the cluster before it trusts it; the cluster keeps the secret's digest only.
 */

import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { HoldfastError, type TokenRecord, type TokenRole } from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';

const TOKEN = /^HFTKN-1-([0-9a-f]{64})-([0-9a-f]{12})-([0-9a-f]{32})$/;

/** Milliseconds for which a token that can admit a peer is valid, unless its maker says otherwise. */
const PEER_TOKEN_MS = 24 * 3_600_000;

/**
 * When a token that is made at `nowMs` expires by default: ISO 8601, '' for never. A peer gets the key of the cluster's
 * authority, and an admin can make a token for a peer, so only the tokens of clients last.
 */
export function defaultExpiry(role: TokenRole, nowMs: number): string {
  return role === 'client' ? '' : new Date(nowMs + PEER_TOKEN_MS).toISOString();
}

/** A token taken apart. */
export interface Token {
  readonly caDigest: string;
  readonly id: string;
  readonly secret: string;
}

/** A new token's text, and what the registry keeps of it. */
export interface NewToken {
  readonly text: string;
  readonly record: Omit<TokenRecord, 'revoked' | 'createdAt'>;
}

/** What else a token says: whose place its one host takes, which volumes its clients may use, and what it is for. */
type TokenTerms = Pick<TokenRecord, 'replaces' | 'volumes' | 'label'>;

/** Makes a token that the cluster knows; its text is shown once. `expiresAt` ISO 8601, '' never. */
export type CreateToken = (
  role: TokenRole,
  expiresAt: string,
  terms?: TokenTerms,
) => Promise<{ token: string; record: TokenRecord }>;

/** Makes a token. `expiresAt` is ISO 8601, '' for never. */
export function createToken(
  caDigest: string,
  role: TokenRole,
  expiresAt: string,
  terms: TokenTerms = {},
): NewToken {
  const id = randomBytes(6).toString('hex');
  const secret = randomBytes(16).toString('hex');
  return {
    text: `HFTKN-1-${caDigest}-${id}-${secret}`,
    record: { id, role, secretDigest: digestOf(secret), expiresAt, ...terms },
  };
}

/** Takes a token apart; white space around it is forgiven. Throws BAD_TOKEN saying what is wrong. */
export function parseToken(text: string): Token {
  const trimmed = text.trim();
  const parts = TOKEN.exec(trimmed);
  if (parts !== null) {
    const [, caDigest = '', id = '', secret = ''] = parts;
    return { caDigest, id, secret };
  }
  if (/^HFTKN-(?!1-)/.test(trimmed)) {
    throw new HoldfastError(
      'BAD_TOKEN',
      'the token is of a newer version of Holdfast; upgrade this host',
    );
  }
  throw new HoldfastError(
    'BAD_TOKEN',
    "the token is malformed: it reads HFTKN-1-<64 characters>-<12 characters>-<32 characters>, whole and without line breaks; print one with 'holdfast token create'",
  );
}

/**
 * The role that a presented token admits to, checked against what the registry has under its id.
 * Throws BAD_TOKEN; an unknown id and a wrong secret read alike, so that ids cannot be searched for.
 */
export function checkToken(
  presented: Token,
  record: TokenRecord | undefined,
  caDigest: string,
  now: number,
): TokenRole {
  if (presented.caDigest !== caDigest) {
    throw new HoldfastError('BAD_TOKEN', 'the token is of another cluster');
  }
  // Compared even when there is no record: the time taken tells nothing.
  const expected = Buffer.from(record?.secretDigest ?? digestOf(''), 'hex');
  const matches = timingSafeEqual(expected, Buffer.from(digestOf(presented.secret), 'hex'));
  if (record === undefined || !matches) {
    throw new HoldfastError(
      'BAD_TOKEN',
      "this cluster does not know the token; print one with 'holdfast token create'",
    );
  }
  if (record.revoked) {
    throw new HoldfastError(
      'BAD_TOKEN',
      "the token was revoked; print a new one with 'holdfast token create'",
    );
  }
  if (record.expiresAt !== '' && Date.parse(record.expiresAt) <= now) {
    throw new HoldfastError(
      'BAD_TOKEN',
      `the token expired at ${record.expiresAt}; print a new one with 'holdfast token create' on a member of the cluster`,
    );
  }
  return record.role;
}

function digestOf(secret: string): string {
  return createHash('sha256').update(secret, 'latin1').digest('hex');
}

/** Makes tokens that the registry knows. `digest` gives that of the present authority's certificate. */
export function tokenMaker(digest: () => string, registry: Pick<Registry, 'execute'>): CreateToken {
  return async (role, expiresAt, terms) => {
    const { text, record } = createToken(digest(), role, expiresAt, terms);
    const { token } = await registry.execute({ op: 'create-token', token: record });
    return { token: text, record: token ?? { ...record, revoked: false, createdAt: '' } };
  };
}
