/** Checks certificate and key files before they are used. */

import { createPrivateKey, sign, verify, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { IDENTITY_NAMES } from '@holdfast/data-directory/names';
import { HoldfastError } from '@holdfast/protocol';
import type { TlsMaterial } from './identity.ts';
import { issuerOf, pemBlocks } from './trust.ts';

/**
 * Checks what was read from ca.pem, cert.pem and key.pem of a directory: each is whole, the key is the
 * certificate's, and the authority signed it. TLS itself would begin with some of these wrong, and then
 * refuse every connection. Throws CORRUPT, naming the file.
 */
export function checkTlsMaterial({ ca, cert, key }: TlsMaterial, directory: string): void {
  whole(join(directory, IDENTITY_NAMES.ca), () => checkAuthorities(ca));
  const own = whole(join(directory, IDENTITY_NAMES.cert), () => new X509Certificate(cert));
  if (issuerOf(ca, own) === undefined)
    throw damaged(`${join(directory, IDENTITY_NAMES.cert)} was not signed by ca.pem beside it`);
  checkKey(key, { path: join(directory, IDENTITY_NAMES.key), cert, certName: IDENTITY_NAMES.cert });
}

/** An authority has signed itself, so that any change of its certificate shows. */
function checkAuthorities(ca: string): void {
  const all = pemBlocks(ca);
  if (all.length === 0 || all.some((pem) => issuerOf(pem, pem) === undefined))
    throw new Error('a signature is wrong or missing');
}

/** Throws CORRUPT when a key, read from `path`, is not that of the certificate beside it. */
function checkKey(
  key: string,
  {
    path,
    cert,
    certName,
  }: { readonly path: string; readonly cert: string; readonly certName: string },
): void {
  // A key file also has the public key: only a signature tells whether the secret part is whole.
  const text = Buffer.from(path);
  const signature = whole(path, () => sign('sha256', text, createPrivateKey(key)));
  if (!verify('sha256', text, new X509Certificate(cert).publicKey, signature))
    throw damaged(`${path} is not the key of ${certName} beside it`);
}

function whole<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw damaged(`${path} is damaged`, cause);
  }
}

function damaged(what: string, cause?: unknown): HoldfastError {
  const text = `${what}; restore it, or empty the data directory and join the cluster again`;
  return new HoldfastError('CORRUPT', text, { cause });
}
