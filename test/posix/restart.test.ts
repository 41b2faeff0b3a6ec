import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { memoryDirectoryOfKeeper } from '@holdfast/fuse-mount/restart';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Kept, type KeptOptions } from './support/kept.ts';
import { Probe } from './support/probe.ts';
import { ProbeWorkload } from './support/workload.ts';

const run = promisify(execFile);
const KERNELS = ['plain', 'without-resend'] as const;

describe('the keeper', () => {
  let kept: Kept;
  const start = async (options?: KeptOptions) => {
    kept = await Kept.start(options);
    return kept;
  };
  afterEach(async () => {
    await kept?.close();
  });

  it('hides four kills of the daemon from a running program', async () => {
    await start();
    await kept.ready();
    const workload = new ProbeWorkload(join(kept.mountpoint, 'v'));
    for (let kills = 0; kills < 4; kills += 1) {
      await workload.more(3);
      await kept.replaceDaemon('SIGKILL');
    }
    await workload.more(3);
    expect(await workload.stop()).toBe(0);
    expect(workload.errors).toBe('');
    await expect.poll(() => kept.fileSystem.opens).toBe(0);
  });

  it.each(KERNELS)(
    'hides a kill while requests are under way, each executed once: %s',
    async (mode) => {
      await start({ mode });
      await kept.ready();
      kept.fileSystem.delayMs = 30;
      const workload = new ProbeWorkload(join(kept.mountpoint, 'v'));
      for (let kills = 0; kills < 3; kills += 1) {
        await workload.more(1);
        await kept.replaceDaemon('SIGKILL');
      }
      await workload.more(1);
      kept.fileSystem.delayMs = 0;
      expect(await workload.stop()).toBe(0);
      expect(workload.errors).toBe('');
    },
  );

  /** Stores 'a' to a mapped page, at whose end another host then writes 'B'. */
  async function storeBesideWrite() {
    await start();
    await kept.ready();
    const probe = new Probe();
    const path = join(kept.mountpoint, 'v', 'f');
    await fs.writeFile(path, '.'.repeat(100));
    const map = await probe.call('mmap', await probe.call('open', path, constants.O_RDWR), 100);
    const read = vi.spyOn(kept.fileSystem, 'read');
    await probe.call('store', map, 0, Buffer.from('a'));
    const [node] = read.mock.calls[0] as Parameters<typeof read>;
    const context = { uid: 0, gid: 0, pid: 0, requestId: 0 };
    await kept.fileSystem.writeBack(node, [{ offset: 99, bytes: Buffer.from('B') }], context);
    const sync = async (): Promise<void> => {
      try {
        await probe.call('msync', map);
      } finally {
        await probe.close();
      }
    };
    return { path, node, sync };
  }

  it.each(['SIGHUP', 'SIGKILL'] as const)(
    'lets mapped pages undo no write after %s',
    async (signal) => {
      const { path, sync } = await storeBesideWrite();
      await kept.replaceDaemon(signal);
      await sync();
      expect(await fs.readFile(path, 'utf8')).toBe(`a${'.'.repeat(98)}B`);
    },
  );

  it('refuses mapped pages when it is not known what they held', async () => {
    const { path, node, sync } = await storeBesideWrite();
    process.kill(kept.daemonPid, 'SIGSTOP');
    const link = await fs.readlink(join(kept.state, 'memory')).catch(() => undefined);
    const memory = link?.replace('self', String(kept.daemonPid)) ?? kept.state;
    await fs.writeFile(join(memory, 'pages', `${node.volume}-${node.ino}`), '');
    await kept.replaceDaemon('SIGKILL');
    await expect(sync()).rejects.toThrow(/ESTALE|EIO/);
    expect(await fs.readFile(path, 'utf8')).toMatch(/B$/);
  });

  it('replaces the daemon on SIGHUP without a request lost', async () => {
    await start();
    await kept.ready();
    const workload = new ProbeWorkload(join(kept.mountpoint, 'v'));
    await workload.more(3);
    await kept.replaceDaemon('SIGHUP');
    await workload.more(3);
    expect(await workload.stop()).toBe(0);
  });

  it('knows of locks that are older than the daemon', async () => {
    await start();
    await kept.ready();
    const [one, two] = [new Probe(), new Probe()];
    const path = join(kept.mountpoint, 'v', 'f');
    const [fd1, fd2] = [
      await one.call('open', path, constants.O_RDWR | constants.O_CREAT),
      await two.call('open', path, constants.O_RDWR | constants.O_CREAT),
    ];
    await one.call('lock', fd1, 'set', 'write', 0, 10);
    await kept.replaceDaemon('SIGKILL');
    await expect(two.call('lock', fd2, 'set', 'write', 0, 10)).rejects.toMatchObject({
      code: 'EAGAIN',
    });
    const waiting = two.call('lock', fd2, 'wait', 'write', 0, 10);
    await kept.replaceDaemon('SIGKILL');
    await one.call('close', fd1);
    expect(await waiting).toMatchObject({ start: 0 });
    await Promise.all([one.close(), two.close()]);
  });

  it('keeps a removed directory for who had it open before the daemon', async () => {
    await start();
    await kept.ready();
    const path = join(kept.mountpoint, 'v', 'd');
    await fs.mkdir(path);
    const directory = await fs.open(path);
    await kept.replaceDaemon('SIGKILL');
    await fs.rmdir(path);
    expect((await directory.stat()).nlink).toBe(0);
    expect(await fs.readdir(`/proc/self/fd/${directory.fd}`)).toEqual([]);
    await directory.close();
    await expect.poll(() => kept.fileSystem.opens).toBe(0);
  });

  /** The first `times` reads of the file are never answered. */
  async function hangingFile(times: number) {
    await start({ mode: 'without-resend' });
    await kept.ready();
    const path = join(kept.mountpoint, 'v', 'f');
    await fs.writeFile(path, 'content');
    const probe = new Probe();
    await probe.call('setxattr', path, 'user.hang', Buffer.from('1'));
    await probe.close();
    let reads = 0;
    kept.fileSystem.beforeRead = () =>
      ++reads <= times ? new Promise(() => {}) : Promise.resolve();
    return { path, asked: (count: number) => expect.poll(() => reads).toBe(count) };
  }

  it('answers a request that outlives two daemons, where the kernel cannot send it again', async () => {
    const { path, asked } = await hangingFile(2);
    const probe = new Probe();
    const reading = probe.call('read', await probe.call('open', path, constants.O_RDONLY), 0, 100);
    for (const count of [1, 2]) {
      await asked(count);
      await fs.statfs(path);
      await kept.replaceDaemon('SIGKILL');
    }
    expect(Buffer.from(await reading).toString()).toBe('content');
    await probe.close();
  });

  it('tells the next daemon of a caller that was killed, where the kernel cannot send requests again', async () => {
    const { path, asked } = await hangingFile(1);
    const reader = spawn('cat', [path]);
    await asked(1);
    const exit = once(reader, 'exit');
    reader.kill('SIGKILL');
    await fs.statfs(path);
    kept.fileSystem.beforeRead = async ({ signal }) => {
      if (signal?.aborted === false) await once(signal, 'abort');
    };
    await kept.replaceDaemon('SIGKILL');
    expect(await exit).toEqual([null, 'SIGKILL']);
  });

  it('frees a caller with EIO when nothing has its request any more', async () => {
    const { path, asked } = await hangingFile(1);
    const probe = new Probe();
    const fd = await probe.call('open', path, constants.O_RDONLY);
    const lost = probe.call('read', fd, 0, 100).catch((error: { code?: string }) => error.code);
    await asked(1);
    await fs.rm(join(memoryDirectoryOfKeeper(kept.state, kept.keeper.pid ?? 0), 'requests'));
    await kept.replaceDaemon('SIGKILL');
    await fs.stat(path);
    expect(await lost).toBe('EIO');
    expect(Buffer.from(await probe.call('read', fd, 0, 100)).toString()).toBe('content');
    await probe.call('close', fd);
    await probe.close();
    await expect.poll(() => kept.fileSystem.opens).toBe(0);
  });

  it('unmounts, ends and leaves nothing behind on SIGTERM', async () => {
    await start();
    await kept.ready();
    expect(kept.isMounted).toBe(true);
    expect(await kept.stop()).toBe(0);
    expect(kept.isMounted).toBe(false);
    await expect(fs.stat(kept.state)).rejects.toMatchObject({ code: 'ENOENT' });
  });

  it('unmounts from sight on SIGTERM while files are open, and cuts them off in the end', {
    tags: 'long',
  }, async () => {
    await start();
    await kept.ready();
    const probe = new Probe();
    const fd = await probe.call(
      'open',
      join(kept.mountpoint, 'v', 'f'),
      constants.O_RDWR | constants.O_CREAT,
    );
    const stopped = kept.stop();
    await expect.poll(() => kept.isMounted).toBe(false);
    expect(await probe.call('write', fd, Buffer.from('x'), 0)).toBe(1);
    expect(await stopped).toBe(0);
    await expect(probe.call('write', fd, Buffer.from('x'), 0)).rejects.toMatchObject({
      code: 'ENOTCONN',
    });
    await probe.close();
  });

  it('says that changes may be lost when the daemon is killed during the unmount', async () => {
    await start();
    await kept.ready();
    const probe = new Probe();
    const path = join(kept.mountpoint, 'v', 'f');
    await probe.call('open', path, constants.O_RDWR | constants.O_CREAT);
    const stopped = kept.stop();
    await expect.poll(() => kept.isMounted).toBe(false);
    process.kill(kept.daemonPid, 'SIGKILL');
    const status = await stopped;
    await probe.close();
    expect(status).toBe(74);
    expect(await fs.readdir(kept.state)).toEqual(['unsent']);
  });

  it('gives up with status 78 when the daemon says that it can never work', async () => {
    await start({ mode: 'useless' });
    await once(kept.keeper, 'exit');
    expect(kept.keeper.exitCode).toBe(78);
    expect(kept.isMounted).toBe(false);
  });

  it('refuses a mountpoint that is served, and takes over from a keeper that was killed', async () => {
    await start();
    await kept.ready();
    const args = kept.keeper.spawnargs.slice(1);
    const second = run('/bin/sh', args);
    await expect(second).rejects.toMatchObject({
      code: 78,
      stderr: expect.stringContaining('serves'),
    });
    const daemon = kept.daemonPid;
    kept.keeper.kill('SIGKILL');
    await once(kept.keeper, 'exit');
    process.kill(daemon, 'SIGKILL');
    await expect(fs.stat(join(kept.mountpoint, 'v'))).rejects.toMatchObject({
      code: expect.stringMatching(/^(ENOTCONN|ECONNABORTED)$/),
    });
    const third = spawn('/bin/sh', args, { stdio: 'ignore' });
    await expect
      .poll(() =>
        fs.stat(join(kept.mountpoint, 'v')).then(
          () => 'there',
          (error: Error) => error.message,
        ),
      )
      .toBe('there');
    const exit = once(third, 'exit');
    third.kill('SIGTERM');
    expect((await exit)[0]).toBe(0);
  });

  it('needs nothing but busybox', async () => {
    const tools = await fs.mkdtemp('/tmp/holdfast-busybox-');
    for (const tool of [
      'sh',
      'mount',
      'umount',
      'sed',
      'rm',
      'mkdir',
      'date',
      'sleep',
      'cat',
      'readlink',
      'kill',
    ]) {
      await fs.symlink('/usr/bin/busybox', join(tools, tool));
    }
    await start({ shell: [join(tools, 'sh')], tools });
    await kept.ready();
    await fs.writeFile(join(kept.mountpoint, 'v', 'f'), 'content');
    await kept.replaceDaemon('SIGKILL');
    expect(await fs.readFile(join(kept.mountpoint, 'v', 'f'), 'utf8')).toBe('content');
    expect(await kept.stop()).toBe(0);
    expect(kept.isMounted).toBe(false);
    expect(kept.log).toMatch(
      /^\{"level":"warn","time":"[\d-]{10}T[\d:.]{12}Z","part":"keeper","event":"daemon.ended",/m,
    );
    await fs.rm(tools, { recursive: true });
  });
});
