/** The unix socket by which a mount reaches the peer of its own host, without TLS. */
import { hash } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { resolve } from 'node:path';
import type { PeerNumber } from '@holdfast/protocol';
import type { PeerIdentity } from './identity.ts';

/** Bytes of a socket's path at most: `sun_path` of unix(7), without the zero at its end. */
const PATH_BYTES_MAX = 107;

/** Where a peer listens on its own host, and who is at both ends: whoever may open the socket may read the peer's key, too. */
export interface LocalSocket {
  readonly path: string;
  readonly peer: PeerIdentity;
}

/**
 * The socket of the peer that has a data directory; undefined when its path would be too long. Its name depends on the peer
 * and its cluster, so that a mount never takes the next peer in the same directory for this one.
 */
export function localSocketOf(
  dataDirectory: string,
  { clusterId, number }: { readonly clusterId: string; readonly number: PeerNumber },
): LocalSocket | undefined {
  const id = hash('sha256', `${clusterId}/${number}`).slice(0, 8);
  const path = resolve(dataDirectory, `peer-${id}.sock`);
  const peer = { clusterId, role: 'node', number, name: String(number), serial: '' } as const;
  return Buffer.byteLength(path) > PATH_BYTES_MAX ? undefined : { path, peer };
}

/** Undefined when nobody listens there, or this process may not connect. */
export function connectLocally({ path }: LocalSocket): Promise<Socket | undefined> {
  return new Promise((done) => {
    const socket = connect(path, () => done(socket));
    socket.once('error', () => done(undefined));
  });
}
