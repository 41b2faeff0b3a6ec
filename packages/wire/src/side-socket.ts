/**
 * A second socket to a peer's port, which another thread of the peer serves. A TLS session cannot move between threads, so the
 * caller gets an invitation over its connection, and shows the ticket before any handshake. The handshake then proves the
 * invitation's key to both sides (TLS 1.3 with a pre-shared key, RFC 8446, 2.2). On a unix socket there is none.
 */
import { once } from 'node:events';
import { Socket } from 'node:net';
import { connect, createSecureContext, TLSSocket, type TLSSocketOptions } from 'node:tls';
import { readInPlace } from './read-in-place.ts';

/** The first byte of a side socket. A TLS handshake begins with 0x16, and a frame with 'H'. */
export const SIDE_SOCKET = 0x54;
/** Bytes of the ticket that follows it. */
export const TICKET_BYTES = 16;
/** Sent when the ticket has reached the thread, so that the main thread reads nothing more. */
const WELCOME = Uint8Array.of(SIDE_SOCKET);
/** OpenSSL takes a key that it is given this way for one of SHA-256. */
const TLS = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const;

/** Lets a caller open one side socket. */
export interface Invitation {
  readonly ticket: Uint8Array;
  readonly key: Uint8Array;
}

/** A socket whose ticket was right. Nothing else was read from it. */
export interface SideSocket {
  readonly socket: Socket;
  /** What its caller has yet to prove; undefined on a unix socket. */
  readonly key: Uint8Array | undefined;
}

/** Shows the ticket on a new socket, and shakes hands if there is a key. Throws what sockets do. */
export async function enterSideSocket(
  socket: Socket,
  { ticket, key }: Pick<Invitation, 'ticket'> & Pick<SideSocket, 'key'>,
): Promise<Socket> {
  const ended = new AbortController();
  socket.once('close', () => ended.abort());
  socket.setNoDelay(true).write(Buffer.concat([WELCOME, ticket]));
  await once(socket, 'data', ended);
  if (key === undefined) return socket;
  const secure = connect({
    ...TLS,
    socket,
    pskCallback: () => ({ psk: key, identity: 'holdfast' }),
    // This is asked only of a server that shows a certificate instead of proving the key.
    checkServerIdentity: () => new Error('the other end does not have the key'),
  });
  secure.on('error', () => secure.destroy());
  await once(secure, 'secureConnect', ended);
  return secure;
}

/** Takes over a side socket on another thread. `take` gets what arrives, and must not keep the bytes. */
export function acceptSideSocket(
  descriptor: number,
  key: SideSocket['key'],
  take: (bytes: Buffer) => void,
): Socket {
  const plain = new Socket({ fd: descriptor }).setNoDelay(true);
  plain.on('error', () => plain.destroy()).write(WELCOME);
  const socket = key === undefined ? plain : new TLSSocket(plain, serverOptions(key));
  socket.on('error', () => socket.destroy());
  readInPlace(socket, take);
  return socket;
}

/** Without a certificate, no handshake succeeds but by the key. */
function serverOptions(key: Uint8Array): TLSSocketOptions {
  const options = { isServer: true, secureContext: createSecureContext(TLS) };
  return Object.assign(options, { pskCallback: () => key });
}
