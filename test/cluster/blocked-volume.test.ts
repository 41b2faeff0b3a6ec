// @module-tag long

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { loadIdentity } from '@holdfast/client';
import {
  type CommandResult,
  LIMITS,
  type Operation,
  ROOT_VOLUME,
  type VolumeRecord,
} from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from '../../packages/client/src/cluster/cluster.ts';
import { callPlugin } from '../../packages/volume-driver/src/testing/plugin-client.ts';
import { callAdmin } from '../demo/call-api.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { holdfast, runProgram } from './command-line.ts';

const SESSION = 'd'.repeat(16);
const NAMES = ['after', 'before', 'stuck'];

describe('a volume whose holder sends heartbeats, but answers no recall', () => {
  let cluster: LocalCluster;
  let driver: ChildProcess | undefined;
  let client: Cluster | undefined;
  let heartbeat: NodeJS.Timeout | undefined;
  let recalls = 0;
  const socket = (): string => join(cluster.root, 'driver.sock');
  const mount = (): string => cluster.peer(0).mountPath;

  /** Joins as a client, and takes the volume with a program that does nothing else. */
  async function hold({ shard, number }: VolumeRecord): Promise<void> {
    const data = join(cluster.root, 'client');
    const where = ['--peer', `127.0.0.1:${cluster.peer(0).port}`, '--name', 'deaf'];
    const joined = await holdfast([
      '--data',
      data,
      'join',
      cluster.token,
      '--role=client',
      ...where,
    ]);
    expect(joined.stderr).toBe('');
    const onNotice = (): void => {
      recalls += 1;
    };
    const holder = new Cluster({ identity: await loadIdentity(data), onNotice });
    client = holder;
    const execute = async (sequence: number, volume: number, operation: Operation) => {
      const envelope = { v: 1, session: SESSION, sequence, answeredBelow: 1, timeNs: 1n };
      const command = { ...envelope, volume, operation };
      return (await holder.callLeader<CommandResult>(shard, 'meta.execute', { shard, command }))
        .header;
    };
    const beat = () =>
      holder.callLeader(shard, 'meta.keepalive', { shard, session: SESSION, hasSuccessor: false });
    await execute(1, ROOT_VOLUME, { op: 'open-session', host: 'deaf' });
    await beat();
    heartbeat = setInterval(() => void beat().catch(() => {}), LIMITS.sessionKeepaliveMs);
    expect(await execute(2, number, { op: 'acquire-delegation', mode: 'write' })).toMatchObject({
      answer: { delegation: { granted: true } },
    });
  }

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1 });
    const where = ['--mount-path', mount(), '--socket', socket(), '--engine', ''];
    const args = ['--data', cluster.peer(0).dataDirectory, 'volume-driver', ...where];
    driver = spawn(LAUNCHER, args, { stdio: 'ignore' });
    for (const name of ['before', 'stuck', 'after']) await cluster.volume(name);
    await hold((await volumes()).find(({ name }) => name === 'stuck') as VolumeRecord);
    await until('the driver', () => existsSync(socket()));
  });
  afterAll(async () => {
    clearInterval(heartbeat);
    await client?.close();
    if (driver?.kill('SIGTERM')) await once(driver, 'exit');
    await cluster?.close();
  });

  async function volumes(): Promise<VolumeRecord[]> {
    return JSON.parse(await cluster.peer(0).holdfast('--json', 'volume', 'ls')) as VolumeRecord[];
  }

  it('is listed with the others, which can be used while a program waits for it', async () => {
    const waiting = spawn('stat', [join(mount(), 'stuck')], { stdio: 'ignore' });
    const ended = once(waiting, 'exit');
    await until('a recall', () => recalls > 0);
    expect(await runProgram('ls', [mount()])).toMatchObject({ stdout: `${NAMES.join('\n')}\n` });
    expect((await volumes()).map(({ name }) => name).sort()).toEqual(NAMES);
    const { body } = await callPlugin(socket(), '/VolumeDriver.List', {});
    expect(body['Volumes']).toHaveLength(NAMES.length);
    await fs.writeFile(join(mount(), 'after', 'file'), 'text');
    expect(waiting.exitCode).toBeNull();
    waiting.kill('SIGKILL');
    await ended;
  });

  it('shows in the status, whose remedy frees it', async () => {
    const peer = cluster.peer(0);
    expect((await runProgram('ls', ['-l', mount()])).stdout).toMatch(/^drwx.* after$/m);
    await until('an error', async () => (await peer.status()).health === 'error');
    const status = await peer.holdfast('status');
    expect(status).toMatch(/volume\.blocked: volume 'stuck' has waited for host 'deaf'/);
    expect(peer.log('node')).toMatch(/volume\.blocked.*stuck/);
    // By now nobody has to wait for it until the timeout.
    const listed = await runProgram('ls', ['-l', mount()], { env: { LC_ALL: 'C' } });
    expect(listed.stderr).toMatch(/stuck': Device or resource busy/);
    expect(listed.stdout).toMatch(/^drwx.* before$/m);

    await callAdmin(peer, 'DELETE', /\/v1\/certificates\/\w+/.exec(status)?.[0] ?? '');
    await until('no error', async () => (await peer.status()).health !== 'error');
    await fs.writeFile(join(mount(), 'stuck', 'file'), 'text');
  });
});
