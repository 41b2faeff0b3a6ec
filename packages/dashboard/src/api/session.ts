/** The key of the session. It is no cookie, since browsers send those to every port of a host, and so to its containers. */
import type { components } from '../generated/api.ts';
import { useWatched, Watched } from './watched.ts';

const STORED = 'holdfast-session';

interface SignInState {
  readonly signedIn?: components['schemas']['SignIn'] & { readonly key: string };
  /** Why nobody is signed in, if something went wrong. */
  readonly problem?: string;
}

/** Who is signed in. The server checks the key; the page only reads it. */
export const session = new Watched<SignInState>(stateOf(localStorage.getItem(STORED)));

function stateOf(key: string | null): SignInState {
  if (key === null) return {};
  try {
    const base64 = (key.split('.')[0] ?? '').replaceAll('-', '+').replaceAll('_', '/');
    const bytes = Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
    return { signedIn: { ...JSON.parse(new TextDecoder().decode(bytes)), key } };
  } catch {
    return { problem: 'This link is incomplete.' };
  }
}

/** Keeps a key for this browser. */
export function keepKey(key: string): void {
  localStorage.setItem(STORED, key);
  session.set(stateOf(key));
}

/** Forgets the key. */
export function dropKey(problem?: string): void {
  localStorage.removeItem(STORED);
  session.set({ problem });
}

/** Whether the user may change things, and see files. */
export function useIsAdmin(): boolean {
  return useWatched(session, ({ signedIn }) => signedIn?.role === 'admin');
}
