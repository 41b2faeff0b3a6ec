import { once } from 'node:events';
import { cp, readdir, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { MAP, RPC, RpcServer } from '@holdfast/rpc';
import { freePorts } from '@holdfast/rpc/testing/free-ports';
import { nothing, shapeOf } from '@holdfast/wire/shape';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { eventually, LOOPBACK, TestCluster } from '../testing/peers.ts';
import { refuseDuplicateIdentity } from './duplicate-identity.ts';

describe('a copy of a data directory', () => {
  let cluster: TestCluster;
  beforeEach(async () => {
    cluster = await TestCluster.begin();
  });
  afterEach(() => cluster.close());

  const copy = (name: string) => cp(cluster.data(name), cluster.data('copy'), { recursive: true });
  const startCopy = async (flags = {}) =>
    cluster.start('copy', { port: await freePorts(), ...flags });
  const refusal = (port: number) => ({
    code: 'CONFLICT',
    message: expect.stringContaining(`${LOOPBACK}:${port}`),
  });

  /** Starts a peer on other ports, and waits until n1 knows them. */
  async function move(name: string): Promise<number> {
    const port = await freePorts();
    const { peer } = await cluster.start(name, { port });
    const { map } = cluster.peer('n1').core;
    await eventually(
      'the new address',
      () => map.peer(peer)?.grpcAddress.endsWith(`:${port}`) === true,
    );
    return port;
  }

  /** Copies the only peer, and starts it again. Answers its port. */
  async function copyOnlyPeer(): Promise<number> {
    await cluster.stop('n1');
    await copy('n1');
    return (await cluster.start('n1')).core.ports.grpc;
  }

  it('does not start beside the only peer', async () => {
    const port = await copyOnlyPeer();
    await expect(startCopy()).rejects.toMatchObject(refusal(port));
  });

  it('stays refused while the original is stopped, until its note is removed', async () => {
    const port = await copyOnlyPeer();
    await expect(startCopy()).rejects.toMatchObject(refusal(port));
    await cluster.stop('n1');
    await expect(startCopy()).rejects.toMatchObject(refusal(port));

    await rm(join(cluster.data('copy'), DATA_NAMES.twin));
    expect((await startCopy()).name).toBe('n1');
  });

  it('starts as a new peer, also when its note was not removed with its data', async () => {
    const port = await copyOnlyPeer();
    await expect(startCopy()).rejects.toMatchObject(refusal(port));
    const left: readonly string[] = [DATA_NAMES.version, DATA_NAMES.twin];
    for (const name of await readdir(cluster.data('copy')))
      if (!left.includes(name)) await rm(join(cluster.data('copy'), name), { recursive: true });

    await cluster.join('copy');
    expect((await cluster.start('copy')).name).toBe('copy');
  });

  it('does not start when the original has moved since', async () => {
    await cluster.join('n2');
    await copy('n2');
    const port = await move('n2');
    await expect(startCopy()).rejects.toMatchObject(refusal(port));
  });

  it('does not start when only a seed leads to the original', async () => {
    await cluster.stop('n1');
    await copy('n1');
    const port = await move('n1');
    await expect(startCopy({ seeds: `${LOOPBACK}:${port}` })).rejects.toMatchObject(refusal(port));
  });

  it('starts in the place of the original, also when another peer has the old address', async () => {
    const port = await freePorts();
    await cluster.join('n2', { port });
    await cluster.join('n3');
    await cluster.start('n3', { port });
    await copy('n2');
    expect((await startCopy()).name).toBe('n2');
  });

  it('starts when the old address takes connections and says nothing', async () => {
    const { grpc: port } = cluster.peer('n1').core.ports;
    await cluster.stop('n1');
    await copy('n1');
    const silent = createServer((socket) => socket.on('error', () => {}).resume());
    await once(silent.listen(port, LOOPBACK), 'listening');
    onTestFinished(() => void silent.close());
    expect((await startCopy()).name).toBe('n1');
  });

  it('starts when a peer that it asks answers with something that is no address', async () => {
    await cluster.join('n2');
    const { identity, ports } = (await cluster.start('n2')).core;
    await cluster.stop('n2');
    const witness = new RpcServer({
      ...identity,
      isRevoked: () => false,
      host: LOOPBACK,
      port: ports.grpc,
    });
    const answers = [null, '', 5, 'two\nlines:1'];
    witness.handle(RPC.twin, ['node'], nothing, async () => ({ address: answers.pop() as string }));
    await witness.listen();
    onTestFinished(() => witness.cut());
    const { config, identity: own, log } = cluster.peer('n1').core;
    await cluster.stop('n1');
    const seeds = [{ host: LOOPBACK, port: ports.grpc }];
    for (let left = answers.length; left > 0; left--)
      await refuseDuplicateIdentity({ ...config, seeds }, own, log);
    expect(answers).toEqual([]);
  });

  it('takes a refusal by the original for a heartbeat', async () => {
    const { identity, ports } = cluster.peer('n1').core;
    await cluster.stop('n1');
    await copy('n1');
    const original = new RpcServer({
      ...identity,
      isRevoked: () => true,
      host: LOOPBACK,
      port: ports.grpc,
    });
    original.handle(RPC.map, ['node'], shapeOf(MAP), async () => ({}));
    await original.listen();
    onTestFinished(() => original.cut());
    await expect(startCopy()).rejects.toMatchObject(refusal(ports.grpc));
  });
});
