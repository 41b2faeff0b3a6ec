import { connect as connectHttp2 } from 'node:http2';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { Client, credentials, type ServiceError } from '@grpc/grpc-js';
import { decode, encode, HoldfastError } from '@holdfast/protocol';
import type { TlsMaterial } from '@holdfast/wire';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { callerVersion } from './caller-version.ts';
import { createAuthority, type KeyPair } from './certificates.ts';
import { RpcClient } from './client.ts';
import { ERROR_KEY, RpcServer } from './server.ts';
import { CLUSTER_ID, certificateFor } from './testing/certificate-for.ts';

const any = (value: unknown): unknown => value;
const JOIN = '/test/Join';
const MEMBERS = '/test/Members';

describe('control calls', () => {
  let server: RpcServer;
  let member: TlsMaterial;
  let authority: KeyPair;
  let port: number;
  let level: number;
  const clients: RpcClient[] = [];

  beforeEach(async () => {
    authority = await createAuthority(CLUSTER_ID, Date.now());
    const tls = await certificateFor(authority, 1);
    member = await certificateFor(authority, 2);
    level = 1;
    const at = { host: '127.0.0.1', port: 0, level: () => level };
    server = new RpcServer({ tls, clusterId: CLUSTER_ID, isRevoked: () => false, ...at });
    server.handle(JOIN, 'anyone', any, async ({ request }) => ({ request }));
    server.handle(MEMBERS, ['node'], any, async ({ peer }) => ({ number: peer?.number }));
    ({ port } = await server.listen());
  });
  afterEach(async () => {
    vi.useRealTimers();
    for (const client of clients.splice(0)) client.close();
    await server.close();
  });

  function client(tls: ConstructorParameters<typeof RpcClient>[0]['tls']): RpcClient {
    const made = new RpcClient({ address: `127.0.0.1:${port}`, clusterId: CLUSTER_ID, tls });
    clients.push(made);
    return made;
  }

  it('let a stranger join, and nothing else', async () => {
    const stranger = client({ ca: member.ca });
    expect(await stranger.call(JOIN, 'me')).toEqual({ request: 'me' });
    await expect(stranger.call(MEMBERS, {})).rejects.toMatchObject({ code: 'FORBIDDEN' });
    expect(await client(member).call(MEMBERS, {})).toEqual({ number: 2 });
  });

  it('are not sent when their signal was aborted before', async () => {
    const call = client(member).call(MEMBERS, {}, { signal: AbortSignal.abort() });
    await expect(call).rejects.toMatchObject({ code: 'EINTR' });
  });

  const BY_DATE = {
    code: 'FORBIDDEN',
    message: expect.stringContaining('check the clocks'),
    detail: { isByDate: true },
  };

  it('say to check the clocks to a certificate that has ended', async () => {
    vi.setSystemTime(Date.now() - 400 * 86_400_000);
    const tls = await certificateFor(authority, 3);
    vi.useRealTimers();
    await expect(client(tls).call(MEMBERS, {})).rejects.toMatchObject(BY_DATE);
    expect(server.isClockInDoubt).toBe(false);
    server.renew(tls);
    expect(server.isClockInDoubt).toBe(true);
  });

  it('say to check the clocks when the clock is set back under an open connection', async () => {
    const caller = client(member);
    await caller.call(MEMBERS, {});
    vi.setSystemTime(Date.now() - 86_400_000);
    await expect(caller.call(MEMBERS, {})).rejects.toMatchObject(BY_DATE);
    expect(server.isClockInDoubt).toBe(true);
  });

  it("refuse builds below the cluster's feature level, members and those that join", async () => {
    level = 9;
    const [ca, key, cert] = [member.ca, member.key, member.cert].map((pem) => Buffer.from(pem));
    const names = { 'grpc.ssl_target_name_override': 'holdfast' };
    const noCheck = { checkServerIdentity: () => undefined };
    const same = (bytes: Buffer): Buffer => bytes;
    for (const [path, tls] of [
      [JOIN, credentials.createSsl(ca, null, null, noCheck)],
      [MEMBERS, credentials.createSsl(ca, key, cert, noCheck)],
    ] as const) {
      const older = new Client(`127.0.0.1:${port}`, tls, names);
      const failure = await new Promise<ServiceError | null>((resolve) => {
        const request = Buffer.from(encode({}));
        older.makeUnaryRequest(path, same, same, request, callerVersion(8), (error) =>
          resolve(error),
        );
      });
      older.close();
      const [told] = failure?.metadata.get(ERROR_KEY) ?? [];
      expect(decode(told as Buffer)).toMatchObject({
        code: 'OTHER_VERSION',
        message: expect.stringMatching(/level 9, .* level 8; upgrade this host/),
      });
    }
  });

  it('take no more of a stranger than a request to join, and of members what they have', async () => {
    const large = 'x'.repeat(5 * 2 ** 20);
    await expect(client({ ca: member.ca }).call(JOIN, large)).rejects.toBeInstanceOf(HoldfastError);
    expect(await client(member).call(JOIN, large)).toEqual({ request: large });
  });

  it('keep but so many strangers, who may send half a message each, and serve members meanwhile', async () => {
    const open = new Set<Socket>();
    const begin = (): Promise<void> =>
      new Promise((resolve) => {
        const socket = connectTls({ port, rejectUnauthorized: false, ALPNProtocols: ['h2'] }, () =>
          resolve(),
        );
        open.add(socket);
        const session = connectHttp2(`https://127.0.0.1:${port}`, {
          createConnection: () => socket,
        });
        session.on('error', () => {});
        socket.on('error', () => {});
        socket.once('close', () => open.delete(socket));
        const headers = { ':method': 'POST', ':path': JOIN, 'content-type': 'application/grpc' };
        const call = session.request(headers);
        call.on('error', () => {});
        // 16,000 bytes are announced, and one comes.
        call.write(Buffer.from([0, 0, 0, 0x3e, 0x80, 1]));
      });
    for (let i = 0; i < 80; i += 1) await begin();
    while (open.size > 64) await new Promise(setImmediate);
    expect(await client(member).call(MEMBERS, {})).toEqual({ number: 2 });
    expect(open.size).toBe(64);
    for (const socket of open) socket.destroy();
  });

  it('keep but so many who never say a word', async () => {
    const open = new Set<Socket>();
    for (let i = 0; i < 200; i += 1) {
      const socket = connectTcp(port, '127.0.0.1');
      socket.on('error', () => {});
      open.add(socket);
      socket.once('close', () => open.delete(socket));
    }
    while (open.size > 128) await new Promise(setImmediate);
    expect(await client(member).call(MEMBERS, {})).toEqual({ number: 2 });
    for (const socket of open) socket.destroy();
  });
});
