import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { dropsLargePackets } from './large-packets.ts';

/** `serve` is told whether a connection has sent few bytes, and may end it. The wait ends with number `last` of those that have. */
async function verdict(
  last: number,
  serve: (isSmall: boolean, socket: Socket) => void,
): Promise<boolean> {
  const over = new AbortController();
  const late = Promise.withResolvers<void>();
  let count = 0;
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    onTestFinished(() => void socket.destroy());
    socket.resume().on('end', () => {
      const isSmall = socket.bytesRead < 1_300;
      serve(isSmall, socket);
      late.resolve();
      if (!isSmall || ++count !== last) return;
      if (socket.writableEnded) afterEnd(socket, over);
      else over.abort();
    });
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return dropsLargePackets(`127.0.0.1:${port}`, { late: late.promise, signal: over.signal });
}

/** Two turns of the event loop later, the other side has read the end. */
function afterEnd(socket: Socket, over: AbortController): void {
  socket.once('close', () => setImmediate(() => setImmediate(() => over.abort())));
}

it('finds that large packets are dropped when only small ones are answered', async () => {
  expect(await verdict(2, (isSmall, socket) => isSmall && socket.end())).toBe(true);
});

it('does not blame the network for a process that answers nothing', async () => {
  expect(await verdict(1, () => {})).toBe(false);
});

it('does not blame it when a full queue holds up one large connection', async () => {
  let count = 0;
  expect(await verdict(2, (_, socket) => ++count > 1 && socket.end())).toBe(false);
});

it('does not blame it when the large packets are only late', async () => {
  const waiting: Socket[] = [];
  const serve = (_: boolean, socket: Socket): void => {
    if (waiting.push(socket) > 1) for (const one of waiting.toReversed()) one.end();
  };
  expect(await verdict(0, serve)).toBe(false);
});
