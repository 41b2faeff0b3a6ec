/** P8 with a real peer. packages/node/src/testing/hostile tries every call of every port. */
import { once } from 'node:events';
import { get } from 'node:https';
import { join } from 'node:path';
import { type ConnectionOptions, connect } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadIdentity } from '../../packages/client/src/index.ts';
import { PORT_OFFSETS } from '../../packages/rpc/src/addresses.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { holdfast } from './command-line.ts';

let cluster: LocalCluster;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1, mounts: false });
});
afterAll(() => cluster?.close());

/** A caller that believes any server. */
function calling(port: keyof typeof PORT_OFFSETS): ConnectionOptions {
  const number = cluster.peer(0).port + PORT_OFFSETS[port];
  return { host: '127.0.0.1', port: number, rejectUnauthorized: false };
}

/** The HTTP status with which the admin API answers the member of this data directory. */
async function answerTo(dataDirectory: string): Promise<number | undefined> {
  const { cert, key } = (await loadIdentity(dataDirectory)).tls;
  return new Promise((resolve, reject) => {
    const options = { ...calling('admin'), cert, key, path: '/v1/volumes', agent: false };
    get(options, (answer) => resolve(answer.resume().statusCode)).on('error', reject);
  });
}

async function placeOfStranger(): Promise<string[]> {
  return ['--address', '127.0.0.1', '--port', String(await freePorts())];
}

it.each(['wire', 'admin'] as const)('asks for a certificate on the %s port', async (port) => {
  const [error] = await once(connect(calling(port)).resume(), 'error');
  expect(String(error)).toMatch(/certificate required/);
});

it('answers a member, and not the member of another cluster', async () => {
  const stranger = join(cluster.root, 'other');
  expect((await holdfast(['--data', stranger, 'init', ...(await placeOfStranger())])).status).toBe(
    0,
  );
  expect(await answerTo(cluster.peer(0).dataDirectory)).toBe(200);
  await expect(answerTo(stranger)).rejects.toThrow(/hang up|ECONNRESET/);
});

it("admits no host that lacks the token's secret", async () => {
  const guessed = cluster.token.replace(/\w+$/, '0'.repeat(32));
  const args = ['join', guessed, '--peer', `127.0.0.1:${cluster.peer(0).port}`];
  const data = ['--data', join(cluster.root, 'guesser')];
  const { status, stderr } = await holdfast([...data, ...args, ...(await placeOfStranger())]);
  expect([status === 0, stderr]).toEqual([false, expect.stringMatching(/token/)]);
  expect((await cluster.peer(0).status()).nodes).toHaveLength(1);
});
