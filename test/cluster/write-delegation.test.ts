import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { constants } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { memoryDirectoryOfKeeper } from '../../packages/fuse-mount/src/restart/restart.ts';
import { mountedHere } from '../../packages/host/src/mounts/mount-target.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { isLinuxFrom } from '../posix/support/linux-version.ts';
import { Probe } from '../posix/support/probe.ts';

const KIB = 1024;
/** statfs(2). */
const TMPFS_MAGIC = 0x0102_1994;

// Synchronous calls are fine here: the mounts are served by other processes.
describe('a volume that one host holds', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.untilSettled();
  });
  afterAll(async () => {
    await cluster?.close();
  });

  /** Makes a volume and has the first host hold it; gives its paths there and on the second host. */
  async function held(
    name: string,
    ...options: string[]
  ): Promise<{ here: string; there: string }> {
    await cluster.peer(0).holdfast('volume', 'create', name, ...options);
    const here = join(cluster.peer(0).mountPath, name);
    const holds = (): Promise<number> =>
      cluster.peer(0).mountMetric('holdfast_mount_delegated_volumes');
    const before = await holds();
    await until(`${name} is held`, async () => {
      fs.writeFileSync(join(here, 'first'), 'x');
      return (await holds()) > before;
    });
    return { here, there: join(cluster.peer(1).mountPath, name) };
  }

  it('is given back by the next daemon, though no program has used that one', async () => {
    const { here, there } = await held('idle');
    const peer = cluster.peer(0);
    await until('all is closed and sent', async () => {
      const open = await peer.mountMetric('holdfast_mount_open_files');
      return open + (await peer.mountMetric('holdfast_mount_unsent_changes')) === 0;
    });
    process.kill(await peer.mountDaemonPid(), 'SIGKILL');
    await fs.promises.appendFile(join(there, 'first'), 'y');
    expect(await peer.mountMetric('holdfast_mount_recalls_total')).toBeGreaterThan(0);
    expect(fs.readFileSync(join(here, 'first'), 'utf8')).toBe('xy');
  });

  it('counts in its space what was just written and removed', async () => {
    const { here } = await held('space');
    const files = (): number => fs.statfsSync(here).ffree;
    const blocks = (): number => {
      const { blocks, bfree } = fs.statfsSync(here);
      return blocks - bfree;
    };
    const before = { files: files(), blocks: blocks() };
    for (let i = 1; i <= 20; i++) {
      fs.writeFileSync(join(here, `f${i}`), Buffer.alloc(8 * KIB));
      expect(before.files - files()).toBe(i);
      // Both figures are rounded down.
      expect(Math.abs(blocks() - before.blocks - 2 * i)).toBeLessThanOrEqual(1);
    }
  });

  it('has the kernel remember that a name is absent, until another host makes it', async () => {
    const { here, there } = await held('absent');
    const lookups = (): Promise<number> =>
      cluster.peer(0).mountMetric('holdfast_mount_request_seconds_count{op="lookup"}');
    const before = await lookups();
    for (let i = 0; i < 1_000; i++) expect(fs.existsSync(join(here, 'wanted'))).toBe(false);
    expect((await lookups()) - before).toBeLessThan(500);
    expect(fs.existsSync(join(here, 'wanted'))).toBe(false);
    fs.writeFileSync(join(there, 'wanted'), 'made');
    expect(fs.readFileSync(join(here, 'wanted'), 'utf8')).toBe('made');
  });

  it('lets its programs test locks, wait for them and hand them over without a commit for each', {
    tags: 'long',
  }, async () => {
    const { here, there } = await held('locks');
    const programs = await Promise.all(
      [new Probe(), new Probe()].map(async (probe) => {
        onTestFinished(() => probe.close());
        return { probe, fd: await probe.call('open', join(here, 'first'), fs.constants.O_RDWR) };
      }),
    );
    const [one, two] = programs as [(typeof programs)[0], (typeof programs)[0]];
    const commits = (): Promise<number> => cluster.metric('holdfast_raft_propose_seconds_count');
    const before = await commits();
    await one.probe.call('lock', one.fd, 'set', 'write', 0, 1);
    for (let round = 0; round < 200; round++) {
      const [owner, other] = round % 2 === 0 ? [one, two] : [two, one];
      await owner.probe.call('write', owner.fd, Buffer.of(round), 0);
      expect(await other.probe.call('lock', other.fd, 'get', 'write', 0, 1)).toMatchObject({
        type: 1,
      });
      const waiting = other.probe.call('lock', other.fd, 'wait', 'write', 0, 1);
      await owner.probe.call('write', owner.fd, Buffer.of(round), 1);
      await Promise.all([waiting, owner.probe.call('lock', owner.fd, 'set', 'unlock', 0, 1)]);
    }
    expect((await commits()) - before).toBeLessThan(200);

    await two.probe.call('lock', two.fd, 'set', 'write', 1, 1);
    const crossing = programs.map(({ probe, fd }, at) =>
      probe.call('lock', fd, 'wait', 'write', 1 - at, 1),
    );
    await expect(Promise.race(crossing)).rejects.toMatchObject({ code: 'EDEADLK' });
    const outside = new Probe();
    onTestFinished(() => outside.close());
    const fd = await outside.call('open', join(there, 'first'), fs.constants.O_RDWR);
    await expect(outside.call('lock', fd, 'set', 'write', 0, 1)).rejects.toMatchObject({
      code: 'EAGAIN',
    });
    // The one who was told gives way, and then the other.
    await Promise.allSettled(programs.map(({ probe, fd }) => probe.call('close', fd)));
    await outside.call('lock', fd, 'wait', 'write', 0, 2);
  });

  it('is held in parts by hosts that work side by side below one directory, up to its quota', {
    tags: 'long',
  }, async () => {
    await cluster.peer(0).holdfast('volume', 'create', 'tasks', '--size', '16M');
    const hosts = [cluster.peer(1), cluster.peer(2)];
    const tasks = hosts.map(({ mountPath }, task) => join(mountPath, 'tasks', 'jobs', `${task}`));
    for (const task of tasks) fs.mkdirSync(task, { recursive: true });
    let files = 0;
    let roundsHeld = 0;
    await until('both hold their directory, and keep it', async () => {
      files += 1;
      for (const task of tasks) fs.writeFileSync(join(task, `f${files}`), `${files}`);
      const holds = await Promise.all(
        hosts.map((one) => one.mountMetric('holdfast_mount_delegated_directories')),
      );
      roundsHeld = holds.every((count) => count > 0) ? roundsHeld + 1 : 0;
      return roundsHeld === 3;
    });
    const top = join(cluster.peer(0).mountPath, 'tasks');
    const large = tasks.map((task) => fs.openSync(join(task, 'f1'), 'a'));
    expect(() => {
      for (let turn = 0; turn < 256; turn++)
        fs.writeSync(large[turn % 2] as number, Buffer.alloc(64 * KIB));
    }).toThrow('ENOSPC');
    for (const descriptor of large) fs.fsyncSync(descriptor);
    const written = large.reduce((sum, descriptor) => sum + fs.fstatSync(descriptor).size, 0);
    for (const descriptor of large) fs.closeSync(descriptor);
    expect(Math.floor(written / (64 * KIB))).toBe(255);
    fs.renameSync(join(top, 'jobs'), join(top, 'done'));
    for (const task of ['0', '1'])
      expect(fs.readdirSync(join(top, 'done', task))).toHaveLength(files);
  });

  it('has space under its quota for what takes the place of a file that was just removed', async () => {
    const { here, there } = await held('tight', '--size', '3M', '--inodes', '3');
    fs.readdirSync(there);
    for (let round = 0; round < 10; round++) {
      fs.writeFileSync(join(here, 'large'), Buffer.alloc(2048 * KIB));
      fs.unlinkSync(join(here, 'large'));
    }
    expect(() => fs.writeFileSync(join(here, 'large'), Buffer.alloc(3072 * KIB))).toThrow('ENOSPC');
  });

  it('has that space too when another host has just looked the file up', async (test) => {
    test.skip(!isLinuxFrom('6.18'), 'before Linux 6.18 a mount cannot make the kernel forget it');
    await cluster.peer(0).holdfast('volume', 'create', 'seen', '--size', '64K');
    onTestFinished(async () => {
      await cluster.peer(0).holdfast('volume', 'rm', 'seen', '--force');
    });
    const on = (peer: number): string => join(cluster.peer(peer).mountPath, 'seen', 'file');
    const bytes = randomBytes(48 * KIB);
    fs.writeFileSync(on(0), bytes);
    fs.statSync(on(1));
    fs.unlinkSync(on(0));
    fs.writeFileSync(on(0), bytes);
    expect(fs.readFileSync(on(1))).toEqual(bytes);
  });

  it('is held file by file by hosts that each write a log in one directory', async () => {
    await cluster.peer(0).holdfast('volume', 'create', 'logs');
    const hosts = [cluster.peer(1), cluster.peer(2)];
    const holds = () =>
      Promise.all(hosts.map((one) => one.mountMetric('holdfast_mount_delegated_volumes')));
    const before = await holds();
    const logs = hosts.map(({ mountPath, name }) =>
      fs.openSync(join(mountPath, 'logs', name), 'a'),
    );
    let written = '';
    const append = (): void => {
      const line = `${written.length}\n`;
      for (const log of logs) fs.writeSync(log, line);
      written += line;
    };
    await until('both hold their file', async () => {
      for (let i = 0; i < 4; i++) append();
      return (await holds()).every((count, host) => count > (before[host] ?? 0));
    });
    append();
    const top = join(cluster.peer(0).mountPath, 'logs');
    const listed = fs.readdirSync(top);
    const stillHeld = await holds();
    append();
    expect(listed).toEqual(['h2', 'h3']);
    expect(stillHeld).toEqual(before.map((count) => count + 1));
    expect(fs.statSync(join(top, 'h2')).size).toBe(written.length);
    expect(fs.readFileSync(join(top, 'h2'), 'utf8')).toBe(written);
    fs.renameSync(join(top, 'h3'), join(top, 'h3.1'));
    append();
    expect(fs.readFileSync(join(top, 'h3.1'), 'utf8')).toBe(written);
    for (const log of logs) fs.closeSync(log);
  });

  it('is left to it by a host whose task has finished', { tags: 'long' }, async () => {
    const { here, there } = await held('finished');
    const holds = (host: number) =>
      cluster.peer(host).mountMetric('holdfast_mount_delegated_volumes');
    const [withIt, withoutIt] = [await holds(0), await holds(1)];
    let files = 0;
    const workIn = (path: string): void => {
      fs.mkdirSync(path, { recursive: true });
      fs.writeFileSync(join(path, `f${files++}`), 'x');
    };
    await until('both hold a directory', async () => {
      workIn(join(here, 'a'));
      workIn(join(there, 'b'));
      return (await holds(0)) === withIt && (await holds(1)) > withoutIt;
    });
    await until('the second host has made way', async () => {
      workIn(here);
      return (await holds(1)) === withoutIt;
    });
    expect(fs.readdirSync(there, { recursive: true })).toHaveLength(files + 3);
  });

  it('has a synced write of 64 KiB on all three peers when its policy asks for that', async () => {
    const { here } = await held('strict', '--min-replicas', '3');
    const chunks = (): Promise<number> => cluster.metric('holdfast_chunks_stored');
    const before = await chunks();
    for (let i = 0; i < 20; i++)
      fs.appendFileSync(join(here, 'log'), randomBytes(64 * KIB), { flush: true });
    expect((await chunks()) - before).toBeGreaterThanOrEqual(3 * 20);
  });

  it('has its unsent changes in memory, whatever /run lies on, and mounts nothing for that', async () => {
    const descriptors = `/proc/${await cluster.peer(0).mountDaemonPid()}/fd`;
    const log = fs
      .readdirSync(descriptors)
      .map((name) => join(descriptors, name))
      .find((path) => fs.existsSync(path) && fs.readlinkSync(path).endsWith('/session/changes'));
    expect(fs.statfsSync(String(log)).type).toBe(TMPFS_MAGIC);
    expect(mountedHere().filter(({ path }) => path.includes(basename(cluster.root)))).toEqual(
      cluster.peers.map(() => expect.objectContaining({ type: 'fuse.holdfast' })),
    );
  });

  it('puts many writes of 64 KiB into one chunk, and loses none when the mount daemon is killed', async () => {
    const { here, there } = await held('gathered');
    const chunks = (): Promise<number> => cluster.peer(0).metric('holdfast_chunks_stored');
    const before = await chunks();
    const bytes = randomBytes(256 * 64 * KIB);
    const daemon = await cluster.peer(0).mountDaemonPid();
    const file = fs.openSync(join(here, 'log'), 'a');
    for (let at = 0; at < bytes.length; at += 64 * KIB) fs.writeSync(file, bytes, at, 64 * KIB);
    process.kill(daemon, 'SIGKILL');
    fs.fsyncSync(file);
    fs.closeSync(file);
    expect(fs.readFileSync(join(there, 'log')).equals(bytes)).toBe(true);
    expect((await chunks()) - before).toBeLessThan(128);
  });

  it('keeps open files and unsent changes when the next mount daemon cannot read the data disk', {
    tags: 'long',
  }, async () => {
    const { here, there } = await held('no-disk');
    const daemon = await cluster.peer(0).mountDaemonPid();
    const identity = join(cluster.peer(0).dataDirectory, 'identity');
    fs.renameSync(identity, `${identity}.away`);
    onTestFinished(() => fs.renameSync(`${identity}.away`, identity));
    const file = fs.openSync(join(here, 'log'), 'a');
    fs.writeSync(file, 'line');
    process.kill(daemon, 'SIGKILL');
    fs.fsyncSync(file);
    fs.closeSync(file);
    expect(fs.readFileSync(join(there, 'log'), 'utf8')).toBe('line');
  });

  it('keeps what was synced, and tells its programs, when the next mount daemon finds the change log damaged', {
    tags: 'long',
  }, async () => {
    const { here, there } = await held('damaged');
    const peer = cluster.peer(0);
    const daemon = await peer.mountDaemonPid();
    const log = join(memoryDirectoryOfKeeper(peer.mountState, peer.keeperPid), 'session/changes');
    const file = fs.openSync(join(here, 'log'), 'a');
    // Once the file has been opened anew, the kernel fails even the close of the stale one.
    onTestFinished(() => fs.close(file, () => {}));
    // The first sync makes the intent logs, in which the second one stays.
    for (const line of ['one ', 'two']) {
      fs.writeSync(file, line);
      fs.fsyncSync(file);
    }
    process.kill(daemon, 'SIGSTOP');
    const bytes = fs.readFileSync(log);
    fs.writeFileSync(log, bytes.with(2, bytes.readUInt8(2) ^ 0x10));
    process.kill(daemon, 'SIGKILL');
    expect(await fs.promises.readFile(join(there, 'log'), 'utf8')).toBe('one two');
    expect(() => fs.fsyncSync(file)).toThrow(
      expect.objectContaining({ errno: -constants.errno.ESTALE }),
    );
    expect(peer.log('mount')).toContain('changes.damaged');
    expect(await fs.promises.readFile(join(here, 'log'), 'utf8')).toBe('one two');
  });

  it('is unmounted, and leaves no program waiting, when the list of open files is damaged', {
    tags: 'long',
  }, async () => {
    await cluster.volume('listed');
    const peer = cluster.peer(2);
    const daemon = await peer.mountDaemonPid();
    fs.writeFileSync(join(peer.mountState, 'handles'), 'garbage\n');
    process.kill(daemon, 'SIGKILL');
    await until('it is unmounted', () =>
      mountedHere().every(({ path }) => path !== peer.mountPath),
    );
    await peer.stopMount();
    await peer.startMount();
    expect(await fs.promises.readdir(peer.mountPath)).toContain('listed');
  });
});
