/** Bytes that are no message at all, to every port, with and without TLS. */
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { TlsMaterial } from '@holdfast/wire';
import * as fc from 'fast-check';

/** What a server may take for the beginning of something it knows. */
const BEGINNINGS = [
  '',
  'GET / HTTP/1.1\r\nhost: x\r\n',
  'POST /v1/volumes HTTP/1.1\r\nhost: x\r\ncontent-length: 999999999\r\n\r\n{',
  'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n',
  'HF\x01\x01',
  '\x16\x03\x01\x02\x00\x01',
].map((text) => Buffer.from(text, 'latin1'));

const attempt = fc.record({
  beginning: fc.constantFrom(...BEGINNINGS),
  rest: fc.uint8Array({ maxLength: 2_000 }),
  through: fc.constantFrom('tcp', 'tls', 'h2'),
});

/** Sends nonsense to each port, and resolves when the connections have ended. */
export async function sendNonsense(
  ports: readonly number[],
  o: { readonly seed: number; readonly tls: TlsMaterial },
): Promise<void> {
  const attempts = await fc.sample(fc.tuple(fc.constantFrom(...ports), attempt), {
    seed: o.seed,
    numRuns: 10 * ports.length,
  });
  await Promise.all(
    attempts.map(([port, { beginning, rest, through }]) => {
      const at = { host: '127.0.0.1', port };
      const secure = { ...at, ...o.tls, checkServerIdentity: () => undefined };
      const socket: Socket =
        through === 'tcp'
          ? connectTcp(at)
          : connectTls({ ...secure, ...(through === 'h2' && { ALPNProtocols: ['h2'] }) });
      return sent(socket, Buffer.concat([beginning, rest]));
    }),
  );
}

/** Writes and hangs up; a refusal in between is what is wanted. */
function sent(socket: Socket, bytes: Buffer): Promise<void> {
  return new Promise((resolve) => {
    socket.on('error', () => {});
    socket.once('close', () => resolve());
    socket.write(bytes, () => socket.destroy());
  });
}
