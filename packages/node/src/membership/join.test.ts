import { once } from 'node:events';
import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { createToken } from '@holdfast/control/access/tokens';
import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { RPC, RpcClient } from '@holdfast/rpc';
import { certificateDigest, createRequest, describeCertificate } from '@holdfast/rpc/certificates';
import { freePorts } from '@holdfast/rpc/testing/free-ports';
import { WireClient } from '@holdfast/wire';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { eventually, LOOPBACK, TestCluster } from '../testing/peers.ts';
import { readIdentity } from './identity.ts';
import { factsOf, joinCluster } from './join.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.begin({ 'down-after': '3s' });
});
afterAll(() => cluster?.close());

async function token(
  role: 'node' | 'client' | 'admin',
  expiresAt = '',
): Promise<{ text: string; id: string }> {
  const { core } = cluster.peer('n1');
  const { text, record } = createToken(certificateDigest(core.identity.tls.ca), role, expiresAt);
  await core.registry.execute({ op: 'create-token', token: record });
  return { text, id: record.id };
}

const digest = 'ab'.repeat(32);
const wireAddress = (): string => cluster.peer('n1').core.map.current?.peers[0]?.wireAddress ?? '';

describe('join', () => {
  it('makes a host a client, which sees the cluster but is given no power over it', async () => {
    const joined = await cluster.join('web', { role: 'client', token: cluster.made.tokens.client });
    expect(joined).toEqual({
      clusterId: cluster.made.clusterId,
      name: 'web',
      role: 'client',
      already: false,
    });
    const identity = await readIdentity(cluster.data('web'));
    expect(identity?.authority).toBeUndefined();
    expect(identity?.addresses).toContain(wireAddress());
    const { tls, clusterId } = identity!;
    const wire = new WireClient({
      tls,
      clusterId,
      address: wireAddress(),
      connectTimeoutMs: 60_000,
    });
    const { header } = await wire.call<{ volumes: unknown[] }>('registry.volumes', {});
    expect(header.volumes).toEqual([]);
    await expect(wire.call('registry.job-take', {})).rejects.toMatchObject({
      code: 'FORBIDDEN',
    });
    for (const [what, more] of [
      ['attach', {}],
      ['detach', { use: 1 }],
    ] as const) {
      const use = (host: string) =>
        wire.call(`registry.volume-${what}`, { name: 'none', host, ...more });
      await expect(use('n1')).rejects.toMatchObject({ code: 'FORBIDDEN' });
      await expect(use('web')).rejects.toMatchObject({ code: 'NOT_FOUND' });
    }
    await wire.close();
    const rpc = new RpcClient({ address: cluster.made.grpcAddress, clusterId, tls });
    for (const path of [RPC.execute, RPC.view, RPC.heartbeat, RPC.run]) {
      await expect(rpc.call(path, {})).rejects.toMatchObject({ code: 'FORBIDDEN' });
    }
    rpc.close();
  });

  it('is the only call that takes a caller without a certificate', async () => {
    const { ca } = cluster.peer('n1').core.identity.tls;
    const { clusterId } = cluster.made;
    const rpc = new RpcClient({ address: cluster.made.grpcAddress, clusterId, tls: { ca } });
    for (const path of Object.values(RPC).filter((path) => path !== RPC.join)) {
      await expect(rpc.call(path, { sinceEpoch: 0 })).rejects.toMatchObject({ code: 'FORBIDDEN' });
    }
    await expect(rpc.call(RPC.join, { nonsense: true })).rejects.toMatchObject({
      code: 'BAD_REQUEST',
    });
    rpc.close();
  });

  it('is refused with a token that is malformed, unknown, of another cluster, expired or revoked', async () => {
    const expired = await token('node', '2001-01-01T00:00:00.000Z');
    const revoked = await token('node');
    await cluster.peer('n1').core.registry.execute({ op: 'revoke-token', id: revoked.id });
    const wrongSecret = `${cluster.made.tokens.node.slice(0, -4)}0000`;
    for (const [text, message] of [
      ['HFTKN-1-zz', /malformed/],
      [createToken(digest, 'node', '').text, /another cluster than the token/],
      [wrongSecret, /does not know the token/],
      [expired.text, /expired at 2001/],
      [revoked.text, /was revoked/],
    ] as const) {
      const refused = cluster.join('x', { token: text });
      await expect(refused).rejects.toMatchObject({
        code: 'BAD_TOKEN',
        message: expect.stringMatching(message),
      });
      expect(existsSync(cluster.data('x'))).toBe(false);
    }
  });

  it('waits for the tokens of a cluster that is just beginning', async () => {
    const founding = join(cluster.data('n1'), 'identity', 'founding.json');
    writeFileSync(founding, '');
    const { identity, registry } = cluster.peer('n1').core;
    const early = createToken(certificateDigest(identity.tls.ca), 'client', '');
    const looks = vi.spyOn(registry, 'view');
    const joined = cluster.join('early', { token: early.text, role: 'client' });
    joined.catch(() => {}); // looked at below
    await vi.waitFor(() => expect(looks).toHaveBeenCalled());
    expect(await looks.mock.results[0]?.value).toEqual({});
    await registry.execute({ op: 'create-token', token: early.record });
    await expect(joined).resolves.toMatchObject({ role: 'client' });
    rmSync(founding);
  });

  it('is refused for a role that the token does not admit to', async () => {
    const client = await token('client');
    await expect(cluster.join('x', { token: client.text, role: 'node' })).rejects.toMatchObject({
      code: 'FORBIDDEN',
    });
    await expect(cluster.join('x', { role: 'admin' })).rejects.toMatchObject({ code: 'FORBIDDEN' });
    expect(existsSync(cluster.data('x'))).toBe(false);
  });

  it('gives no client the name of a peer, whose volumes it could take', async () => {
    const [token, directory] = [cluster.made.tokens.client, cluster.data('double')];
    await expect(cluster.join('n1', { role: 'client', token, directory })).rejects.toThrow(
      "a peer is named 'n1'",
    );
  });

  it('logs the serial number by which a client can be revoked', async () => {
    const info = vi.spyOn(cluster.peer('n1').core.log, 'info');
    await cluster.join('noted', { role: 'client', token: cluster.made.tokens.client });
    const identity = await readIdentity(cluster.data('noted'));
    const { serial } = describeCertificate(identity?.tls.cert ?? '').identity;
    const line = { event: 'certificate.issued', name: 'noted', role: 'client', serial };
    expect(info).toHaveBeenCalledWith(line);
  });

  it("gives a client no peer's role for a name that reads like one", async () => {
    const { ca } = cluster.peer('n1').core.identity.tls;
    const { clusterId, grpcAddress: address, tokens } = cluster.made;
    const name = `URI:holdfast://${clusterId}/node/1 '`;
    const facts = factsOf(name, { address: LOOPBACK, port: 1, zone: 'z', weight: 1 }, '');
    const { request, key } = await createRequest();
    const message = { token: tokens.client, request, role: 'client', name, facts };
    const stranger = new RpcClient({ address, clusterId, tls: { ca } });
    const attack = async (): Promise<unknown> => {
      const { cert } = await stranger.call(RPC.join, message);
      const member = new RpcClient({ address, clusterId, tls: { ca, cert, key } });
      return member.call(RPC.view, { view: 'tokens' }).finally(() => member.close());
    };
    await expect(attack().finally(() => stranger.close())).rejects.toMatchObject({
      code: 'BAD_REQUEST',
      message: expect.stringContaining('is no name'),
    });
  });

  it('is refused in a directory of another cluster, and says which', async () => {
    const other = await TestCluster.begin();
    await other.stop('n1');
    const refused = cluster.join('x', { directory: other.data('n1') });
    await expect(refused).rejects.toMatchObject({
      code: 'WRONG_CLUSTER',
      message: expect.stringContaining(other.made.clusterId),
    });
    expect((await readIdentity(other.data('n1')))?.clusterId).toBe(other.made.clusterId);
    await other.close();
  });

  it('names the right port when another of that peer answers', async () => {
    const args = { peer: wireAddress(), token: cluster.made.tokens.node, name: 'x' };
    const dataDirectory = cluster.data('x');
    const refused = joinCluster({
      ...args,
      dataDirectory,
      address: LOOPBACK,
      port: await freePorts(),
    });
    await expect(refused).rejects.toThrow(/not the port for joining.*--peer \(7400/);
    expect(existsSync(dataDirectory)).toBe(false);
  });

  it('gives up when no peer answers, naming the address', async () => {
    const peer = '127.0.0.1:9';
    await expect(cluster.join('x', { peer, waitMs: 500 })).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringContaining(peer),
    });
    expect(existsSync(cluster.data('x'))).toBe(false);
  });

  it('names the MTU when a connection is taken, but nothing comes back', async () => {
    await using silent = createServer((socket) => socket.resume()).listen(0, LOOPBACK);
    await once(silent, 'listening');
    const peer = `${LOOPBACK}:${(silent.address() as AddressInfo).port}`;
    await expect(cluster.join('x', { peer, waitMs: 0 })).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringMatching(/takes a connection.*MTU/),
    });
  });

  it('leaves a directory alone that became a member while it looked for a peer', async () => {
    // Holds the first connection back, as a peer does that is slow to come up.
    const gate = createServer({ pauseOnConnect: true }).listen(0, LOOPBACK);
    onTestFinished(() => void gate.close());
    await once(gate, 'listening');
    const port = await freePorts();
    const late = joinCluster({
      dataDirectory: cluster.data('twice'),
      token: cluster.made.tokens.node,
      peer: [`${LOOPBACK}:${(gate.address() as AddressInfo).port}`, cluster.made.grpcAddress],
      name: 'twice',
      address: LOOPBACK,
      port,
    }).catch(String);
    const [held] = (await once(gate, 'connection')) as [Socket];
    const { number } = await cluster.join('twice', { port });
    held.destroy();
    const outcome = await late;
    const { map } = cluster.peer('n1').core;
    expect(map.current?.peers.find(({ name }) => name === 'twice')?.number).toBe(number);
    expect(outcome).toMatchObject({ number, already: true });
  });

  it('is refused when it is repeated with another address or port, and says how to move', async () => {
    const port = await freePorts();
    await cluster.join('typo', { port, address: '127.0.0.22' });
    await expect(cluster.join('typo', { port })).rejects.toThrow(
      `at 127.0.0.22:${port}; to move it, start Holdfast here once with HOLDFAST_ADDRESS=${LOOPBACK}`,
    );
    await expect(cluster.join('typo', { port: 7500, address: '127.0.0.22' })).rejects.toThrow(
      'once with HOLDFAST_PORT=7500',
    );
    const { tokens, grpcAddress: peer } = cluster.made;
    const plain = { dataDirectory: cluster.data('typo'), token: tokens.node, peer, name: 'typo' };
    expect(await joinCluster(plain)).toMatchObject({ already: true });
  });

  it('may be repeated: done it changes nothing, cut short it keeps the number', async () => {
    const port = await freePorts();
    const first = await cluster.join('n2', { port });
    expect(await cluster.join('n2', { port })).toMatchObject({
      number: first.number,
      already: true,
    });
    // As if the power had failed between the answer and the identity: number given, nothing kept but the intent.
    const identity = await readIdentity(cluster.data('n2'));
    const joining = { incarnation: identity?.incarnation, key: identity?.tls.key };
    rmSync(join(cluster.data('n2'), 'identity'), { recursive: true });
    writeFileSync(join(cluster.data('n2'), 'joining.json'), JSON.stringify(joining));
    expect(await cluster.join('n2')).toMatchObject({ number: first.number, already: false });
    expect(existsSync(join(cluster.data('n2'), 'joining.json'))).toBe(false);
  });

  it('under the name of a peer that is up is a conflict; after that lost its disk, a new number and old keys revoked', async () => {
    const number = (await readIdentity(cluster.data('n2')))?.number;
    await cluster.start('n2', { 'down-after': '3s' });
    const { map } = cluster.peer('n1').core;
    // Two peers have no majority without one of them.
    await cluster.join('third');
    const { core } = await cluster.start('third', { 'down-after': '3s' });
    await eventually('three voters', () => {
      const voters = core.raft.shards().map((shard) => core.raft.status(shard)?.membership);
      const isThree = voters.map((one) => one?.voters.length === 3 && !one.votersOutgoing.length);
      return isThree.join() === 'true,true,true';
    });
    await expect(cluster.join('n2', { directory: cluster.data('n2-again') })).rejects.toMatchObject(
      {
        code: 'CONFLICT',
        message: expect.stringContaining("up under the name 'n2'"),
      },
    );
    await cluster.stop('n2');
    await eventually('n2 is down', () => map.peer(number!)?.state === 'down');
    const old = describeCertificate(
      readFileSync(join(cluster.data('n2'), 'identity', 'cert.pem'), 'utf8'),
    ).identity;
    const again = await cluster.join('n2', { directory: cluster.data('n2-again') });
    expect(again.number).toBe(core.self + 1);
    await eventually('the old certificate is revoked', () => map.isRevoked(old.serial));
    const { tls, clusterId } = (await readIdentity(cluster.data('n2')))!;
    const wire = new WireClient({
      tls,
      clusterId,
      address: wireAddress(),
      connectTimeoutMs: 60_000,
    });
    await expect(wire.call('registry.volumes', {}, { deadlineMs: 2_000 })).rejects.toMatchObject({
      code: 'UNREACHABLE',
    });
    await wire.close();
    const rpc = new RpcClient({ address: cluster.made.grpcAddress, clusterId, tls });
    await expect(rpc.call(RPC.map, { sinceEpoch: 0 })).rejects.toMatchObject({ code: 'FORBIDDEN' });
    rpc.close();
  });

  /** Gives the number that the peer was registered with. */
  async function joinAndLoseAnswer(lost: string) {
    const { registry, map } = cluster.peer('n1').core;
    const execute = registry.execute.bind(registry);
    const losing = vi.spyOn(registry, 'execute').mockImplementation(async (change, id) => {
      const answer = await execute(change, id);
      if (change.op === 'register-peer') throw new HoldfastError('NO_QUORUM');
      return answer;
    });
    await expect(cluster.join(lost)).rejects.toMatchObject({ code: 'NO_QUORUM' });
    losing.mockRestore();
    await registry.refreshMap();
    return map.current?.peers.find(({ name }) => name === lost)?.number as PeerNumber;
  }

  it('keeps the number of a try whose answer was lost, through a refusal of the next', async () => {
    const number = await joinAndLoseAnswer('lost');
    const { text } = await token('node', '2001-01-01T00:00:00.000Z');
    await expect(cluster.join('lost', { token: text })).rejects.toThrow('expired');
    expect(await cluster.join('lost')).toMatchObject({ number });
  });

  it('says how to take another name after a try whose answer was lost', async () => {
    const peer = await joinAndLoseAnswer('first');
    const rename = () => cluster.join('second', { directory: cluster.data('first') });
    await expect(rename()).rejects.toThrow(/--name first.*'holdfast node rm first'/);
    await cluster.peer('n1').core.registry.execute({ op: 'remove-peer', peer, force: false });
    expect(await rename()).toMatchObject({ name: 'second' });
  });

  it('with a certificate of another cluster gets nothing', async () => {
    const other = await TestCluster.begin();
    const stranger = (await readIdentity(other.data('n1')))!;
    const { ca } = cluster.peer('n1').core.identity.tls;
    const { clusterId } = cluster.made;
    const rpc = new RpcClient({
      address: cluster.made.grpcAddress,
      clusterId,
      tls: { ...stranger.tls, ca },
    });
    await expect(rpc.call(RPC.map, { sinceEpoch: 0 })).rejects.toThrow(HoldfastError);
    rpc.close();
    copyFileSync(
      join(other.data('n1'), 'identity', 'cert.pem'),
      join(cluster.root, 'stranger.pem'),
    );
    await other.close();
  });
});

describe('start', () => {
  it('is refused in a directory without a cluster, of a client, in use, or whose log is gone', async () => {
    await expect(cluster.start('nowhere')).rejects.toMatchObject({ code: 'UNREACHABLE' });
    await expect(cluster.start('web')).rejects.toMatchObject({
      code: 'BAD_CONFIG',
      message: expect.stringContaining('client'),
    });
    const running = cluster.peer('n1');
    await expect(cluster.start('n1')).rejects.toMatchObject({ code: 'DIRECTORY_IN_USE' });
    cluster.running.set('n1', running);
    rmSync(join(cluster.data('n2'), 'raft'), { recursive: true });
    await expect(cluster.start('n2')).rejects.toMatchObject({
      code: 'CORRUPT',
      message: expect.stringContaining('join the cluster again'),
    });
    await expect(cluster.start('n2', { name: 'other' })).rejects.toMatchObject({
      code: 'BAD_CONFIG',
    });
  });
});
