import { once } from 'node:events';
import net, { type AddressInfo, type Server, Socket } from 'node:net';
import { WIRE_LIMITS } from '@holdfast/wire';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { createAuthority } from './certificates.ts';
import { RpcClient, type RpcClientOptions } from './client.ts';
import { RpcServer } from './server.ts';
import { CLUSTER_ID, certificateFor } from './testing/certificate-for.ts';

const host = '127.0.0.1';

describe('connecting to a peer', () => {
  let server: RpcServer;
  let port: number;
  /** Stands before the server, and passes on only the connections that the test lets through. */
  let gate: Server;
  let options: RpcClientOptions;
  let client: RpcClient;

  beforeEach(async () => {
    const tls = await certificateFor(await createAuthority(CLUSTER_ID, Date.now()), 1);
    server = new RpcServer({ tls, clusterId: CLUSTER_ID, isRevoked: () => false, host, port: 0 });
    server.handle('/test/Ask', ['node'], String, async () => 'answered');
    ({ port } = await server.listen());
    gate = net.createServer().listen(0, host);
    await once(gate, 'listening');
    const address = `${host}:${(gate.address() as AddressInfo).port}`;
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    options = { address, clusterId: CLUSTER_ID, tls };
    client = new RpcClient(options);
  });
  afterEach(async () => {
    client.close();
    vi.useRealTimers();
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    gate.close();
    await server.close();
  });

  const ask = () =>
    client.call('/test/Ask', '', { deadlineMs: 600_000 }).catch((error: unknown) => error);

  async function handshakeBegun(): Promise<Socket> {
    const [socket] = (await once(gate, 'connection')) as [Socket];
    await once(socket, 'readable');
    return socket;
  }

  function letThrough(socket: Socket): void {
    const onward = net.connect(port, host);
    for (const side of [socket, onward]) side.on('error', () => {});
    socket.pipe(onward).pipe(socket);
  }

  it('goes past the proxy that the environment names', async () => {
    vi.stubEnv('https_proxy', 'http://127.0.0.1:1');
    client.close();
    client = new RpcClient(options);
    gate.on('connection', letThrough);
    expect(await ask()).toBe('answered');
  });

  it('begins anew when a handshake is never answered, and closes its socket', async () => {
    const first = ask();
    const closed = once((await handshakeBegun()).resume(), 'close');
    vi.advanceTimersByTime(WIRE_LIMITS.handshakeMsMax);
    expect(await first).toMatchObject({ code: 'UNREACHABLE' });
    await closed;
    gate.on('connection', letThrough);
    expect(await ask()).toBe('answered');
  });

  it('begins anew when the host does not answer at all', async () => {
    const begun = Promise.withResolvers<void>();
    vi.spyOn(net, 'connect').mockImplementationOnce(() => {
      begun.resolve();
      return new Socket();
    });
    const first = ask();
    await begun.promise;
    vi.advanceTimersByTime(5_000);
    expect(await first).toMatchObject({ code: 'UNREACHABLE' });
    gate.on('connection', letThrough);
    expect(await ask()).toBe('answered');
  });

  it('waits for the slow handshake of a busy one, and keeps that connection', async () => {
    const first = ask();
    const socket = await handshakeBegun();
    vi.advanceTimersByTime(WIRE_LIMITS.handshakeMsMax - 1);
    letThrough(socket);
    expect(await first).toBe('answered');
    vi.advanceTimersByTime(1);
    expect(await ask()).toBe('answered');
  });
});
