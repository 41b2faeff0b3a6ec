// @module-tag long
import { mkdirSync, readdirSync, renameSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DRIVER_SOCKET } from '../../packages/host/src/driver-sockets.ts';
import { callPlugin } from '../../packages/volume-driver/src/testing/plugin-client.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { killPart, startWholeHost } from './whole-host.ts';

let cluster: LocalCluster;

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  await cluster.untilSettled();
  await cluster.volume('v');
});
afterAll(() => cluster?.close());

it('serves containers on a host whose data disk is gone, and after it has joined again', async () => {
  const peer = cluster.peer(2);
  const host = await startWholeHost(peer);
  const root = `/proc/${host.run.pid}/root`;
  const ask = async (call: string, ID?: string) =>
    (await callPlugin(root + DRIVER_SOCKET, `/VolumeDriver.${call}`, { Name: 'v', ID })).body;
  const untilCounted = (mounts: number) =>
    until(`a driver that reaches the cluster and counts ${mounts}`, async () =>
      JSON.stringify(await ask('Get')).includes(
        `"mountsOnThisHost":${mounts},"cluster":"reachable"`,
      ),
    );
  await peer.ready();
  await untilCounted(0);
  const { Mountpoint } = await ask('Mount', 'first');
  const file = `${root}${String(Mountpoint)}/file`;

  renameSync(peer.dataDirectory, `${peer.dataDirectory}.lost`);
  mkdirSync(peer.dataDirectory);
  killPart(host, 'node');
  killPart(host, 'volume-driver');
  expect(await ask('List')).toMatchObject({ Volumes: [{ Name: 'v' }] });
  await untilCounted(1);
  expect(await ask('Mount', 'second')).toMatchObject({ Mountpoint });
  await writeFile(file, 'without a disk');
  expect(await ask('Unmount', 'second')).not.toHaveProperty('Err', expect.stringMatching(/./));
  expect(readdirSync(peer.dataDirectory)).toEqual([]);

  await cluster.joinAgain(peer);
  await peer.ready();
  await until('a driver with the new identity', () =>
    readdirSync(peer.dataDirectory).includes('volume-driver'),
  );
  await untilCounted(1);
  expect(await readFile(file, 'utf8')).toBe('without a disk');
});
