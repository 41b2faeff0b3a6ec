/** What the routes work with. */

import type { Log, Workers } from '@holdfast/runtime';
import type { HostMounts } from '@holdfast/volume-jobs/block/image-files';
import type { FastifyReply } from 'fastify';
import type { DashboardSession } from '../access/sessions.ts';
import type { SignIns } from '../access/sign-ins.ts';
import type { ClusterWork } from '../cluster-work.ts';
import type { LiveState } from '../live/live-state.ts';
import type { PeerSocket } from '../local-peer.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** Of every route that needs a key. */
    session: DashboardSession;
  }
  interface FastifyContextConfig {
    /** Who may call the route; only admins when absent. `peer`: every session, and the peer decides. */
    readonly access?: 'public' | 'viewer' | 'peer';
  }
}

/** The parts of the dashboard's server. */
export interface DashboardParts {
  readonly dataDirectory: string;
  readonly signIns: SignIns;
  readonly peer: PeerSocket;
  /** Where browsers find this server, in the form of RFC 6454, 6.2. */
  readonly origin: string;
  /** Viewers see less than admins. */
  readonly live: Readonly<Record<DashboardSession['role'], LiveState>>;
  readonly work: ClusterWork;
  /** Starts the process that fills a volume from its backup. */
  readonly fill: (volume: string) => void;
  /** This host's mount, through which files are restored into block volumes. */
  readonly mounts?: HostMounts | undefined;
  readonly log: Log;
  readonly workers: Workers;
}

/** The report of a copy or a backup that a request waits for. Only its warnings are kept, in the log. */
export function loggedWork(log: Log, signal: AbortSignal) {
  const ignore = (): void => {};
  const onWarning = (path: string, message: string): void =>
    log.warn({ event: 'file.warning', path, message });
  return { signal, onExpected: ignore, onProgress: ignore, onWarning };
}

/** Aborts when the browser has gone, or the answer is sent. */
export function untilClosed(reply: FastifyReply): AbortSignal {
  const closed = new AbortController();
  if (reply.raw.destroyed) closed.abort();
  reply.raw.once('close', () => closed.abort());
  return closed.signal;
}
