import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, existsSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { callPlugin } from '../../packages/volume-driver/src/testing/plugin-client.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { Probe } from '../posix/support/probe.ts';
import { codeOf } from './error-code.ts';

const { O_CREAT, O_RDONLY, O_RDWR } = constants;
const VOID = /^(EIO|ESTALE|UNKNOWN|Unknown system error -116)$/;

describe('a volume that one host at a time may use', () => {
  let cluster: LocalCluster;
  const drivers: ChildProcess[] = [];
  const probes: Probe[] = [];
  const at = (host: number, ...names: string[]): string =>
    join(cluster.peer(host).mountPath, 'db', ...names);
  const probe = (): Probe => {
    const one = new Probe();
    probes.push(one);
    return one;
  };
  /** Runs a line of the shell in a process that has the name of a database server. */
  const asServer = async (name: string, line: string): Promise<ChildProcess> => {
    const program = join(cluster.root, name);
    await fs.symlink('/bin/sh', program);
    const server = spawn(program, ['-c', line]);
    onTestFinished(() => void server.kill());
    return server;
  };
  const socketOf = (host: number): string => join(cluster.root, `${host}.sock`);
  const call = async (
    host: number,
    name: string,
    volume = 'db',
  ): Promise<Record<string, unknown>> => {
    const { body } = await callPlugin(socketOf(host), `/VolumeDriver.${name}`, {
      Name: volume,
      ID: 'container',
    });
    return body;
  };

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 2 });
    for (const host of [0, 1]) {
      const { dataDirectory, mountPath } = cluster.peer(host);
      const where = ['--mount-path', mountPath, '--socket', socketOf(host), '--engine', ''];
      const args = ['--data', dataDirectory, 'volume-driver', ...where];
      drivers.push(spawn(LAUNCHER, args, { stdio: 'ignore' }));
    }
    await until('the drivers', () => [0, 1].every((host) => existsSync(socketOf(host))));
    await cluster.volume('db');
  });
  afterAll(async () => {
    await Promise.all(probes.map((one) => one.close()));
    for (const driver of drivers) {
      driver.kill('SIGTERM');
      await once(driver, 'exit');
    }
    await cluster?.close();
  });

  it('is what a volume becomes when a second host finds a database there', async () => {
    expect(await call(0, 'Mount')).toEqual({ Mountpoint: at(0) });
    const first = await fs.open(at(0, 'PG_VERSION'), 'w');
    const why = /because PostgreSQL .*'holdfast volume set db access=many'/;
    expect((await call(1, 'Mount'))['Err']).toMatch(why);
    await first.write('18\n');
    await first.sync();
    await first.close();
    expect(await call(1, 'Get')).toMatchObject({
      Volume: { Status: { access: 'single', advice: expect.stringMatching(why), inUseBy: ['h1'] } },
    });
  });

  it('is for many hosts for good once somebody has said so, also while the database runs', async () => {
    await using reader = await fs.open(at(0, 'PG_VERSION'), 'r');
    await cluster.peer(1).holdfast('volume', 'set', 'db', 'access=many');
    expect(await call(1, 'Mount')).toEqual({ Mountpoint: at(1) });
    expect(await call(1, 'Unmount')).toEqual({});
    expect(await reader.readFile('utf8')).toBe('18\n');
  });

  it('goes to the host on which a server starts, although two had mounted it empty', async () => {
    await cluster.volume('both');
    const path = (host: number, name = ''): string =>
      join(cluster.peer(host).mountPath, 'both', 'pgdata', name);
    for (const host of [0, 1])
      expect(await call(host, 'Mount', 'both')).toHaveProperty('Mountpoint');
    await fs.mkdir(path(1));
    await using data = await fs.open(path(1, 'PG_VERSION'), 'w');
    await once(await asServer('postgres', `echo 1 >${path(1, 'postmaster.pid')}`), 'exit');
    await until('the refusal', async () => (await codeOf(fs.readdir(path(0)))) !== 'done');
    await data.write('18\n');
    await data.sync();
    expect(await codeOf(fs.writeFile(path(0, 'postmaster.pid'), '2'))).toBe('EBUSY');
    for (const host of [0, 1]) await call(host, 'Unmount', 'both');
  });

  it('is what a volume becomes when Redis starts there, and not when a data directory is copied', async () => {
    const path = (host: number, ...names: string[]): string =>
      join(cluster.peer(host).mountPath, 'files', ...names);
    await cluster.volume('files');
    const redis = 'deep/among/others';
    for (const directory of ['copy', `${redis}/other`])
      await fs.mkdir(path(0, directory), { recursive: true });
    for (const name of ['PG_VERSION', 'postmaster.pid'])
      await fs.writeFile(path(0, 'copy', name), '');
    // Like Redis, it keeps no file open.
    const server = await asServer(
      'redis-server',
      `test -e ${path(1, redis, 'dump.rdb')}; read end`,
    );
    const inspect = (): Promise<string> => cluster.peer(0).holdfast('volume', 'inspect', 'files');
    await until('the new access', async () => (await inspect()).includes('because'));
    expect(await inspect()).toMatch(/because Redis/);
    expect(await codeOf(fs.readdir(path(0, redis)))).toBe('EBUSY');
    process.kill(await cluster.peer(1).mountDaemonPid(), 'SIGKILL');
    await fs.readdir(path(1, redis));
    expect(await codeOf(fs.readdir(path(0, redis)))).toBe('EBUSY');
    server.stdin?.end('\n');
    await once(server, 'exit');
    expect(await fs.readdir(path(0, redis))).toEqual(['other']);
  });

  it('is not what an empty volume becomes when its first host stops in the middle of the copy', {
    tags: 'long',
  }, async () => {
    await cluster.volume('site');
    expect(await call(0, 'Mount', 'site')).toHaveProperty('Mountpoint');
    drivers[0]?.kill('SIGSTOP');
    try {
      await fs.writeFile(join(cluster.peer(0).mountPath, 'site', 'first'), '');
      expect(await call(1, 'Mount', 'site')).toHaveProperty('Mountpoint');
    } finally {
      drivers[0]?.kill('SIGCONT');
    }
    for (const host of [0, 1]) await call(host, 'Unmount', 'site');
  });

  it('keeps all other hosts out', async () => {
    expect(await fs.readdir(at(1))).toEqual(['PG_VERSION']);
    await cluster.peer(0).holdfast('volume', 'set', 'db', 'access=single');
    expect(await codeOf(fs.readdir(at(1)))).toBe('EBUSY');
    expect(await codeOf(fs.writeFile(at(1, 'PG_VERSION'), ''))).toBe('EBUSY');
    expect((await call(1, 'Mount'))['Err']).toMatch(/'db' is in use on h1.*stop the containers/);
    expect(await fs.readFile(at(0, 'PG_VERSION'), 'utf8')).toBe('18\n');
  });

  it('goes to the next host as soon as the containers of the first have ended', async () => {
    await fs.writeFile(at(0, 'row'), 'not synced');
    expect(await call(0, 'Unmount')).toEqual({});
    expect(await call(1, 'Mount')).toEqual({ Mountpoint: at(1) });
    expect(await fs.readFile(at(1, 'row'), 'utf8')).toBe('not synced');
    expect(await codeOf(fs.readFile(at(0, 'row')))).toBe('EBUSY');
  });

  it('is taken over from a host that was cut off, whose open files are stale', async () => {
    const database = probe();
    const fd = await database.call('open', at(1, 'row'), O_CREAT | O_RDWR);
    await database.call('write', fd, Buffer.from('committed '), 0);
    await database.call('fsync', fd);
    const reader = await database.call('open', at(1, 'PG_VERSION'), O_RDONLY);
    const start = async (): Promise<string> =>
      Buffer.from(await database.call('read', reader, 0, 2)).toString();
    expect(await start()).toBe('18'); // the kernel has the page from now on
    const daemon = await cluster.peer(1).mountDaemonPid();
    let late: Promise<string> | undefined;
    process.kill(daemon, 'SIGSTOP');
    try {
      // Waits until the session of the other host has ended.
      expect(await call(0, 'Mount')).toEqual({ Mountpoint: at(0) });
      expect(await fs.readFile(at(0, 'row'), 'utf8')).toBe('committed ');
      await fs.writeFile(at(0, 'row'), 'successor');
      late = start();
    } finally {
      process.kill(daemon, 'SIGCONT');
    }
    expect(await codeOf(late)).toMatch(/^EBUSY$|EIO|ESTALE|UNKNOWN|-116/);
    expect(await codeOf(database.call('write', fd, Buffer.from('too late'), 0))).toMatch(VOID);
    expect(await codeOf(start())).toMatch(VOID);
    expect(await codeOf(fs.readFile(at(1, 'row')))).toBe('EBUSY');
    expect(await fs.readFile(at(0, 'row'), 'utf8')).toBe('successor');
    const told = async (): Promise<boolean> =>
      JSON.stringify(await call(1, 'Get')).includes('2 open files are stale on this host');
    await until('stale files are reported', told);
    await database.close();
  });

  it('is read from the memory of a host that comes back to it as it is now', async () => {
    const reader = probe();
    const read = async (host: number): Promise<string> => {
      const fd = await reader.call('open', at(host, 'row'), O_RDONLY);
      const bytes = await reader.call('read', fd, 0, 100);
      await reader.call('close', fd);
      return Buffer.from(bytes).toString();
    };
    for (const host of [0, 1]) expect(await call(host, 'Unmount')).toEqual({});
    for (let round = 0; round < 6; round += 1) {
      const host = round % 2;
      await until('the volume is free', async () => (await codeOf(read(host))) === 'done');
      expect(await read(host)).toBe(round === 0 ? 'successor' : `round ${round - 1}`);
      await fs.writeFile(at(host, 'row'), `round ${round}`);
      // Nothing shows by the times, either.
      await fs.utimes(at(host, 'row'), 1, 1);
      expect(await read(host)).toBe(`round ${round}`);
    }
  });

  it('is not opened to many hosts while a file there is open', async () => {
    const database = probe();
    const fd = await database.call('open', at(1, 'row'), O_RDONLY);
    const open = (): Promise<string> =>
      cluster.peer(1).holdfast('volume', 'set', 'db', 'access=many');
    await expect(open()).rejects.toThrow(/in use on h2.*close the files/s);
    expect(await codeOf(fs.readFile(at(0, 'row')))).toBe('EBUSY');
    await database.call('close', fd);
    await open();
    expect(await fs.readFile(at(0, 'row'), 'utf8')).toBe('round 5');
  });

  it('revokes for good what a host had open that loses it to the setting', async () => {
    const stale = probe();
    const fd = await stale.call('open', at(1, 'row'), O_RDWR);
    const write = (): Promise<string> => codeOf(stale.call('write', fd, Buffer.from('stale'), 0));
    expect(await call(0, 'Mount')).toEqual({ Mountpoint: at(0) });
    await fs.writeFile(at(0, 'row'), 'winner');
    await cluster.peer(0).holdfast('volume', 'set', 'db', 'access=single');
    expect(await write()).not.toBe('done');
    expect(await call(0, 'Unmount')).toEqual({});
    expect(await write()).toMatch(VOID);
    expect(await fs.readFile(at(1, 'row'), 'utf8')).toBe('winner');
    await stale.close();
  });

  it.for([
    ['and then wants it back', false, false],
    ['until it is for many again', true, false],
    ['and whose mount daemon is killed', false, true],
  ] as const)(
    'revokes what a host had open that is idle while another one takes it, %s',
    async ([, isOpenedAgain, isKilled]) => {
      const set = (access: string): Promise<string> =>
        cluster.peer(0).holdfast('volume', 'set', 'db', `access=${access}`);
      await set('many');
      const idle = probe();
      const writer = await idle.call('open', at(1, 'row'), O_RDWR);
      const reader = await idle.call('open', at(1, 'row'), O_RDONLY);
      await fs.writeFile(at(0, 'row'), 'before');
      await set('single');
      await fs.writeFile(at(0, 'row'), 'winner');
      if (isKilled) process.kill(await cluster.peer(1).mountDaemonPid(), 'SIGKILL');
      if (isOpenedAgain) await set('many');
      const read = (): Promise<string> => codeOf(idle.call('read', reader, 0, 6));
      const write = (): Promise<string> =>
        codeOf(idle.call('write', writer, Buffer.from('stale'), 0));
      // Either may be the first that the shard hears of this host.
      expect(await (isOpenedAgain ? read() : write())).toMatch(VOID);
      expect(await fs.readFile(at(1, 'row'), 'utf8')).toBe('winner');
      expect(await write()).toMatch(VOID);
      expect(await read()).toMatch(VOID);
      await idle.close();
    },
  );
});
