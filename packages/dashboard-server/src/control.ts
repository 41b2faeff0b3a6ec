/** How `holdfast ui` reaches the dashboard's server on its host: by a socket that only root may open. */

import { join } from 'node:path';
import { callJson } from '@holdfast/api/http-transport';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { HoldfastError } from '@holdfast/protocol';
import type { HttpCall } from '@holdfast/runtime/http';
import type { DashboardSession, DashboardSignIn } from './access/sessions.ts';

/** A link that signs in once. */
export interface DashboardLink {
  readonly url: string;
  /** SHA-256 of the server's certificate as browsers show it; absent with plain HTTP. */
  readonly fingerprint?: string;
}

/** Where the server of a data directory listens for commands. */
export function controlSocket(dataDirectory: string): string {
  return join(dataDirectory, DATA_NAMES.dashboardSocket);
}

const ABSENT =
  "no dashboard answers on this host; run this as root on a host with a peer, where Holdfast starts it unless --no-ui is set, and look for the part 'dashboard' in its log";

function callControl(dataDirectory: string, call: HttpCall): Promise<unknown> {
  const silent = (cause: unknown) => new HoldfastError('UNREACHABLE', ABSENT, { cause });
  return callJson({ at: { socketPath: controlSocket(dataDirectory) }, silent }, call);
}

/** Makes a link. `lifeMs` is that of its session, 12 hours by default. Throws UNREACHABLE, BAD_REQUEST. */
export async function requestLink(
  dataDirectory: string,
  body: Pick<DashboardSession, 'name' | 'role'> & { readonly lifeMs?: number },
): Promise<DashboardLink> {
  const call = { method: 'POST', path: '/links', body };
  return (await callControl(dataDirectory, call)) as DashboardLink;
}

/** The valid sessions that began on this host, oldest first, and then its unused links. Throws UNREACHABLE. */
export async function requestSessions(dataDirectory: string): Promise<readonly DashboardSignIn[]> {
  return (await callControl(dataDirectory, { path: '/sessions' })) as DashboardSignIn[];
}
