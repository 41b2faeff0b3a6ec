/** Calls this host's peer for the users of the dashboard. */
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { type Admin, adminClient } from '@holdfast/api/client';
import { callJson, type JsonServer, SILENT_MS_MAX } from '@holdfast/api/http-transport';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { HoldfastError } from '@holdfast/protocol';
import { type HttpCall, sendHttp } from '@holdfast/runtime/http';
import type { DashboardSession } from './access/sessions.ts';

type Caller = Pick<DashboardSession, 'name' | 'role' | 'serial'>;

/** Who the stream is read as that all sessions of a role share. */
export function anyCaller(role: Caller['role']): Caller {
  return { name: 'dashboard', role, serial: 'none' };
}

/** The admin API of the local peer. Every call names its caller, since the socket takes one without a name for root's. */
export class PeerSocket {
  readonly #server: JsonServer;

  constructor(dataDirectory: string) {
    this.#server = {
      at: { socketPath: join(dataDirectory, DATA_NAMES.adminSocket) },
      silent: (cause) =>
        new HoldfastError('UNREACHABLE', 'the peer of this host does not answer', { cause }),
    };
  }

  /** The client that calls for a session. */
  adminFor(caller: Caller): Admin {
    const headers = headersOf(caller);
    return adminClient((call, options) => callJson(this.#server, { ...call, headers }, options));
  }

  /** Passes a browser's request on, and returns the answer as it comes. Throws UNREACHABLE. */
  forward(
    caller: Caller,
    call: Omit<HttpCall, 'headers' | 'body'>,
    json: unknown,
  ): Promise<IncomingMessage> {
    const { at, silent } = this.#server;
    const body = JSON.stringify(json);
    const headers = { ...headersOf(caller), 'content-type': 'application/json' };
    return sendHttp(at, { ...call, body, headers, silentMsMax: SILENT_MS_MAX }).catch((cause) => {
      throw silent(cause, false);
    });
  }

  /** Revokes the caller's own session on all hosts, whatever its role. Throws UNREACHABLE, or the peer's error. */
  async revoke(caller: Caller): Promise<void> {
    const admin = this.adminFor({ ...caller, role: 'admin' });
    await admin('DELETE /v1/certificates/{serial}', { serial: caller.serial });
  }

  /** Throws BAD_TOKEN when the session was revoked, and UNREACHABLE when that cannot be known. */
  async confirm(caller: Caller, signal?: AbortSignal): Promise<void> {
    await this.adminFor(caller)('GET /v1/caller', {}, { signal });
  }
}

function headersOf({ name, role, serial }: Caller): Record<string, string> {
  return {
    'holdfast-caller': encodeURIComponent(name),
    'holdfast-role': role,
    'holdfast-serial': serial,
  };
}
