import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { RETRY_POLICY } from './retry.ts';
import { StoreClient } from './store-client.ts';

/** Puts an object, with one attempt, to a server that answers with this head and leaves the connection open. */
async function put(head: string, origin = 'http://127.0.0.1'): Promise<unknown> {
  const server = createServer((socket) => {
    socket.on('error', () => {}).once('data', () => socket.write(`HTTP/1.1 ${head}\r\n\r\n`));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = new URL(`${origin}:${(server.address() as AddressInfo).port}/`);
  const client = new StoreClient(
    {
      sign: async ({ method }) => ({ method, url, headers: {} }),
      reasonOf: () => '',
      isTransient: () => false,
      clockReason: 'clock',
    },
    {
      retry: { ...RETRY_POLICY, attempts: 1 },
      surroundings: { nowMs: Date.now, random: () => 0, sleep: async () => {} },
      lookup: (_name, _options, done) =>
        process.nextTick(done, null, [{ address: '127.0.0.1', family: 4 }]),
    },
  );
  onTestFinished(() => client.close());
  return client.call({ method: 'PUT', key: 'k' });
}

describe('a store that switches protocols', () => {
  it.each(['101 Switching\r\nConnection: Upgrade\r\nUpgrade: h2c', '101 Switching'])(
    'fails the call: %j',
    async (head) => {
      await expect(put(head)).rejects.toMatchObject({ code: 'UNREACHABLE' });
    },
  );
});

describe('a SOCKS proxy in the environment', () => {
  function putWith(env: Readonly<Record<string, string>>, origin: string): Promise<unknown> {
    const names = ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY', 'HOLDFAST_BACKUP_PROXY'];
    for (const name of names) vi.stubEnv(name, env[name]).stubEnv(name.toLowerCase(), undefined);
    onTestFinished(() => void vi.unstubAllEnvs());
    return put('204 Done', origin);
  }
  const SOCKS = 'socks5://proxy';

  it.each([
    [{ HTTPS_PROXY: SOCKS }, 'http://s3.example'],
    [{ HTTP_PROXY: SOCKS }, 'http://127.0.0.1'],
    [{ HTTP_PROXY: SOCKS, NO_PROXY: '*' }, 'http://s3.example'],
    [{ HTTP_PROXY: SOCKS, NO_PROXY: 'other, S3.example' }, 'http://bucket.s3.example'],
  ])('does not matter with %j for %s', async (env, origin) => {
    expect(await putWith(env, origin)).toMatchObject({ status: 204 });
  });

  it.each([
    [{ HTTP_PROXY: SOCKS, NO_PROXY: '3.example' }, 'http://s3.example'],
    [{ HOLDFAST_BACKUP_PROXY: SOCKS }, 'https://s3.example'],
  ])('is refused with %j for %s, not passed by', async (env, origin) => {
    await expect(async () => putWith(env, origin)).rejects.toMatchObject({ code: 'BAD_CONFIG' });
  });
});
