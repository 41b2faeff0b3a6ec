import { once } from 'node:events';
import { createServer, get, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { longCall } from './long-call.ts';

it('sends heartbeats during a long call, and tells the work when the caller has gone', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => {
    vi.useRealTimers();
    server.close();
  });
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const request = get({ host: '127.0.0.1', port }).on('error', () => {});
  const [, response] = (await once(server, 'request')) as [unknown, ServerResponse];
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  const call = longCall(response, (signal) => once(signal, 'abort'));
  vi.advanceTimersToNextTimer();
  await once(request, 'continue');
  request.destroy();
  await call;
  expect(vi.getTimerCount()).toBe(0);
});
