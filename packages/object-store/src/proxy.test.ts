import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Environment } from './credentials.ts';
import { HttpClient } from './http.ts';
import { proxyFromEnvironment } from './proxy.ts';

/** What a proxy is asked for when `url` is fetched. `environment` is given the proxy's host:port. */
async function askedOfProxy(url: string, environment: (proxy: string) => Environment) {
  const asked: string[] = [];
  const ends: Promise<unknown>[] = [];
  const server = createServer((request, response) => {
    asked.push(`GET ${request.url}`);
    response.end();
  });
  server.on('connect', (request, socket) => {
    asked.push(`CONNECT ${request.url}`);
    // Like Squid, it leaves the closing to the client.
    socket.write('HTTP/1.1 403 Forbidden\r\n\r\n');
    ends.push(once(socket.resume(), 'end').then(() => socket.destroy()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new HttpClient({
    idleMs: 3_600_000,
    connectionsMax: 1,
    lookup: (_name, _options, done) => process.nextTick(done, new Error('no such name'), ''),
    proxy: proxyFromEnvironment(environment(`127.0.0.1:${(server.address() as AddressInfo).port}`)),
  });
  onTestFinished(() => {
    client.close();
    server.close();
  });
  await Promise.allSettled([client.send({ method: 'GET', url: new URL(url), headers: {} })]);
  await Promise.all(ends);
  return asked;
}

/** Sends a request through a proxy that opens the tunnel, and passes nothing on. Resolves when TLS has begun. */
async function intoSilentTunnel(idleMs: number, signal: AbortSignal) {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const HTTPS_PROXY = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const proxy = proxyFromEnvironment({ HTTPS_PROXY });
  const failure = new HttpClient({ idleMs, connectionsMax: 1, proxy })
    .send({ method: 'GET', url: new URL('https://s3.example/'), headers: {}, signal })
    .catch((error: unknown) => error);
  const [, socket] = (await once(server, 'connect')) as [unknown, Socket];
  onTestFinished(() => void socket.destroy());
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  await once(socket, 'data');
  return { failure, closed: once(socket.resume(), 'end') };
}

describe('a tunnel through which nothing comes', () => {
  it('is given up after the idle time', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const { failure, closed } = await intoSilentTunnel(3_600_000, new AbortController().signal);
    vi.advanceTimersByTime(3_600_000);
    expect(await failure).toMatchObject({ code: 'UNREACHABLE' });
    await closed;
  });

  it('is given up at the signal', async () => {
    const stop = new AbortController();
    const { failure, closed } = await intoSilentTunnel(3_600_000, stop.signal);
    stop.abort('stopped');
    expect(await failure).toBe('stopped');
    await closed;
  });
});

describe('a proxy for object stores', () => {
  it.each(['HOLDFAST_BACKUP_PROXY', 'HTTPS_PROXY', 'https_proxy'])(
    'is named by %s',
    async (name) => {
      const asked = await askedOfProxy('https://s3.example/b', (proxy) => ({ [name]: proxy }));
      expect(asked).toEqual(['CONNECT s3.example:443']);
    },
  );

  it('is named by HTTP_PROXY for a store without TLS', async () => {
    const asked = await askedOfProxy('http://s3.example/b', (proxy) => ({
      HTTP_PROXY: `http://${proxy}`,
    }));
    expect(asked).toEqual(['GET http://s3.example/b']);
  });

  it.each([
    ['https://bucket.s3.example/', 'other.example, s3.example'],
    ['https://s3.example/', '*'],
    ['https://localhost:1/', ''],
    ['https://127.0.0.2:1/', ''],
  ])('is not asked for %s with NO_PROXY=%s', async (url, NO_PROXY) => {
    expect(await askedOfProxy(url, (proxy) => ({ HTTPS_PROXY: proxy, NO_PROXY }))).toEqual([]);
  });

  it('is not asked for the networks in NO_PROXY', () => {
    const { NO_PROXY } = proxyFromEnvironment({ NO_PROXY: '172.17.0.1/12,10.1.2.3/32' }).env;
    expect(NO_PROXY).toContain(',172.16.0.0-172.31.255.255,10.1.2.3-10.1.2.3');
  });

  it.each([
    ['.s3.example', 's3.example', 'as3.example'],
    ['*.s3.example', 'b.s3.example', 's3.example'],
    ['s3.example:443', 's3.example', 's3.example:9000'],
    ['10.1.0.0/16', '10.1.255.255', '10.2.0.0'],
    ['fd00::1', '[fd00::1]', '[fd00::2]'],
  ])('of another kind does not matter with NO_PROXY=%s for %s', (NO_PROXY, covered, other) => {
    const proxies = proxyFromEnvironment({ HTTPS_PROXY: 'socks5://proxy', NO_PROXY });
    const check = (host: string) => () => proxies.check(new URL(`https://${host}`));
    expect(check(covered)).not.toThrow();
    expect(check(other)).toThrow('HTTPS_PROXY must be');
  });

  it.each(['socks5://me:secret@proxy', 'http://me:100%secret@proxy'])(
    '%s is refused, without showing its password',
    (https_proxy) => {
      expect(() =>
        proxyFromEnvironment({ https_proxy }).check(new URL('https://s3.example')),
      ).toThrow(/^https_proxy must be a URL such as http:\/\/proxy.example:3128$/);
    },
  );
});
