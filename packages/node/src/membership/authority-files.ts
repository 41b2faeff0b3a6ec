/**
 * Changes the authority in an identity directory. Each step replaces one file, in an order in which the files belong together
 * at every moment: keys, then ca.pem with both authorities, then cert.pem, then ca.pem with the new one alone.
 */
import { createPrivateKey, createPublicKey, sign, verify, X509Certificate } from 'node:crypto';
import { identityPath } from '@holdfast/data-directory/names';
import { writeDurably } from '@holdfast/durable';
import { HoldfastError } from '@holdfast/protocol';
import type { KeyPair } from '@holdfast/rpc/certificates';
import { issuerOf, pemBlocks, type TlsMaterial } from '@holdfast/wire';

/** The authority (PEM) that has signed this host's certificate. */
export function ownAuthority({ ca, cert }: Pick<TlsMaterial, 'ca' | 'cert'>): string {
  const issuer = issuerOf(ca, cert);
  if (issuer !== undefined) return issuer;
  throw new HoldfastError('CORRUPT', "no authority in ca.pem has signed this host's certificate");
}

/** An authority with its key, if that is among `keys` (PEM). */
export function withKey(cert: string, keys: string): KeyPair | undefined {
  const authority = new X509Certificate(cert);
  const key = pemBlocks(keys).find((one) => authority.checkPrivateKey(createPrivateKey(one)));
  return key === undefined ? undefined : { cert, key };
}

/** Whether each key in ca-key.pem is whole. Also that of a replaced authority counts: it opens the bucket's objects of its time. */
export function areKeysWhole(keys: string): boolean {
  const blocks = pemBlocks(keys);
  const text = Buffer.from('whole');
  // Secrets are derived from all of its bytes, also from those that no signature depends on.
  const isWhole = (key: string): boolean =>
    createPrivateKey(key).export({ type: 'pkcs8', format: 'pem' }) === key &&
    verify('sha256', text, createPublicKey(key), sign('sha256', text, key));
  try {
    return blocks.join('').trim() === keys.trim() && blocks.every(isWhole);
  } catch {
    return false;
  }
}

/** Stores the keys of all authorities so far, oldest first. */
export async function storeAuthorityKeys(dataDirectory: string, keys: string): Promise<void> {
  await writeDurably(identityPath(dataDirectory, 'caKey'), keys, 0o600);
}

/** Trusts an authority beside those of `ca`. */
export async function trustAlso(dataDirectory: string, ca: string, next: string): Promise<void> {
  if (!pemBlocks(ca).includes(next))
    await writeDurably(identityPath(dataDirectory, 'ca'), `${pemBlocks(ca).join('')}${next}`);
}

/** Trusts one authority alone. The host's certificate must be of that one. */
export async function trustOnly(dataDirectory: string, authority: string): Promise<void> {
  await writeDurably(identityPath(dataDirectory, 'ca'), authority);
}
