import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { Probe } from '../posix/support/probe.ts';

const PAGE = 4096;

describe('a file that hosts have mapped', () => {
  let cluster: LocalCluster;
  const pathOn = (host: number) => join(cluster.peer(host).mountPath, 'mapped', 'f');

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.untilSettled();
    await cluster.volume('mapped');
  });
  afterAll(() => cluster?.close());

  async function mapUnderDelegation(host: number) {
    const probe = new Probe();
    onTestFinished(() => probe.close());
    const fd = await probe.call('open', pathOn(host), fs.constants.O_RDWR);
    const asked = () =>
      cluster.peer(host).mountMetric('holdfast_mount_request_seconds_count{op="getattr"}');
    await until('attributes that the kernel may keep', async () => {
      await probe.call('fstat', fd);
      const before = await asked();
      await probe.call('fstat', fd);
      return (await asked()) === before;
    });
    return { probe, map: await probe.call('mmap', fd, 3 * PAGE) };
  }

  // Each write-back waits for the other host's recall, and that for the other's write-back.
  it('keeps what both store to the same pages while both cache it', async () => {
    await fs.promises.writeFile(pathOn(2), '.'.repeat(3 * PAGE));
    const hosts = [await mapUnderDelegation(0), await mapUnderDelegation(1)];
    for (const [host, { probe, map }] of hosts.entries())
      for (const page of [0, 1, 2])
        await probe.call('store', map, page * PAGE + host * 500, Buffer.from(String(host)));
    for (const { probe, map } of hosts) await probe.call('msync', map);
    const text = await fs.promises.readFile(pathOn(2), 'utf8');
    expect(text.replaceAll('.', '')).toBe('010101');
  });

  it('keeps what a program has stored when it is cut off', async () => {
    const { probe, map } = await mapUnderDelegation(0);
    await probe.call('store', map, 0, Buffer.from('last words'));
    await cluster.peer(0).stopMount();
    expect(await fs.promises.readFile(pathOn(2), 'utf8')).toMatch(/^last words/);
  });
});
