// @module-tag long
import { execFile } from 'node:child_process';
import { constants } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LIMITS } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { unexplained } from '../model/one-order.ts';
import { callAtOnce } from './names/callers.ts';
import { Probe } from './support/probe.ts';
import { SEED, useAtRandom } from './support/random-use.ts';
import { ProbeWorkload } from './support/workload.ts';

const run = promisify(execFile);
const { O_APPEND, O_CREAT, O_RDWR, O_WRONLY } = constants;
/** Operations of flock(2). */
const [LOCK_EX, LOCK_NB, LOCK_UN] = [2, 4, 8];

/** The namespace of a real cluster, seen through the mounts of two hosts. */
describe('two hosts', () => {
  let cluster: LocalCluster;
  let one: Probe;
  let two: Probe;
  const path = (host: number, name: string) => join(cluster.peer(host).mountPath, 'posix', name);

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.volume('posix');
    [one, two] = [new Probe(), new Probe()];
  });
  afterAll(async () => {
    await Promise.all([one?.close(), two?.close()]);
    await cluster?.close();
  });

  it('see one file, whoever wrote last', { timeout: 300_000 }, async () => {
    console.log(`HOLDFAST_SEED=${SEED}`);
    const users = [
      { probe: one, path: path(0, 'fsx') },
      { probe: two, path: path(1, 'fsx') },
    ];
    // A mapping is coherent across hosts at msync and lock boundaries only.
    await useAtRandom(users, { rounds: 300 });
  });

  it('store to and write to one page without undoing each other', async () => {
    const fd1 = await one.call('open', path(0, 'page'), O_RDWR | O_CREAT);
    const fd2 = await two.call('open', path(1, 'page'), O_RDWR);
    await one.call('write', fd1, Buffer.alloc(4096), 0);
    const map = await one.call('mmap', fd1, 4096);
    for (let round = 1; round <= 20; round += 1) {
      const value = Buffer.of(round);
      await one.call('store', map, 0, value);
      await two.call('write', fd2, value, 100);
      await one.call('msync', map);
      for (const offset of [0, 100]) {
        expect(Buffer.from(await one.call('read', fd1, offset, 1))).toEqual(value);
        expect(Buffer.from(await two.call('read', fd2, offset, 1))).toEqual(value);
      }
    }
  });

  it('hand a directory on, and back, by moving it', async () => {
    for (const name of ['new/job/part', 'work', 'done'])
      await fs.mkdir(path(1, name), { recursive: true });
    await fs.rename(path(0, 'new/job'), path(0, 'work/job'));
    await fs.rename(path(1, 'work/job'), path(1, 'done/job'));
    await fs.rename(path(0, 'done/job'), path(0, 'work/job'));
    expect(await fs.readdir(path(1, 'work/job'))).toEqual(['part']);
  });

  it('get each name once from a listing whose entries they rename', async () => {
    const files = 300;
    await fs.mkdir(path(0, 'listed'));
    for (let at = 0; at < files; at++) await fs.writeFile(path(0, `listed/${at}`), '');
    let seen = 0;
    for await (const { name } of await fs.opendir(path(0, 'listed'))) {
      if (++seen > files) break;
      await fs.rename(path(0, `listed/${name}`), path(0, `listed/${name}.old`));
    }
    expect(seen).toBe(files);
  });

  it('leave a user no rights over an open file that the other has given to root', async () => {
    const user = new Probe({ uid: 1000, gid: 1000 });
    onTestFinished(() => user.close());
    await fs.writeFile(path(0, 'given'), '');
    await fs.chown(path(0, 'given'), 1000, 1000);
    await one.call('setxattr', path(0, 'given'), 'trusted.note', Buffer.from('x'));
    expect(await user.call('listxattr', path(1, 'given'))).toEqual([]);
    expect(await two.call('listxattr', path(1, 'given'))).toEqual(['trusted.note']);
    const fd = await user.call('open', path(1, 'given'), O_RDWR);
    await user.call('fchmod', fd, 0o600);
    await fs.chown(path(0, 'given'), 0, 0);
    await expect(user.call('fchmod', fd, 0o4777)).rejects.toMatchObject({ code: 'EPERM' });
    await expect(user.call('futimes', fd, 1, 1)).rejects.toMatchObject({ code: 'EPERM' });
  });

  it('see each name as soon as the other has made, moved or removed it', async () => {
    await fs.mkdir(path(0, 'd'));
    await fs.writeFile(path(1, 'd/a'), 'a');
    expect(await fs.readdir(path(0, 'd'))).toEqual(['a']);
    await fs.rename(path(0, 'd/a'), path(0, 'd/b'));
    expect(await fs.readFile(path(1, 'd/b'), 'utf8')).toBe('a');
    await expect(fs.stat(path(1, 'd/a'))).rejects.toMatchObject({ code: 'ENOENT' });
    await fs.unlink(path(1, 'd/b'));
    await fs.rmdir(path(0, 'd'));
    await expect(fs.stat(path(1, 'd'))).rejects.toMatchObject({ code: 'ENOENT' });
  });

  it('have one order of all calls on a few names that explains every answer', {
    timeout: 0,
  }, async () => {
    // As long as wanted by hand: HOLDFAST_NAME_ROUNDS=1000, HOLDFAST_SEED to begin elsewhere.
    const rounds = Number(process.env['HOLDFAST_NAME_ROUNDS'] ?? 2);
    for (let seed = SEED; seed < SEED + rounds; seed += 1) {
      await fs.mkdir(path(0, `names-${seed}`));
      const directories = [0, 1, 0, 1].map((host) => path(host, `names-${seed}`));
      const answers = await callAtOnce(directories, { seed, calls: 60 });
      expect(unexplained(answers), `HOLDFAST_SEED=${seed}`).toBeUndefined();
    }
  });

  it('find a file that is replaced all the time, whole', async () => {
    let isReplacing = true;
    const replace = async () => {
      await fs.writeFile(path(0, 'replaced.new'), 'whole');
      await fs.rename(path(0, 'replaced.new'), path(0, 'replaced'));
    };
    await replace();
    const replacing = (async () => {
      while (isReplacing) await replace();
    })();
    try {
      for (let round = 0; round < 100; round += 1) {
        expect(await fs.readFile(path(1, 'replaced'), 'utf8')).toBe('whole');
      }
    } finally {
      isReplacing = false;
      await replacing;
    }
  });

  it('can keep the changes of an overlay file system', async () => {
    const [base, merged] = [path(1, 'overlay'), path(1, 'overlay/merged')];
    for (const name of ['lower', 'upper', 'work', 'merged']) {
      await fs.mkdir(join(base, name), { recursive: true });
    }
    for (const name of ['removed', 'moved', 'changed']) {
      await fs.writeFile(join(base, 'lower', name), 'lower');
    }
    const layers = `lowerdir=${base}/lower,upperdir=${base}/upper,workdir=${base}/work`;
    await run('mount', ['-t', 'overlay', 'overlay', '-o', layers, merged]);
    try {
      await fs.unlink(join(merged, 'removed'));
      await fs.rename(join(merged, 'moved'), join(merged, 'here'));
      await fs.appendFile(join(merged, 'changed'), ' and upper');
      expect((await fs.readdir(merged)).sort()).toEqual(['changed', 'here']);
      expect(await fs.readFile(join(merged, 'changed'), 'utf8')).toBe('lower and upper');
    } finally {
      await run('umount', [merged]);
    }
    expect((await fs.lstat(path(0, 'overlay/upper/removed'))).isCharacterDevice()).toBe(true);
    expect(await fs.readFile(path(0, 'overlay/lower/changed'), 'utf8')).toBe('lower');
  });

  it('take the capabilities of a program that is changed, as a local disk does', async () => {
    const program = (host: number) => path(host, 'program');
    // cap_net_raw+ep: struct vfs_cap_data of linux/capability.h
    const capabilities = Buffer.from(`0100000200200000${'00'.repeat(12)}`, 'hex');
    const has = async () => (await two.call('listxattr', program(1))).length > 0;
    const changes: Record<string, () => Promise<unknown>> = {
      write: () => fs.appendFile(program(1), 'x'),
      owner: () => fs.chown(program(1), 1, 1),
      length: () => fs.truncate(program(1), 1),
      anew: () => fs.writeFile(program(1), ''),
      mode: () => fs.chmod(program(1), 0o700),
    };
    const kept: string[] = [];
    for (const [name, change] of Object.entries(changes)) {
      await fs.writeFile(program(0), 'program');
      await one.call('setxattr', program(0), 'security.capability', capabilities);
      expect(await has()).toBe(true);
      await change();
      if (await has()) kept.push(name);
    }
    expect(kept).toEqual(['mode']);
  });

  it('reserve more space in one call than one command takes', async () => {
    const length = 1.5 * LIMITS.allocateBytesMax;
    const fd = await one.call('open', path(0, 'image'), O_RDWR | O_CREAT);
    await one.call('fallocate', fd, 0, 0, length);
    const { size, blocks } = await two.call('stat', path(1, 'image'));
    expect([size, blocks * 512n]).toEqual([BigInt(length), BigInt(length)]);
    await one.call('close', fd);
    await fs.unlink(path(1, 'image'));
  });

  it('cannot both make a name exclusively', async () => {
    for (let round = 0; round < 10; round += 1) {
      const attempts = [0, 1].map((host) =>
        fs.writeFile(path(host, `x${round}`), `${host}`, { flag: 'wx' }),
      );
      const outcomes = await Promise.allSettled(attempts);
      expect(outcomes.filter(({ status }) => status === 'fulfilled').length).toBe(1);
    }
  });

  it('append without losing a line', async () => {
    const append = async (probe: Probe, host: number) => {
      const fd = await probe.call('open', path(host, 'log'), O_WRONLY | O_CREAT | O_APPEND);
      for (let line = 0; line < 100; line += 1) {
        await probe.call('write', fd, Buffer.from(`${host} ${line}\n`), null);
      }
      await probe.call('close', fd);
    };
    await Promise.all([append(one, 0), append(two, 1)]);
    const lines = (await fs.readFile(path(0, 'log'), 'utf8')).split('\n').slice(0, -1);
    expect(lines.length).toBe(200);
    expect(lines.filter((line) => line.startsWith('0'))).toEqual(
      Array.from({ length: 100 }, (_, n) => `0 ${n}`),
    );
  });

  it('keep each other out with locks, until the lock or its holder is gone', async () => {
    const fd1 = await one.call('open', path(0, 'locked'), O_RDWR | O_CREAT);
    const fd2 = await two.call('open', path(1, 'locked'), O_RDWR | O_CREAT);
    await one.call('lock', fd1, 'set', 'write', 0, 10);
    await expect(two.call('lock', fd2, 'set', 'write', 5, 1)).rejects.toMatchObject({
      code: 'EAGAIN',
    });
    expect(await two.call('lock', fd2, 'get', 'write', 0, 0)).toMatchObject({
      type: 1,
      start: 0,
      length: 10,
      pid: 0,
    });
    const waiting = two.call('lock', fd2, 'wait', 'write', 0, 0);
    await one.close();
    await waiting;
    await two.call('close', fd2);
    one = new Probe();
  });

  it.each([
    { how: 'flock', where: 'another host', host: 1 },
    { how: 'flock', where: 'the same host', host: 0 },
    { how: 'F_OFD_SETLK', where: 'another host', host: 1 },
    { how: 'F_OFD_SETLK', where: 'the same host', host: 0 },
  ])('hand a lock of $how over to $where as soon as the file is closed', async ({ how, host }) => {
    const tryLock = (probe: Probe, fd: number) =>
      how === 'flock'
        ? probe.call('flock', fd, LOCK_EX | LOCK_NB)
        : probe.call('lock', fd, 'setOfFile', 'write', 0, 0);
    const here = await one.call('open', path(0, 'handed'), O_RDWR | O_CREAT);
    const there = await two.call('open', path(host, 'handed'), O_RDWR);
    const other = await one.call('open', path(1, 'other'), O_RDWR | O_CREAT);
    await tryLock(one, here);
    const mapping = await one.call('mmap', here, 4096);
    await one.call('close', here);
    await expect(tryLock(two, there)).rejects.toMatchObject({ code: 'EAGAIN' });
    // The end of the mapping closes the file for good, of which no kernel waits for the mount to hear.
    const daemon = await cluster.peer(0).mountDaemonPid();
    process.kill(daemon, 'SIGSTOP');
    const goOn = async () => {
      try {
        // A refusal would have come before these are done.
        for (let round = 0; round < 10; round += 1) {
          await one.call('flock', other, LOCK_EX);
          await one.call('flock', other, LOCK_UN);
        }
      } finally {
        process.kill(daemon, 'SIGCONT');
      }
    };
    await one.call('munmap', mapping);
    const [taken] = await Promise.allSettled([tryLock(two, there), goOn()]);
    expect(taken).toMatchObject({ status: 'fulfilled' });
    await two.call('close', there);
    await one.call('close', other);
  });

  it.each([
    ['on two hosts', 1],
    ['on one host', 0],
  ])(
    'tell one of two programs that would wait for each other for ever, %s',
    async (_where, host) => {
      const [first, second] = [
        { probe: one, fd: await one.call('open', path(0, 'circle'), O_RDWR | O_CREAT), at: 0 },
        { probe: two, fd: await two.call('open', path(host, 'circle'), O_RDWR | O_CREAT), at: 1 },
      ] as const;
      for (const { probe, fd, at } of [first, second]) {
        await probe.call('lock', fd, 'set', 'write', at, 1);
      }
      const outcomes = await Promise.all(
        [first, second].map(async ({ probe, fd, at }) => {
          try {
            await probe.call('lock', fd, 'wait', 'write', 1 - at, 1);
            return 'locked';
          } catch (error) {
            // Who was told gives way.
            await probe.call('lock', fd, 'set', 'unlock', at, 1);
            return (error as { code?: string }).code;
          }
        }),
      );
      expect(new Set(outcomes)).toEqual(new Set(['EDEADLK', 'locked']));
      await Promise.all([first, second].map(({ probe, fd }) => probe.call('close', fd)));
    },
  );

  it('hide kills of their mount daemons from running programs', { timeout: 300_000 }, async () => {
    const locked = await one.call('open', path(0, 'kept'), O_RDWR | O_CREAT);
    await one.call('lock', locked, 'setOfFile', 'write', 0, 0);
    await one.call('flock', locked, LOCK_EX);
    const other = await two.call('open', path(1, 'kept'), O_RDWR);
    const directories = await Promise.all(
      [0, 1].map((host) => fs.mkdtemp(path(host, `workload-${host}-`))),
    );
    const workloads = directories.map((directory) => new ProbeWorkload(directory));
    for (let kills = 0; kills < 3; kills += 1) {
      await Promise.all(workloads.map((workload) => workload.more(2)));
      for (const host of [0, 1]) {
        const pid = await cluster.peer(host).mountDaemonPid();
        process.kill(pid, 'SIGKILL');
        await until(
          'another mount daemon',
          async () => (await cluster.peer(host).mountDaemonPid()) !== pid,
        );
      }
    }
    await Promise.all(workloads.map((workload) => workload.more(2)));
    expect(await Promise.all(workloads.map((workload) => workload.stop()))).toEqual([0, 0]);
    expect(workloads.map(({ errors }) => errors)).toEqual(['', '']);
    const tries = [
      () => two.call('lock', other, 'setOfFile', 'write', 0, 0),
      () => two.call('flock', other, LOCK_EX | LOCK_NB),
    ];
    const isHeld = expect.objectContaining({ code: 'EAGAIN' });
    for (const tryLock of tries) await expect(tryLock()).rejects.toEqual(isHeld);
    await one.call('close', locked);
    for (const tryLock of tries) await tryLock();
  });
});
