/**
 * Wraps a directory key with the operator's key. The result is a version byte, a salt of 16 bytes, a nonce of 12, the
 * directory key under AES-256-GCM, and the tag of 16. The operator's key may be a passphrase, so scrypt (RFC 7914) stretches it.
 */
import { createCipheriv, createDecipheriv, randomBytes, scrypt } from 'node:crypto';
import { HoldfastError } from '@holdfast/protocol';

const VERSION = 1;
const NONCE_AT = 17;
const KEY_AT = 29;
const TAG_BYTES = 16;
/** 32 MiB, and about a tenth of a second. */
const COST = { N: 2 ** 15, r: 8, p: 1, maxmem: 2 ** 26 };

function stretched(secret: Uint8Array, head: Buffer): Promise<Buffer> {
  return new Promise((resolve, reject) =>
    scrypt(secret, head.subarray(0, NONCE_AT), 32, COST, (error, key) =>
      error === null ? resolve(key) : reject(error),
    ),
  );
}

/** Another result each time. */
export async function wrapKey(directoryKey: Uint8Array, secret: Uint8Array): Promise<Buffer> {
  const head = Buffer.concat([Buffer.of(VERSION), randomBytes(KEY_AT - 1)]);
  const cipher = createCipheriv(
    'aes-256-gcm',
    await stretched(secret, head),
    head.subarray(NONCE_AT),
  );
  return Buffer.concat([head, cipher.update(directoryKey), cipher.final(), cipher.getAuthTag()]);
}

/** The directory key; undefined for another secret, or damaged bytes. Throws NEWER_FORMAT. */
export async function unwrapKey(wrapped: Buffer, secret: Uint8Array): Promise<Buffer | undefined> {
  if (wrapped.length <= KEY_AT + TAG_BYTES) return undefined;
  if (wrapped.readUInt8() > VERSION)
    throw new HoldfastError('NEWER_FORMAT', 'the key was wrapped by a newer version of Holdfast');
  const nonce = wrapped.subarray(NONCE_AT, KEY_AT);
  const cipher = createDecipheriv('aes-256-gcm', await stretched(secret, wrapped), nonce);
  cipher.setAuthTag(wrapped.subarray(-TAG_BYTES));
  try {
    return Buffer.concat([cipher.update(wrapped.subarray(KEY_AT, -TAG_BYTES)), cipher.final()]);
  } catch {
    return undefined;
  }
}
