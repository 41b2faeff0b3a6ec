import { api, ask } from './client.ts';
import { dropKey, keepKey, session } from './session.ts';

/** Signs in with what the address has behind '#': the code of `holdfast ui`, or the key from another host's page. */
export async function signInFromLink(): Promise<void> {
  const [, kind, value = ''] = /^#(code|key)=(.*)$/.exec(location.hash) ?? [];
  if (kind === undefined) return;
  history.replaceState(null, '', '#/');
  dispatchEvent(new HashChangeEvent('hashchange'));
  try {
    const body = { code: value };
    keepKey(kind === 'key' ? value : (await ask(api.POST('/ui/sessions', { body }))).key);
  } catch (error) {
    // Who opens a used link again, and still has its session, stays signed in.
    if (session.value.signedIn === undefined) dropKey((error as Error).message);
  }
}

/** Ends an admin's session on all hosts. A viewer may not change that much, so only this browser forgets the key. */
export async function signOut(): Promise<void> {
  const { role, serial = '' } = session.value.signedIn ?? {};
  const options = { params: { path: { serial } }, signal: AbortSignal.timeout(3_000) };
  try {
    if (role === 'admin') await ask(api.DELETE('/v1/certificates/{serial}', options));
    dropKey();
  } catch {
    dropKey(
      `this browser has forgotten the session, but the cluster could not revoke it; run 'holdfast ui revoke ${serial}' later`,
    );
  }
}
