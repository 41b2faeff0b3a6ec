import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { HostPart } from '@holdfast/api/shapes/peer';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { mountPoint } from '../../packages/host/src/mounts/mount-point.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { callAdmin } from '../demo/call-api.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { runProgram } from './command-line.ts';
import { killPart, spawnWholeHost, startWholeHost } from './whole-host.ts';

const HEALTH_CHECK = fileURLToPath(new URL('../../docker/healthcheck.ts', import.meta.url));

let cluster: LocalCluster;

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  // Early, so that every replica knows of it when its leader is stopped.
  await cluster.volume('waiting');
  await cluster.untilSettled();
});
afterAll(() => cluster?.close());

/** A part of the third host, as the first host sees it. */
async function partOfThird(name: string): Promise<HostPart | undefined> {
  const { nodes } = await cluster.peer(0).status();
  return nodes[2]?.parts?.find((part) => part.name === name);
}

function untilPart(name: string, state: HostPart['state']): Promise<void> {
  return until(
    `a ${name} that is ${state}`,
    async () => (await partOfThird(name))?.state === state,
  );
}

describe('a host that runs all its parts', () => {
  it('is not ok while the kernel refuses its mount, says so in one format, and recovers', {
    tags: 'long',
  }, async () => {
    const log = join(cluster.root, 'run.log');
    const peer = cluster.peer(2);
    const { run } = await spawnWholeHost(peer, {
      log,
      prepare: 'mount --bind /dev/null /dev/fuse',
    });
    const inHost = [`--mount=/proc/${run.pid}/ns/mnt`, 'env', `HOLDFAST_PORT=${peer.port}`];
    const askAsDocker = () => runProgram('nsenter', [...inHost, process.execPath, HEALTH_CHECK]);

    await untilPart('volume-driver', 'up');
    await untilPart('mount', 'down');
    const shown = await cluster.peer(0).holdfast('status');
    expect(shown).toMatch(/: error, /);
    expect(shown).toMatch(
      /part\.down: the mount of host 'h3' is down: .*cannot mount at .*invalid argument/,
    );
    expect(shown).toMatch(/MOUNT +VOLUME-DRIVER\n.* - +-\n.* - +-\n.* down +up\n/);
    expect(await askAsDocker()).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('cannot mount at'),
    });

    await runProgram('nsenter', [...inHost, 'umount', '-l', '/dev/fuse']);
    await cluster.untilSettled();
    expect(await askAsDocker()).toMatchObject({ status: 0, stderr: '' });
    await until('all parts to tell their build', async () => {
      const { builds } = await cluster.peer(0).status();
      return builds.filter(({ host }) => host === 'h3').length === 3;
    });
    const [build = ''] = (await peer.holdfast('--version')).split(',');
    const listed = await cluster.peer(0).holdfast('node', 'ls');
    expect(listed.replaceAll(build, 'B').replaceAll(/ +/g, ' ')).toContain(
      'VERSIONS PEER MOUNT VOLUME-DRIVER\nh1 B - -\nh2 B - -\nh3 B B B\n',
    );

    const lines = readFileSync(log, 'utf8').trimEnd().split('\n');
    const format = /^\{"level":"[a-z]+","time":"[\d-]{10}T[\d:.]{12}Z","part":"[a-z-]+","event":"/;
    expect(lines.filter((line) => !format.test(line))).toEqual([]);
    const events = lines.map((line) => (JSON.parse(line) as { event: string }).event);
    expect(events).toEqual(
      expect.arrayContaining([
        'part.ended',
        'peer.started',
        'mount.failed',
        'mount.served',
        'driver.listening',
      ]),
    );
  });

  it('is ok after a restart, but not while a part keeps ending', { tags: 'long' }, async () => {
    const host = await startWholeHost(cluster.peer(2));
    await cluster.peer(2).ready();
    await cluster.untilSettled();
    const pidFile = join(mountPoint(host.mountPath).stateDirectory, 'daemon.pid');
    const killDaemon = async (): Promise<void> => {
      const pid = readFileSync(pidFile, 'utf8');
      process.kill(Number(pid), 'SIGKILL');
      await until('the next daemon', () => ![pid, ''].includes(readFileSync(pidFile, 'utf8')));
    };
    await killDaemon();
    killPart(host, 'volume-driver');
    await cluster.untilSettled();

    await until('a mount that is not up', async () => {
      await killDaemon();
      return (await partOfThird('mount'))?.state !== 'up';
    });
    await untilPart('mount', 'restarting');
    expect((await cluster.peer(1).status()).reasons).toContainEqual(
      expect.objectContaining({ message: expect.stringMatching(/mount .*'h3'.*status 137/) }),
    );
    // A peer that starts again is told, too.
    killPart(host, 'node');
    await until('the peer to go', async () => (await partOfThird('mount')) === undefined);
    await untilPart('mount', 'up');
    await cluster.untilSettled();
  });

  it('is ok without the parts that it was told to leave out', { tags: 'long' }, async () => {
    await spawnWholeHost(cluster.peer(2), { log: '/dev/null' }, '--no-mount', '--no-driver');
    await cluster.peer(2).ready();
    await cluster.untilSettled();
    expect((await cluster.peer(0).status()).nodes[2]?.parts).toEqual([]);
  });
});

/** The reasons of one code, as the first host sees them. */
async function reasonsCalled(code: string) {
  return (await cluster.peer(0).status()).reasons.filter((reason) => reason.code === code);
}

it('is an error, and says so by its exit status, while a volume cannot have its copies', async () => {
  const { dataDirectory } = cluster.peer(0);
  const policy = { replicas: 7 };
  await callAdmin({ dataDirectory }, 'POST', '/v1/volumes', { name: 'seven', policy });
  await until('its reason', async () => (await reasonsCalled('copies.impossible')).length > 0);
  expect(await runProgram(LAUNCHER, ['--data', dataDirectory, 'status'])).toMatchObject({
    status: 6,
    stdout: expect.stringMatching(/: error, .*volume 'seven' is to have 7 copies, .* 3 peers/s),
  });

  await callAdmin({ dataDirectory }, 'DELETE', '/v1/volumes/seven');
  await cluster.untilSettled();
});

it("is an error while a mount that 'holdfast mount' has made is dead", async () => {
  const peer = cluster.peer(1);
  await peer.holdfast('mount', peer.mountPath);
  onTestFinished(async () => {
    await peer.holdfast('umount', peer.mountPath);
  });
  await readdir(peer.mountPath);
  for (const pid of [peer.keeperPid, await peer.mountDaemonPid()]) process.kill(pid, 'SIGKILL');
  await expect(readdir(peer.mountPath)).rejects.toThrow(/ENOTCONN|ECONNABORTED/);
  await until('its reason', async () => (await reasonsCalled('part.down')).length > 0);
  expect(await reasonsCalled('part.down')).toMatchObject([
    {
      severity: 'error',
      message: expect.stringContaining(`host 'h2' is down: ${peer.mountPath} is dead`),
      fix: expect.stringContaining(`'holdfast mount ${peer.mountPath}'`),
    },
  ]);

  await peer.holdfast('mount', peer.mountPath);
  await cluster.untilSettled();
});

it('calls peers that stand still slow, names the volumes that wait, and advises no recovery', async () => {
  await cluster.untilSettled();
  const pids = [1, 2].map((index) => Number(cluster.peer(index).nodePid));
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  onTestFinished(() => {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  });
  await until('no leaders', async () =>
    (await reasonsCalled('shard.leaderless')).some(({ message }) =>
      message.includes('all volumes'),
    ),
  );
  expect(await reasonsCalled('shard.leaderless')).toMatchObject([
    { volumes: expect.arrayContaining(['waiting']) },
  ]);
  const shown = await cluster.peer(0).holdfast('status');
  expect(shown).toMatch(
    /shard\.leaderless: I\/O is blocked on all volumes: shards 0, 1, 2 have no leader/,
  );
  expect(shown).toMatch(/peer\.slow: peer 2 'h2' runs.*peer\.slow: peer 3 'h3' runs.* h3 +slow /s);
  expect(shown).not.toMatch(/recover|replace|unreachable/);
});

it('shows no peer as up that does not answer while there is no quorum', async () => {
  const [survivor, ...others] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
  // A peer that has just stood still may yet be judged down. That is committed before this is.
  await cluster.volume('judged');
  await until('its health', async () => (await survivor.status()).health === 'ok');
  await Promise.all(others.map((peer) => peer.killNode()));
  onTestFinished(async () => {
    for (const peer of others) peer.startNode();
    await Promise.all(cluster.peers.map((peer) => peer.ready()));
  });
  const { nodes, health } = await survivor.status();
  expect(nodes.map(({ state }) => state)).toEqual(['up', 'unreachable', 'unreachable']);
  expect(health).not.toBe('ok');
});

it('lets tokens for peers expire, and a service with such a token wait for a new one', async () => {
  const member = cluster.peer(0);
  const create = async (...options: string[]) =>
    JSON.parse(await member.holdfast('--json', 'token', 'create', ...options)) as {
      token: string;
      expiresAt: string;
    };
  const [usual, lasting, expired] = await Promise.all([
    create(),
    create('--expires', 'never'),
    create('--expires', '1ms'),
  ]);
  expect([usual.expiresAt === '', lasting.expiresAt]).toEqual([false, '']);
  const listed = await member.holdfast('token', 'ls');
  expect(listed).toMatch(new RegExp(`${cluster.token.split('-')[3]} +node +\\S+Z +\\S+Z +valid`));
  expect(listed).toMatch(/ expired +all$/m);

  const data = ['--data', join(cluster.root, 'late')];
  const variables = [
    `HOLDFAST_JOIN_PEER=127.0.0.1:${member.port}`,
    `HOLDFAST_PORT=${await freePorts()}`,
    'HOLDFAST_NAME=late',
    'HOLDFAST_ADDRESS=127.0.0.1',
  ];
  // This machine is not to remember the host.
  const script = 'mkdir -p /etc/holdfast; mount -t tmpfs none /etc/holdfast; exec env "$@"';
  const apart = [
    '-m',
    'sh',
    '-ec',
    `umount -a -c -l -t fuse.holdfast,fuseblk.holdfast || true; ${script}`,
    'sh',
  ];
  const run = [LAUNCHER, ...data, 'run', '--wait', '--no-mount', '--no-driver', '--no-backups'];
  const token = `HOLDFAST_JOIN_TOKEN=${expired.token}`;
  const service = spawn('unshare', [...apart, ...variables, token, ...run]);
  const ended = once(service, 'exit');
  onTestFinished(async () => {
    service.kill('SIGTERM');
    await ended;
  });
  let log = '';
  service.stderr.on('data', (text) => {
    log += String(text);
  });
  await until('its advice', () => log.includes('holdfast token create'));
  expect(log).toMatch(/"membership\.awaited".*the token expired at .*'holdfast join TOKEN/);
  const joined = await runProgram('env', [...variables, LAUNCHER, ...data, 'join', usual.token]);
  expect(joined).toMatchObject({ status: 0 });
  await until('its peer', () => log.includes('"peer.started"'));
});
