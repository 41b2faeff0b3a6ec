/** How `holdfast ui` reaches the dashboard's server on its host: by a socket that only root may open. */
import { join } from 'node:path';
import type { DashboardSession } from './access/sessions.ts';
import { callLocally, type LocalServer } from './local-call.ts';

/** A link that signs in once. */
export interface DashboardLink {
  readonly url: string;
  /** SHA-256 of the server's certificate as browsers show it; absent with plain HTTP. */
  readonly fingerprint?: string;
}

/** Where the server of a data directory listens for commands. */
export function controlSocket(dataDirectory: string): LocalServer {
  return {
    socketPath: join(dataDirectory, 'ui.sock'),
    absent:
      "no dashboard answers on this host; run this as root on a host with a peer, where 'holdfast run' starts it, and look for the part 'dashboard' in that log",
  };
}

/** Makes a link. `lifeMs` is that of its session, 12 hours by default. Throws UNREACHABLE, BAD_REQUEST. */
export function requestLink(
  dataDirectory: string,
  body: Pick<DashboardSession, 'name' | 'role'> & { readonly lifeMs?: number },
): Promise<DashboardLink> {
  return callLocally(controlSocket(dataDirectory), { method: 'POST', path: '/links', body });
}

/** The valid sessions that began on this host, oldest first. Throws UNREACHABLE. */
export function requestSessions(dataDirectory: string): Promise<readonly DashboardSession[]> {
  return callLocally(controlSocket(dataDirectory), { path: '/sessions' });
}
