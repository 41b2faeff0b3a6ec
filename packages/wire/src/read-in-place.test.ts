import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { readInPlace } from './read-in-place.ts';

it.each([true, false])('gets all bytes in order; in place: %s', async (isFresh) => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const sent = randomBytes(2 ** 20);
  connect((server.address() as AddressInfo).port, '127.0.0.1').end(sent);
  const [socket] = (await once(server, 'connection')) as [Socket];
  if (!isFresh) await once(socket, 'readable');
  const parts: Buffer[] = [];
  const memories = new Set<ArrayBufferLike>();
  const isInPlace = readInPlace(socket, (bytes) => {
    parts.push(Buffer.from(bytes));
    memories.add(bytes.buffer);
  });
  await once(socket, 'close');
  expect(Buffer.concat(parts).equals(sent)).toBe(true);
  expect([isInPlace, memories.size === 1]).toEqual([isFresh, isFresh]);
});
