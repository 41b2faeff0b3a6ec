import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, setGlobalProxyFromEnv } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { adminAt, startingAdminAt } from './admin.ts';

it('says that a change may have been made when the peer took it and did not answer', async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-admin-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  const failureOf = (method: 'GET' | 'POST'): Promise<unknown> =>
    adminAt({ dataDirectory })(`${method} /v1/volumes/{volume}/snapshots`, { volume: 'v' }).catch(
      String,
    );
  expect(await failureOf('POST')).not.toMatch(/may still/);
  const server = createServer(({ socket }) => socket.destroy());
  onTestFinished(() => void server.close());
  await once(server.listen(join(dataDirectory, 'admin.sock')), 'listening');
  expect(await failureOf('POST')).toMatch(/may still take effect: look/);
  expect(await failureOf('GET')).not.toMatch(/may still take effect/);
});

it.each([
  ['did not answer', undefined, /may still take effect: look/],
  ['cannot reach another', '{"code":"UNREACHABLE","message":"h2 is away"}', /h2 is away/],
])('does not take a peer for a starting one that got a change and %s', async (_, first, said) => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-admin-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  mkdirSync(join(dataDirectory, 'identity'));
  writeFileSync(join(dataDirectory, 'identity', 'identity.json'), '');
  let calls = 0;
  const server = createServer(({ socket }, response) => {
    if (++calls > 1) response.end('"done twice"');
    else if (first === undefined) socket.destroy();
    else response.writeHead(503).end(first);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(join(dataDirectory, 'admin.sock')), 'listening');
  const outcome = startingAdminAt({ dataDirectory })('POST /v1/tokens').catch(String);
  expect(await outcome).toMatch(said);
});

it('says why a peer was refused beside its twin, and does not wait for it', async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-admin-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  mkdirSync(join(dataDirectory, 'identity'));
  writeFileSync(join(dataDirectory, 'identity', 'identity.json'), '');
  writeFileSync(join(dataDirectory, 'TWIN'), '10.0.0.3:7400\n');
  for (const call of [adminAt, startingAdminAt]) {
    await expect(call({ dataDirectory })('GET /v1/status')).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringMatching(/another process ran as .* at 10.0.0.3:7400 .*TWIN exists/),
    });
  }
});

it('tells a client to name a peer, and does not wait for one of its own', async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-admin-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  mkdirSync(join(dataDirectory, 'identity'));
  writeFileSync(join(dataDirectory, 'identity', 'identity.json'), '{"role":"client"}');
  await expect(startingAdminAt({ dataDirectory })('GET /v1/status')).rejects.toMatchObject({
    code: 'UNREACHABLE',
    message: expect.stringMatching(/is a client.*--host/),
  });
});

it('does not take the end of an IPv6 address for a port', async () => {
  const target = { dataDirectory: '/nonexistent', host: 'fd00::1' };
  await expect(adminAt(target)('GET /v1/status')).rejects.toThrow(/IPv6 host in brackets/);
});

it('calls another host directly, though Node.js was told to use a proxy', async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-admin-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  mkdirSync(join(dataDirectory, 'identity'));
  for (const name of ['ca', 'cert', 'key'])
    writeFileSync(join(dataDirectory, 'identity', `${name}.pem`), '');
  onTestFinished(setGlobalProxyFromEnv({ https_proxy: 'http://127.0.0.1:1' }));
  const failure = adminAt({ dataDirectory, host: '127.0.0.1:2' })('GET /v1/status');
  await expect(failure).rejects.toMatchObject({ cause: { port: 2 } });
});
