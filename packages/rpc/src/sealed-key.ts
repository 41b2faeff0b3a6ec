/**
 * Encrypts the authority's key for one peer, so that it can pass through the Raft log and the map: ECIES with a P-256 key
 * that is used once, HKDF-SHA-256 (RFC 5869) and AES-256-GCM.
 */
import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import { HoldfastError } from '@holdfast/protocol';
import { keyText } from '@holdfast/wire';

const CIPHER = 'aes-256-gcm';
/** Each key of the cipher is used once. */
const NONCE = Buffer.alloc(12);
const TAG = { authTagLength: 16 } as const;

/** `key`: PKCS #8 in PEM. `recipient`: a public key, see keyText. The answer has three parts in base64, with dots between. */
export function sealKey(key: string, recipient: string): string {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const sender = keyText(publicKey);
  const cipher = createCipheriv(CIPHER, agreed(privateKey, recipient, sender), NONCE, TAG);
  const der = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' });
  const sealed = Buffer.concat([cipher.update(der), cipher.final()]);
  return [sender, sealed.toString('base64'), cipher.getAuthTag().toString('base64')].join('.');
}

/** Undoes {@link sealKey} with the recipient's private key (PEM). Throws FORBIDDEN for any other. */
export function unsealKey(sealedKey: string, ownKey: string): string {
  const [sender = '', sealed = '', tag = ''] = sealedKey.split('.');
  try {
    const secret = agreed(createPrivateKey(ownKey), sender, sender);
    const decipher = createDecipheriv(CIPHER, secret, NONCE, TAG);
    decipher.setAuthTag(Buffer.from(tag, 'base64'));
    const der = Buffer.concat([decipher.update(sealed, 'base64'), decipher.final()]);
    const key = createPrivateKey({ key: der, type: 'pkcs8', format: 'der' });
    return key.export({ type: 'pkcs8', format: 'pem' });
  } catch (cause) {
    const message = "the authority's new key was not encrypted for the key of this host";
    throw new HoldfastError('FORBIDDEN', message, { cause });
  }
}

function agreed(privateKey: KeyObject, other: string, sender: string): Buffer {
  const key = Buffer.from(other, 'base64');
  const publicKey = createPublicKey({ key, type: 'spki', format: 'der' });
  const shared = diffieHellman({ privateKey, publicKey });
  return Buffer.from(hkdfSync('sha256', shared, sender, 'holdfast sealed key v1', 32));
}
