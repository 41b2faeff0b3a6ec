/**
 * Takes a session along to another host's page, which has its own storage in the browser. Any program may listen on that
 * host's port, and the browser cannot tell by the certificate. So the key goes only to a page that proves to come from a peer.
 */
import { presentPlace } from './address.ts';
import { api, ask } from './client.ts';
import { session } from './session.ts';

/** Milliseconds for which the new page waits for the key. */
const KEY_WAIT_MS = 10_000;

/** Opens the present page at an origin in a new tab, and gives it the key once it has answered a challenge. */
export function openOnHost(origin: string): void {
  const key = session.value.signedIn?.key;
  // Browsers offer no cryptography to a page that came by plain HTTP from another machine. Its user signs in again.
  if (key === undefined || !isSecureContext) {
    open(`${origin}/#${presentPlace()}`, '_blank', 'noopener');
    return;
  }
  const nonce = crypto.randomUUID();
  const tab = open(`${origin}/#challenge=${key.split('.')[0]}.${nonce}.${presentPlace()}`);
  const expected = hmac(key, `${nonce} ${origin}`);
  const check = async ({ source, data }: MessageEvent<unknown>): Promise<void> => {
    if (source !== tab) return;
    removeEventListener('message', listener);
    // With the origin named, the browser drops the message if the tab has gone elsewhere.
    tab?.postMessage(data === (await expected) ? key : null, origin);
  };
  const listener = (event: MessageEvent<unknown>): void => void check(event); // It cannot fail.
  addEventListener('message', listener);
}

/** The other side of {@link openOnHost}. Throws an error for people when no key comes. */
export async function receiveKey(challenge: string): Promise<string> {
  const [content = '', nonce = ''] = challenge.split('.');
  const { proof } = await ask(api.POST('/ui/proofs', { body: { content, nonce } }));
  const opener = window.opener as Window | null;
  const signal = AbortSignal.timeout(KEY_WAIT_MS);
  const key = await new Promise<unknown>((resolve) => {
    if (opener === null) return resolve(null);
    addEventListener('message', ({ source, data }) => source === opener && resolve(data), {
      signal,
    });
    signal.addEventListener('abort', resolve);
    opener.postMessage(proof, '*');
  });
  if (typeof key === 'string') return key;
  throw new Error("the session could not be transferred to this host; 'holdfast ui' prints a link");
}

/** HMAC-SHA-256 (RFC 2104) in hexadecimal, as the server's proveKey makes it. */
async function hmac(secret: string, text: string): Promise<string> {
  const bytesOf = (value: string) => new TextEncoder().encode(value);
  const algorithm = { name: 'HMAC', hash: 'SHA-256' };
  const key = await crypto.subtle.importKey('raw', bytesOf(secret), algorithm, false, ['sign']);
  const bytes = new Uint8Array(await crypto.subtle.sign('HMAC', key, bytesOf(text)));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
