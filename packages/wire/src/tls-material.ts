/** Checks certificate and key files before they are used. */

import { createPrivateKey, type KeyObject, sign, verify, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { IDENTITY_NAMES } from '@holdfast/data-directory/names';
import { HoldfastError } from '@holdfast/protocol';
import type { TlsMaterial } from './identity.ts';

/**
 * Checks what was read from ca.pem, cert.pem and key.pem of a directory: each is whole, the key is the
 * certificate's, and the authority signed it. TLS itself would begin with some of these wrong, and then
 * refuse every connection. Throws CORRUPT, naming the file.
 */
export function checkTlsMaterial({ ca, cert, key }: TlsMaterial, directory: string): void {
  const authority = whole(join(directory, IDENTITY_NAMES.ca), () => readAuthority(ca));
  const own = whole(join(directory, IDENTITY_NAMES.cert), () => new X509Certificate(cert));
  if (!own.verify(authority))
    throw damaged(`${join(directory, IDENTITY_NAMES.cert)} was not signed by ca.pem beside it`);
  checkKey(key, { path: join(directory, IDENTITY_NAMES.key), cert, certName: IDENTITY_NAMES.cert });
}

/** An authority has signed itself, so that any change of its certificate shows. */
function readAuthority(ca: string): KeyObject {
  const certificate = new X509Certificate(ca);
  if (certificate.verify(certificate.publicKey)) return certificate.publicKey;
  throw new Error('the signature is wrong');
}

/** Throws CORRUPT when a key, read from `path`, is not that of the certificate beside it. */
export function checkKey(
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
