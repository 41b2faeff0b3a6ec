/** A block volume in trouble is named by the status, and its advice leads out. */
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readlinkSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { RatedReason } from '../../packages/api/src/status/reason.ts';
import { mountAt } from '../../packages/attachment/src/mount-table.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { AttachingHost } from './attaching-host.ts';
import { runProgram } from './command-line.ts';

const MIB = 2 ** 20;
const KEPT = randomBytes(MIB);

let cluster: LocalCluster;
let host: AttachingHost;
let disks: string[];

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 0, mounts: false });
  disks = ['h1', 'h2', 'h3'].map((name) => join(cluster.root, name, 'data'));
  for (const disk of disks) {
    mkdirSync(disk, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=320m', 'tmpfs', disk]);
  }
  await cluster.grow(3);
  await cluster.untilThreeMembers();
  host = new AttachingHost(cluster.peer(0));
  await host.startMount();
});
afterAll(async () => {
  await host?.close();
  await cluster?.stop();
  for (const disk of disks) execFileSync('umount', ['--lazy', disk]);
  await cluster?.close();
});

const holdfast = (...args: readonly string[]): Promise<string> => host.peer.holdfast(...args);

/** Resolves to the status of a script that runs in a folder. It is a process of its own, since it may hang. */
async function script(text: string, cwd: string): Promise<unknown> {
  const [status] = (await once(
    spawn('sh', ['-ec', text], { cwd, stdio: 'ignore' }),
    'exit',
  )) as unknown[];
  return status;
}

async function usedBytes(name: string): Promise<number> {
  const text = await holdfast('--json', 'volume', 'inspect', name);
  return (JSON.parse(text) as { usedBytes: number }).usedBytes;
}

/** Resolves to the reason of a code for a volume, once the status of another host has it. */
async function reasonFor(code: string, name: string): Promise<RatedReason | undefined> {
  let found: RatedReason | undefined;
  await until(`the reason ${code}`, async () => {
    found = (await reasonsOf(name)).find((reason) => reason.code === code);
    return found !== undefined;
  });
  return found;
}

async function reasonsOf(name: string): Promise<RatedReason[]> {
  const { stdout } = await runProgram(LAUNCHER, [
    '--data',
    cluster.peer(1).dataDirectory,
    '--json',
    'status',
  ]);
  const { reasons } = JSON.parse(stdout) as { reasons: RatedReason[] };
  return reasons.filter(({ subject }) => subject.name === name);
}

it('is named when it has not grown or is read-only, also without a volume driver', async () => {
  await holdfast('volume', 'create', 'alone', '--type', 'block', '--size', '16M');
  await holdfast('volume', 'attach', 'alone');
  await holdfast('volume', 'set', 'alone', 'size=64M');
  expect(await reasonFor('volume.not-grown', 'alone')).toMatchObject({ severity: 'warning' });
  const device = basename(readlinkSync(`/sys/dev/block/${mountAt(host.path('alone'))?.device}`));
  await writeFile(`/sys/fs/ext4/${device}/trigger_fs_error`, 'a test');
  expect(await reasonFor('volume.read-only', 'alone')).toMatchObject({ severity: 'error' });

  await holdfast('volume', 'detach', 'alone');
  await holdfast('volume', 'attach', 'alone');
  await writeFile(host.path('alone', 'file'), '', { flush: true });
  await until('no reason', async () => (await reasonsOf('alone')).length === 0);
  await holdfast('volume', 'detach', 'alone');
});

it('gets out of full peers by a forced detach, and then lets its files be deleted', async () => {
  await host.startDriver();
  for (const Name of ['bulk', 'log'])
    await host.docker('Create', { Name, Opts: { type: 'block', size: '2G' } });
  for (const name of ['bulk', 'log']) await holdfast('volume', 'attach', name);
  const log = await host.docker('Mount', { Name: 'log', ID: 'c' });
  await writeFile(host.path('bulk', 'kept'), KEPT, { flush: true });
  const filling = script(
    'for n in $(seq 20); do dd if=/dev/urandom of=large-$n bs=1M count=32 conv=fsync; done',
    host.path('bulk'),
  );
  await until('a write that waits', () =>
    /request\.postponed.*ENOSPC/.test(host.peer.log('mount')),
  );
  // Small writes go on for a while, and take what the log of the shard has left.
  const logging = script('dd if=/dev/urandom of=log bs=28k oflag=dsync', log);
  for (const name of ['bulk', 'log']) {
    const { severity, fix } = (await reasonFor('volume.stalled', name)) ?? {};
    expect([severity, fix]).toEqual(['error', expect.stringContaining(`detach --force ${name}`)]);
  }
  await expect(holdfast('volume', 'detach', 'bulk')).rejects.toThrow(
    /stalled on h1 .* peers are full/,
  );
  await holdfast('volume', 'detach', '--force', 'log');
  expect(await logging).toBe(1);
  await host.docker('Unmount', { Name: 'log', ID: 'c' });
  await holdfast('volume', 'detach', '--force', 'bulk');
  expect(await filling).toBe(1);
  await until('the end of its loop devices', async () => (await host.leftovers()).length === 0);

  await holdfast('volume', 'attach', 'bulk');
  expect(await script('rm large-*; sync -f .', host.path('bulk'))).toBe(0);
  expect(KEPT.equals(await readFile(host.path('bulk', 'kept')))).toBe(true);
});

it('takes writes again when the peers have freed the space', { tags: 'long' }, async () => {
  await until('the trim', async () => (await usedBytes('bulk')) < 16 * MIB);
  const write = 'dd if=/dev/urandom of=later bs=1M count=32 conv=fsync';
  expect(await script(write, host.path('bulk'))).toBe(0);
  await holdfast('volume', 'detach', 'bulk');
});
