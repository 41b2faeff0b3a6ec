/** Reads sockets into one buffer that is used again, and not into new memory for each piece. */
import type { Socket } from 'node:net';

/** For all sockets of this thread: each is done with its bytes before the next is read. */
const SHARED = Buffer.allocUnsafeSlow(256 * 1024);

/** What Node.js sets for the option `onread` (lib/net.js). It offers that option only to who connects, not to who accepts. */
interface Internals {
  readonly _handle?: { readonly useUserBuffer?: (buffer: Buffer) => void } | null;
  [field: symbol]: unknown;
}

/**
 * Hands all that arrives to `take`, which must not keep the bytes. With new memory for each 16 KiB of TLS, collecting garbage
 * was a fifth of what a peer spent on a large file.
 * False: this Node.js is built otherwise, or has read something already, and it goes the usual way.
 */
export function readInPlace(socket: Socket, take: (bytes: Buffer) => void): boolean {
  socket.on('data', take);
  const fields = Object.getOwnPropertySymbols(socket);
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) =>
    fields.find(({ description }) => description === name),
  );
  const internals = socket as unknown as Internals;
  const { _handle: handle } = internals;
  if (buffer === undefined || callback === undefined) return false;
  if (handle?.useUserBuffer === undefined || socket.readableLength > 0) return false;
  internals[buffer] = SHARED;
  internals[callback] = (length: number): void => take(SHARED.subarray(0, length));
  handle.useUserBuffer(SHARED);
  return true;
}
