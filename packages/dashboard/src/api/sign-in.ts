import { navigate } from './address.ts';
import { api, ask } from './client.ts';
import { notice } from './notice.ts';
import { receiveKey } from './other-host.ts';
import { dropKey, keepKey, session } from './session.ts';

/** Signs in with what the address has behind '#': the code of `holdfast ui`, or the challenge of another host's page with its path. */
export async function signInFromLink(): Promise<void> {
  const [, kind, value = '', path = '/'] =
    /^#(code|challenge)=(.*?)(?:\.(\/.*))?$/.exec(location.hash) ?? [];
  if (kind === undefined) return;
  navigate(path, { replace: true });
  try {
    keepKey(await (kind === 'code' ? redeem(value) : receiveKey(value)));
  } catch (error) {
    // Who still has a session stays signed in.
    const { message } = error as Error;
    if (session.value.signedIn === undefined) dropKey(message);
    else if (kind === 'code') notice.set({ text: message, isFailure: true });
  }
}

async function redeem(code: string): Promise<string> {
  const body = { code, key: session.value.signedIn?.key };
  return (await ask(api.POST('/ui/sessions', { body }))).key;
}

/** Ends the session on all hosts. */
export async function signOut(): Promise<void> {
  const { serial = '' } = session.value.signedIn ?? {};
  try {
    await ask(api.DELETE('/ui/session', { signal: AbortSignal.timeout(3_000) }));
    dropKey();
  } catch {
    dropKey(
      `this browser has forgotten the session, but the cluster could not revoke it; run 'holdfast ui revoke ${serial}' later`,
    );
  }
}
