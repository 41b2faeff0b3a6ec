// @module-tag long
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { type LocalCluster, LocalPeer, startLocalCluster, until } from '../demo/local-cluster.ts';

let cluster: LocalCluster;
let original: LocalPeer;
let clone: LocalPeer;

beforeEach(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  await cluster.untilThreeMembers();
  original = cluster.peer(2);
  clone = new LocalPeer(cluster.root, 4, { port: await freePorts(), discovery: false });
  await original.killNode();
  const filter = (path: string): boolean => !path.endsWith('.sock');
  cpSync(original.dataDirectory, clone.dataDirectory, { recursive: true, filter });
});

afterEach(async () => {
  await clone?.stop();
  await cluster?.close();
});

/** Starts the clone on its own ports, and sees it end because of a peer on `port`. */
async function expectRefusal(port: number): Promise<void> {
  clone.startNode({ HOLDFAST_PORT: String(clone.port) });
  await expect(clone.ready()).rejects.toThrow('peer h4 ended');
  await until('the last words of the clone', () => clone.log('node').includes('holdfast: '));
  expect(clone.log('node')).toContain(`ran as peer 'h3' at 127.0.0.1:${port}`);
  expect(clone.log('node')).not.toContain('peer.started');
}

const registered = async (): Promise<string | undefined> =>
  (await cluster.peer(0).status()).nodes[2]?.grpcAddress;

it('refuses a clone, also while the original restarts, and takes it as a new peer', async () => {
  original.startNode();
  await original.ready();
  await original.holdfast('volume', 'create', 'before');
  await expectRefusal(original.port);
  expect(await registered()).toBe(`127.0.0.1:${original.port}`);

  // The original is needed for the quorum.
  await cluster.peer(1).killNode();
  await original.holdfast('volume', 'create', 'beside');
  await original.killNode();
  await expectRefusal(original.port);
  original.startNode();
  cluster.peer(1).startNode();
  await original.ready();
  await original.holdfast('volume', 'create', 'after');

  for (const name of readdirSync(clone.dataDirectory))
    rmSync(join(clone.dataDirectory, name), { recursive: true });
  await cluster.joinAgain(clone);
  clone.startNode();
  await clone.ready();
});

it('refuses a clone of a peer that was killed, and has come back at another address', async () => {
  const port = await freePorts();
  original.startNode({ HOLDFAST_PORT: String(port) });
  await until('the new address', async () => (await registered()) === `127.0.0.1:${port}`);
  await expectRefusal(port);
  await original.holdfast('volume', 'create', 'beside');
  expect(await registered()).toBe(`127.0.0.1:${port}`);
});
