/** Calls this host's peer for the users of the dashboard. */
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import type { DashboardSession } from './access/sessions.ts';
import { callLocally, type LocalRequest, type LocalServer, sendLocally } from './local-call.ts';

type Caller = Pick<DashboardSession, 'name' | 'role' | 'serial'>;

/** Who the stream is read as that all sessions of a role share. */
export function anyCaller(role: Caller['role']): Caller {
  return { name: 'dashboard', role, serial: 'none' };
}

/** The admin API of the local peer. Every call names its caller, since the socket takes one without a name for root's. */
export class PeerSocket {
  readonly #server: LocalServer;

  constructor(dataDirectory: string) {
    this.#server = {
      socketPath: join(dataDirectory, 'admin.sock'),
      absent: 'the peer of this host does not answer',
    };
  }

  /** The answer as it comes. Throws UNREACHABLE. */
  send(caller: Caller, request: Omit<LocalRequest, 'headers'>): Promise<IncomingMessage> {
    return sendLocally(this.#server, { ...request, headers: headersOf(caller) });
  }

  /** The JSON at a path. Throws UNREACHABLE, or the peer's error. */
  get<T>(caller: Caller, path: string, signal?: AbortSignal): Promise<T> {
    const headers = headersOf(caller);
    return callLocally(this.#server, { path, headers, ...(signal && { signal }) });
  }

  /** Revokes the caller's own session on all hosts, whatever its role. Throws UNREACHABLE, or the peer's error. */
  async revoke(caller: Caller): Promise<void> {
    const headers = headersOf({ ...caller, role: 'admin' });
    const path = `/v1/certificates/${caller.serial}`;
    await callLocally(this.#server, { method: 'DELETE', path, headers });
  }

  /** Throws BAD_TOKEN when the session was revoked, and UNREACHABLE when that cannot be known. */
  async confirm(caller: Caller, signal?: AbortSignal): Promise<void> {
    await this.get(caller, '/v1/caller', signal);
  }
}

function headersOf({ name, role, serial }: Caller): Record<string, string> {
  return {
    'holdfast-caller': encodeURIComponent(name),
    'holdfast-role': role,
    'holdfast-serial': serial,
  };
}
