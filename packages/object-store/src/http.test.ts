import { randomBytes } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HttpClient } from './http.ts';

const MIB = 2 ** 20;
const BODY = randomBytes(8 * MIB + 1);

/** Puts the body to a server, over one connection at most. */
async function putter(listener: RequestListener, scheme = 'http') {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = new URL(`${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  const client = new HttpClient({ idleMs: 3_600_000, connectionsMax: 1 });
  onTestFinished(() => {
    client.close();
    server.close();
  });
  return () => client.send({ method: 'PUT', url, headers: {}, body: BODY });
}

describe('a request with a large body', () => {
  it('is written piece by piece, so that a slow line is not taken for a silent one', async () => {
    let socket: Socket | undefined;
    const onSocket = (message: unknown): void => {
      ({ socket } = message as { socket: Socket });
    };
    subscribe('net.client.socket', onSocket);
    onTestFinished(() => void unsubscribe('net.client.socket', onSocket));
    const arrived: Buffer[] = [];
    const waiting: number[] = [];
    const put = await putter((request, response) => {
      request.on('data', (part: Buffer) => {
        arrived.push(part);
        waiting.push(socket?.writableLength ?? Number.NaN);
      });
      request.on('end', () => response.end());
    });
    await put();
    expect(Buffer.concat(arrived).equals(BODY)).toBe(true);
    expect(Math.max(...waiting)).toBeLessThan(MIB / 4);
  });

  it('leaves its connection to the next one when it is answered before it has all arrived', async () => {
    const put = await putter((_, response) => response.writeHead(503).end());
    expect((await put()).status).toBe(503);
    expect((await put()).status).toBe(503);
  });
});

describe('a request by HTTPS to a server without TLS', () => {
  it('says how to write the address', async () => {
    const put = await putter((_, response) => response.end(), 'https');
    await expect(put()).rejects.toThrow(/does not speak HTTPS.*http:\/\/$/);
  });
});
