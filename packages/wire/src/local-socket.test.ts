import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { PeerNumber } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Connections, type Lane } from './connections.ts';
import { type LocalSocket, localSocketOf } from './local-socket.ts';
import { WireServer } from './server.ts';
import { nothing } from './shape.ts';
import { TestAuthority } from './testing/test-authority.ts';

vi.mock('node:os', async (original) => ({
  ...(await original<object>()),
  networkInterfaces: () => ({ eth0: [{ address: '127.0.0.8' }] }),
}));

const PEER = { clusterId: 'c0ffee', number: 1 as PeerNumber };

/** A peer, and a mount beside it. `listensAs`: whose socket the peer has. `address`: where the map says that it is. */
async function begin({ listensAs = PEER, bind = '127.0.0.1', address = '127.0.0.1' } = {}) {
  const directory = mkdtempSync('/tmp/holdfast-local-');
  const authority = new TestAuthority(PEER.clusterId);
  const tls = authority.issue('node', '1');
  const server = new WireServer({
    ...PEER,
    tls,
    host: bind,
    port: 0,
    isRevoked: () => false,
  });
  server.handle('way', ['node'], nothing, async ({ peer }) => ({
    header: peer.serial === '' ? 'socket' : 'TLS',
  }));
  const { port } = await server.listen();
  const local = localSocketOf(directory, listensAs) as LocalSocket;
  writeFileSync(local.path, ''); // in the way, as that of a killed peer is
  await server.listenLocally(local);
  const connections = new Connections({
    ...PEER,
    tls: () => tls,
    addressOf: () => `${address}:${port}`,
    connectTimeoutMs: 5_000,
    local: localSocketOf(directory, PEER),
  });
  onTestFinished(async () => {
    await connections.close();
    await server.close();
    authority.close();
    rmSync(directory, { recursive: true });
  });
  const call = async (lane: Lane, method = 'way', body = new Uint8Array()): Promise<unknown> =>
    (await connections.to(PEER.number, lane)?.call(method, {}, { body }))?.header;
  return { server, local, call, port };
}

it('takes chunks and intents to the peer of this host by a socket that nobody else may open', async () => {
  const { local, call } = await begin();
  expect([await call('bulk'), await call('meta')]).toEqual(['socket', 'TLS']);
  expect(await call('intents')).toBe('socket');
  expect(statSync(local.path).mode & 0o077).toBe(0);
});

it.each([{ clusterId: 'decaf' }, { number: 2 as PeerNumber }])(
  'does not take the socket of %o for it',
  async (other) => {
    const { call } = await begin({ listensAs: { ...PEER, ...other } });
    expect(await call('bulk')).toBe('TLS');
  },
);

it('reaches the peer of this host where its address leads elsewhere, as behind a NAT', async () => {
  const { call } = await begin({ address: '127.0.0.9' });
  expect(await call('meta')).toBe('TLS');
});

it('reaches the peer of this host that listens only at its address', async () => {
  const { call } = await begin({ address: '127.0.0.9', bind: '127.0.0.9' });
  expect(await call('meta')).toBe('TLS');
});

it('does not ask who has the port on the loopback when the address is on an interface', async () => {
  const { call, port } = await begin({ address: '127.0.0.8', bind: '127.0.0.8' });
  const stranger = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  onTestFinished(() => void stranger.close());
  await once(stranger, 'listening');
  const asked = vi.fn<() => void>();
  stranger.on('connection', asked);
  expect(await call('meta')).toBe('TLS');
  expect(asked).not.toHaveBeenCalled();
});

it('has no socket where its path would be cut short', () => {
  expect(localSocketOf(`/${'x'.repeat(100)}`, PEER)).toBeUndefined();
});

it('uses the memory of a body again only when its handler is done with it', async () => {
  const { server, call } = await begin();
  const bodies: Uint8Array[] = [];
  server.handle('put', ['node'], nothing, async ({ body }) => ({
    header: {},
    isDoneWithBody: bodies.push(body) > 1,
  }));
  const kept = randomBytes(2 ** 20);
  for (const body of [kept, randomBytes(2 ** 20), randomBytes(2 ** 20)])
    await call('bulk', 'put', body);
  expect(kept.equals(bodies[0] as Uint8Array)).toBe(true);
  expect(bodies[2]?.buffer === bodies[1]?.buffer).toBe(true);
});
