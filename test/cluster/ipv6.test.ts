// @module-tag long
/** Peers that know each other by IPv6 addresses only, with no other setting. */

import { readFile, writeFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startLocalCluster } from '../demo/local-cluster.ts';

it('keeps files on peers with IPv6 addresses, also when one is killed', async (context) => {
  const hasIpv6 = networkInterfaces()['lo']?.some(({ address }) => address === '::1') === true;
  context.skip(!hasIpv6, 'this machine has no IPv6');
  const cluster = await startLocalCluster({ peers: 3, address: '::1', discovery: true });
  context.onTestFinished(() => cluster.close());
  const [first, second, third] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
  await cluster.untilThreeMembers();
  await cluster.untilSettled();
  const bytes = Buffer.alloc(2 * 1024 * 1024, 'six');
  await writeFile(join(await cluster.volume('v', 1), 'file'), bytes, { flush: true });

  await first.killNode();

  expect((await readFile(join(third.mountPath, 'v', 'file'))).equals(bytes)).toBe(true);
  const status = await second.holdfast('--host', `[::1]:${third.port + 2}`, 'node', 'ls');
  expect(status).toContain(`[::1]:${second.port + 1}`);
});
