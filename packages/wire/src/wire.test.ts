import { randomBytes } from 'node:crypto';
import dns from 'node:dns';
import { once } from 'node:events';
import { type AddressInfo, createServer, connect as netConnect, type Socket } from 'node:net';
import { connect, createServer as createTlsServer } from 'node:tls';
import { crc32 } from 'node:zlib';
import { FEATURE_LEVEL, HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WireClient } from './client.ts';
import type { WireConnection } from './connection.ts';
import { encodeHead, FRAME } from './frame.ts';
import { WireServer } from './server.ts';
import { TestAuthority } from './testing/test-authority.ts';

const any = (value: unknown): unknown => value;
const CLUSTER = 'c0ffee';

/** A frame of another version: all that is known of it is how it begins, and its least length. */
function ofVersion(version: number): Buffer {
  return Buffer.concat([Buffer.from([0x48, 0x46, version]), Buffer.alloc(30, 0xff)]);
}

describe('calls over mutual TLS', () => {
  let authority: TestAuthority;
  let server: WireServer;
  let address: string;
  let level: number;
  const revoked = new Set<string>();
  const clients: WireClient[] = [];
  const problems: string[] = [];

  beforeEach(async () => {
    authority = new TestAuthority(CLUSTER);
    level = 1;
    server = new WireServer({
      level: () => level,
      tls: authority.issue('node', '1'),
      host: '127.0.0.1',
      port: 0,
      clusterId: CLUSTER,
      isRevoked: (serial) => revoked.has(serial),
      onProblem: (event) => problems.push(event),
    });
    server.handle('echo', ['node', 'client'], any, async ({ header, body }) => ({ header, body }));
    server.handle('peer', ['client'], any, async ({ peer }) => ({ header: peer }));
    server.handle('refuse', ['client'], any, async () => {
      throw new HoldfastError('NOT_LEADER', 'not me', { detail: { leader: 3 } });
    });
    server.handle('peers-only', ['node'], any, async () => ({ header: {} }));
    address = `127.0.0.1:${(await server.listen()).port}`;
  });
  afterEach(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()));
    await server.close();
    authority.close();
    revoked.clear();
  });

  function client(options: Partial<ConstructorParameters<typeof WireClient>[0]> = {}): WireClient {
    const made = new WireClient({
      tls: authority.issue('client', 'h1'),
      clusterId: CLUSTER,
      address,
      connectTimeoutMs: 5_000,
      ...options,
    });
    clients.push(made);
    return made;
  }

  it('reaches a name at its last address while DNS is silent', async () => {
    const named = { address: address.replace('127.0.0.1', 'localhost') };
    await client(named).call('echo', {});
    const silent = vi.spyOn(dns, 'lookup').mockImplementation(() => {});
    onTestFinished(() => silent.mockRestore());
    expect(await client(named).call('echo', 'again')).toMatchObject({ header: 'again' });
  });

  it('carries headers and bodies of every size', async () => {
    const caller = client();
    for (const bytes of [0, 1, 65_535, 65_536, 65_537, 4 * 2 ** 20]) {
      const body = randomBytes(bytes);
      const answer = await caller.call(
        'echo',
        { bytes, at: 5n },
        { body: [body.subarray(0, 7), body.subarray(7)] },
      );
      expect(answer.header).toEqual({ bytes, at: 5n });
      expect(body.equals(answer.body)).toBe(true);
    }
  });

  it('reaches a peer whose address is in brackets, as those of IPv6 are', async () => {
    // Not ::1: many machines have no IPv6.
    const caller = client({ address: address.replace('127.0.0.1', '[127.0.0.1]') });
    expect((await caller.call('echo', 'hello')).header).toBe('hello');
  });

  it('gives the checksums of a body in one piece to the handler, and holds its sender to them', async () => {
    let found: readonly number[] | undefined;
    server.handle('sum', ['client'], any, async ({ checksums }) => {
      found = checksums;
      return { header: {} };
    });
    const caller = client();
    const body = randomBytes(100_000);
    const checksums = [crc32(body.subarray(0, 65_536)), crc32(body.subarray(65_536))];
    await caller.call('sum', {}, { body });
    expect(found).toEqual(checksums);
    await caller.call('sum', {}, { body: [body.subarray(0, 7), body.subarray(7)] });
    expect(found).toBeUndefined();
    await caller.call('sum', {}, { body, checksums });
    expect(found).toEqual(checksums);
    found = undefined;
    // As when the memory has changed since they were taken.
    const [first = 0, second = 0] = checksums;
    const wrong = caller.call('sum', {}, { body, checksums: [first, (second ^ 1) >>> 0] });
    await expect(wrong).rejects.toMatchObject({ code: 'UNREACHABLE' });
    expect(found).toBeUndefined();
  });

  it.each([
    ['header', 'request', 'TOO_LARGE'],
    ['body', 'request', 'TOO_LARGE'],
    ['header', 'answer', 'INTERNAL'],
    ['body', 'answer', 'INTERNAL'],
  ])('fails only the call with too long a %s in its %s', async (part, where, code) => {
    const short = { header: {}, body: Buffer.alloc(0) };
    const long = { ...short, [part]: Buffer.alloc(4 * 2 ** 20 + 1) };
    const [request, answer] = where === 'request' ? [long, short] : [short, long];
    const release = Promise.withResolvers<typeof short>();
    server.handle('long', ['client'], any, async () => answer);
    server.handle('wait', ['client'], any, () => release.promise);
    const caller = client();
    const other = caller.call('wait', {}).catch((error: unknown) => error);
    const failure = await caller
      .call('long', request.header, { body: request.body })
      .catch((error: unknown) => error);
    release.resolve(short);
    expect([failure, await other]).toMatchObject([{ code }, { header: {} }]);
  });

  it('keeps many bodies and small calls apart on one connection', async () => {
    const caller = client();
    const calls = Array.from({ length: 40 }, async (_, i) => {
      const body = randomBytes(i % 4 === 0 ? 2 ** 21 : 10 * i);
      const answer = await caller.call<{ i: number }>('echo', { i }, { body });
      return answer.header.i === i && body.equals(answer.body);
    });
    expect(await Promise.all(calls)).toEqual(calls.map(() => true));
  });

  it('answers a small call while large bodies are under way', async () => {
    const caller = client();
    const order: string[] = [];
    const large = Array.from({ length: 8 }, () =>
      caller.call('echo', {}, { body: Buffer.alloc(4 * 2 ** 20) }).then(() => order.push('large')),
    );
    await caller.call('echo', {}).then(() => order.push('small'));
    await Promise.all(large);
    expect(order[0]).toBe('small');
  });

  it('tells the handler who calls and the caller what was refused', async () => {
    const caller = client();
    expect((await caller.call('peer', {})).header).toMatchObject({
      clusterId: CLUSTER,
      role: 'client',
      name: 'h1',
    });
    await expect(caller.call('refuse', {})).rejects.toMatchObject({
      code: 'NOT_LEADER',
      detail: { leader: 3 },
    });
    await expect(caller.call('peers-only', {})).rejects.toMatchObject({ code: 'FORBIDDEN' });
    await expect(caller.call('nothing', {})).rejects.toMatchObject({ code: 'ENOSYS' });
  });

  it('gives nothing to a peer without a certificate, of another cluster, another authority, or revoked', async () => {
    const other = new TestAuthority(CLUSTER);
    const strangers = [
      authority.issue('client', 'x', 'beef'),
      { ...other.issue('client', 'x'), ca: authority.issue('client', 'y').ca },
    ];
    for (const tls of strangers) {
      await expect(client({ tls }).call('echo', {})).rejects.toMatchObject({ code: 'UNREACHABLE' });
    }
    const caller = client();
    const { header } = await caller.call<{ serial: string }>('peer', {});
    revoked.add(header.serial);
    server.dropRevoked();
    await expect(caller.call('echo', {})).rejects.toMatchObject({ code: 'UNREACHABLE' });
    other.close();
  });

  it('refuses another peer than the expected one', async () => {
    const caller = client({ expectPeer: 2 as PeerNumber });
    await expect(caller.call('echo', {})).rejects.toMatchObject({ code: 'UNREACHABLE' });
  });

  it('passes cancellation on and times out', async () => {
    let aborted: (() => void) | undefined;
    const seen = new Promise<void>((resolve) => {
      aborted = resolve;
    });
    server.handle('hang', ['client'], any, ({ signal }) => {
      return new Promise((_, reject) => {
        signal.addEventListener('abort', () => {
          aborted?.();
          reject(new HoldfastError('EINTR'));
        });
      });
    });
    const caller = client();
    const controller = new AbortController();
    const call = caller.call('hang', {}, { signal: controller.signal });
    await caller.call('echo', {});
    controller.abort();
    await expect(call).rejects.toMatchObject({ code: 'EINTR' });
    await seen;
    await expect(caller.call('hang', {}, { deadlineMs: 20 })).rejects.toMatchObject({
      code: 'DEADLINE',
    });
  });

  it('fails calls under way when the server ends, and connects again when it is back', async () => {
    const caller = client();
    server.handle('stop', ['client'], any, async ({ connection }) => {
      void connection.close();
      return new Promise(() => {});
    });
    await expect(caller.call('stop', {})).rejects.toMatchObject({ code: 'UNREACHABLE' });
    expect((await caller.call('echo', { again: true })).header).toEqual({ again: true });
  });

  it('closes although others shake hands with it meanwhile, or never finish to', async () => {
    const port = Number(address.split(':')[1]);
    const [late, silent] = [netConnect(port, '127.0.0.1'), netConnect(port, '127.0.0.1')];
    // However it ends: a reset is as good as an end.
    const isClosed = (socket: Socket): Promise<void> =>
      new Promise((resolve) => socket.once('close', () => resolve()));
    const ended = [late, silent].map(isClosed);
    for (const socket of [late, silent]) socket.on('error', () => {});
    await Promise.all([late, silent].map((socket) => once(socket, 'connect')));
    const [begun, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    server.handle('wait', ['client'], any, async () => {
      begun.resolve();
      await release.promise;
      return { header: {} };
    });
    const waiting = client().call('wait', {});
    await begun.promise; // accepted after the two, so they are accepted
    const closing = server.close();
    const options = { ...authority.issue('client', 'late'), checkServerIdentity: () => undefined };
    const secured = connect({ socket: late, ...options });
    secured.on('error', () => {});
    const refused = isClosed(secured);
    await once(secured, 'secureConnect');
    release.resolve();
    await expect(waiting).resolves.toMatchObject({ header: {} });
    await closing;
    await Promise.all([refused, ...ended]);
  });

  it('answers what it is at before it closes, and refuses what comes then', async () => {
    const body = randomBytes(4 * 2 ** 20);
    const entered = Promise.withResolvers<void>();
    const release = Promise.withResolvers<void>();
    server.handle('slow', ['client'], any, async () => {
      entered.resolve();
      await release.promise;
      return { header: {}, body };
    });
    const caller = client();
    const calls = [1, 2, 3, 4].map(() => caller.call('slow', {}));
    await entered.promise;
    const closing = server.close();
    await expect(caller.call('echo', {})).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
    release.resolve();
    for (const answer of await Promise.all(calls)) expect(body.equals(answer.body)).toBe(true);
    await closing;
  });

  it('holds a bounded number of bytes: it stops reading, and refuses what comes all at once', async () => {
    const body = Buffer.alloc(4 * 2 ** 20);
    let held = 0;
    const release = Promise.withResolvers<void>();
    const more = { next: Promise.withResolvers<void>() };
    server.handle('hold', ['client'], any, async () => {
      held++;
      more.next.resolve();
      more.next = Promise.withResolvers<void>();
      await release.promise;
      return { header: {} };
    });
    const caller = client();
    const calls: Promise<unknown>[] = [];
    // One after the other: after 64 MiB reading stops, and not even a small call gets through.
    for (let i = 0; i < 16; i++) {
      const { promise } = more.next;
      calls.push(caller.call('hold', {}, { body }));
      await promise;
    }
    calls.push(caller.call('hold', {}, { body }));
    let isAnswered = false;
    const small = caller.call('echo', {}).finally(() => {
      isAnswered = true;
    });
    await client().call('echo', {}); // another connection has nothing to do with it
    expect(held).toBeLessThanOrEqual(17);
    expect(isAnswered).toBe(false);
    release.resolve();
    await Promise.all([...calls, small]);
    const results = await Promise.allSettled(
      Array.from({ length: 60 }, () => caller.call('hold', {}, { body })),
    );
    const refused = results.filter(({ status }) => status === 'rejected');
    expect(refused.length).toBeGreaterThan(0);
    expect(refused).toEqual(
      refused.map(() =>
        expect.objectContaining({ reason: expect.objectContaining({ code: 'OVERLOADED' }) }),
      ),
    );
    await caller.call('echo', {});
  });

  it('tells when the body of an answer is no longer needed, sent or not', async () => {
    const body = randomBytes(4 * 2 ** 20);
    let sent = 0;
    const last = Promise.withResolvers<void>();
    server.handle('large', ['client'], any, async () => ({
      header: {},
      body,
      onSent: () => {
        sent++;
        if (sent === 9) last.resolve();
      },
    }));
    const caller = client();
    await caller.call('echo', {});
    const controllers = Array.from({ length: 9 }, () => new AbortController());
    const calls = controllers.map(({ signal }) => caller.call('large', {}, { signal }));
    const settled = Promise.allSettled(calls);
    await calls[0];
    for (const controller of controllers.slice(1)) controller.abort();
    await settled;
    await last.promise;
    expect(body.equals((await caller.call('large', {})).body)).toBe(true);
  });

  it('gives up connecting when the call may not last longer', async () => {
    const silent = createServer(() => {});
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const { port } = silent.address() as AddressInfo;
    const caller = client({ address: `127.0.0.1:${port}`, connectTimeoutMs: 60_000 });
    await expect(caller.call('echo', {}, { deadlineMs: 20 })).rejects.toMatchObject({
      code: 'DEADLINE',
    });
    const controller = new AbortController();
    const call = caller.call('echo', {}, { signal: controller.signal });
    controller.abort();
    await expect(call).rejects.toMatchObject({ code: 'EINTR' });
    silent.close();
  });

  it('goes on with a handshake that takes long, while its callers try elsewhere', async () => {
    const awake = Promise.withResolvers<void>();
    let connections = 0;
    // A host that accepts at once, whose process has no time.
    const busy = createServer((near) => {
      connections += 1;
      const far = netConnect(Number(address.split(':')[1]), '127.0.0.1');
      for (const socket of [near, far]) socket.on('error', () => {});
      far.pipe(near);
      void awake.promise.then(() => near.pipe(far));
    });
    await new Promise<void>((resolve) => busy.listen(0, '127.0.0.1', resolve));
    const { port } = busy.address() as AddressInfo;
    const caller = client({ address: `127.0.0.1:${port}`, connectTimeoutMs: 1_000 });
    for (let i = 0; i < 3; i++) {
      const call = caller.call('echo', {}, { connectMs: 500 });
      await expect(call).rejects.toMatchObject({ code: 'DEADLINE' });
    }
    awake.resolve();
    expect((await caller.call('echo', { at: 'last' })).header).toEqual({ at: 'last' });
    expect(connections).toBe(1);
    busy.close();
  });

  it('knows whether the other host ended a connection', async () => {
    const met: WireConnection[] = [];
    server.handle('meet', ['client'], any, async ({ connection }) => {
      met.push(connection);
      return { header: {} };
    });
    const callers = [client(), client()] as const;
    for (const caller of callers) await caller.call('meet', {});
    const [there, here] = met as [WireConnection, WireConnection];
    const ended = new Promise<void>((resolve) => there.onClose(resolve));
    expect(there.wasEndedThere).toBe(false);
    await callers[0].close();
    await ended;
    expect(there.wasEndedThere).toBe(true);
    expect(here.wasEndedThere).toBe(false);
  });

  it('delivers notices to the caller', async () => {
    const heard = Promise.withResolvers<unknown>();
    server.handle('subscribe', ['client'], any, async ({ connection }) => {
      connection.notify('map.epoch', { epoch: 7 });
      return { header: {} };
    });
    const onNotice = (method: string, header: unknown): void => heard.resolve({ method, header });
    await client({ onNotice }).call('subscribe', {});
    expect(await heard.promise).toEqual({ method: 'map.epoch', header: { epoch: 7 } });
  });

  it('refuses a caller of another protocol version, and tells it both versions', async () => {
    problems.length = 0;
    const { ca, cert, key } = authority.issue('client', 'newer');
    const port = Number(address.split(':')[1]);
    const tls = { ca, cert, key, checkServerIdentity: () => undefined };
    const socket = connect({ port, host: '127.0.0.1', ...tls });
    const told: Buffer[] = [];
    socket.on('data', (part: Buffer) => told.push(part));
    await once(socket, 'secureConnect');
    socket.write(ofVersion(9));
    await once(socket, 'close');
    // What the caller reads: our version, at the place that it has in every version.
    expect(Buffer.concat(told).subarray(0, 3)).toEqual(Buffer.from([0x48, 0x46, 1]));
    expect(problems).toContain('wire.refused');
  });

  it('does not report who only looks whether the port is open', async () => {
    problems.length = 0;
    const knock = (text: string): Promise<unknown> => {
      const socket = netConnect(Number(address.split(':')[1]), '127.0.0.1');
      return once(socket.resume().end(text), 'close');
    };
    await knock('');
    await knock('GET / HTTP/1.0\r\n\r\n');
    await client().call('echo', {});
    expect(problems).toEqual(['wire.refused']);
  });

  it('knows the builds of its callers while they are connected, and refuses those below the level', async () => {
    const greeting = { part: 'mount', version: '1.0.0', commit: 'abcdef1', level: 8 };
    const [older, newer] = [client({ greeting }), client({ greeting: { ...greeting, level: 9 } })];
    await older.call('echo', {});
    expect(server.callers).toMatchObject([{ peer: { name: 'h1' }, build: greeting }]);
    level = 9;
    await expect(older.call('echo', {})).rejects.toThrow(/level 9, .* level 8; upgrade this host/);
    await newer.call('echo', {});
    await older.close();
    await vi.waitUntil(() => server.callers.length === 1);
    const garbled = client({ greeting: { ...greeting, level: 9, part: '\u001b[2J' } });
    await expect(garbled.call('echo', {})).rejects.toMatchObject({ code: 'UNREACHABLE' });
  });

  it('refuses a build that is two feature levels behind, also while the cluster is at its level', async () => {
    const build = { part: 'mount', version: '1.0.0', commit: 'abcdef1' };
    level = 1;
    await client({ greeting: { ...build, level: FEATURE_LEVEL - 1 } }).call('echo', {});
    const tooOld = client({ greeting: { ...build, level: FEATURE_LEVEL - 2 } });
    await expect(tooOld.call('echo', {})).rejects.toMatchObject({
      code: 'OTHER_VERSION',
      message: expect.stringMatching(
        /only beside those of feature level .*; upgrade this host\. .* 'holdfast cluster upgrade --finish'/,
      ),
    });
  });

  it('tells its user when the called host speaks another protocol version', async () => {
    const newer = createTlsServer(authority.issue('node', '1'), (socket) => {
      socket.on('error', () => {});
      socket.once('data', () => socket.end(ofVersion(9)));
    });
    await new Promise<void>((resolve) => newer.listen(0, '127.0.0.1', resolve));
    const { port } = newer.address() as AddressInfo;
    await expect(client({ address: `127.0.0.1:${port}` }).call('echo', {})).rejects.toMatchObject({
      code: 'OTHER_VERSION',
      message: expect.stringMatching(/version 1 .* version 9; upgrade this host/),
    });
    newer.close();
  });

  it('drops a connection that breaks the protocol and goes on serving others', async () => {
    const { ca, cert, key } = authority.issue('client', 'vandal');
    const port = Number(address.split(':')[1]);
    const whole = Buffer.concat([
      encodeHead(FRAME.request, 1, Buffer.from('xx')),
      Buffer.from('xx'),
    ]);
    for (let bit = 0; bit < 26 * 8; bit += 5) {
      const broken = Buffer.from(whole);
      broken.writeUInt8(broken.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
      await new Promise<void>((resolve) => {
        const socket = connect({
          port,
          host: '127.0.0.1',
          ca,
          cert,
          key,
          checkServerIdentity: () => undefined,
        });
        socket.once('secureConnect', () => socket.write(broken));
        socket.once('close', () => resolve());
        socket.on('error', () => {});
        socket.resume();
      });
    }
    expect((await client().call('echo', { still: 'here' })).header).toEqual({ still: 'here' });
    expect(problems).toContain('wire.broken');
  });
});
