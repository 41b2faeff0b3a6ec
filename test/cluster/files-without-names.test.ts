// @module-tag long
/** Files that live without a name: unnamed ones (O_TMPFILE), and removed ones to which the kernel still refers. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { isLinuxFrom } from '../posix/support/linux-version.ts';
import { Probe } from '../posix/support/probe.ts';

const run = promisify(execFile);
const { O_DIRECTORY, O_EXCL, O_RDWR } = fs.constants;
const O_TMPFILE = 0o20000000 | O_DIRECTORY;
const O_PATH = 0o10000000;
const MIB = 2 ** 20;

let cluster: LocalCluster;
let volumes = 0;

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 2 });
});
afterAll(() => cluster?.close());

/** A new volume on both hosts, and a program. Synchronous calls are fine: the mounts are served by other processes. */
async function setUp(...options: readonly string[]) {
  const name = `v${++volumes}`;
  const here = await cluster.volume(name, 0, ...options);
  const there = join(cluster.peer(1).mountPath, name);
  const program = new Probe();
  onTestFinished(() => program.close());
  /** Resolves when the volume has so many inodes beside its root. */
  const untilInodes = (count: number): Promise<void> =>
    until(`${count} inodes in use`, () => {
      const { files, ffree } = fs.statfsSync(there);
      return files - ffree === count + 1;
    });
  return { here, there, program, untilInodes };
}

async function killMountDaemon(): Promise<void> {
  process.kill(await cluster.peer(0).mountDaemonPid(), 'SIGKILL');
}

describe('an unnamed file', () => {
  const skipIfOld = ({ skip }: { skip: (isOld: boolean, why: string) => void }): void =>
    skip(!isLinuxFrom('6.1'), 'before Linux 6.1 FUSE has no O_TMPFILE');

  it('shows nowhere until it is linked, and then whole, also across a kill of the daemon', async (test) => {
    skipIfOld(test);
    const { here, there, program, untilInodes } = await setUp();
    const bytes = randomBytes(300_000);
    fs.mkdirSync(join(here, 'd'));
    const dropped = await program.call('open', here, O_TMPFILE | O_RDWR);
    expect(fs.readdirSync(there)).toEqual(['d']);
    // After some changes the host has the volume to itself, and uses write-back.
    for (let round = 0; round < 20; round++)
      await program.call('close', await program.call('open', here, O_TMPFILE | O_RDWR));
    const linked = await program.call('open', here, O_TMPFILE | O_RDWR);
    await program.call('write', linked, bytes.subarray(0, 1000), 0);
    await killMountDaemon();
    await program.call('write', linked, bytes.subarray(1000), 1000);
    expect(await program.call('fstat', linked)).toMatchObject({ nlink: 0n, size: 300_000n });
    await program.call('linkOpen', linked, join(here, 'd', 'named'));
    for (const fd of [linked, dropped]) await program.call('close', fd);
    await untilInodes(2);
    expect(fs.readFileSync(join(there, 'd', 'named')).equals(bytes)).toBe(true);
  });

  it('cannot be linked after O_EXCL, and takes its mode from the umask or a default ACL', async (test) => {
    skipIfOld(test);
    const { here, program } = await setUp();
    await program.call('umask', 0o077);
    const masked = await program.call('open', here, O_TMPFILE | O_RDWR | O_EXCL, 0o666);
    const link = program.call('linkOpen', masked, join(here, 'named'));
    await expect(link).rejects.toMatchObject({ code: 'ENOENT' });
    await run('setfacl', ['-d', '-m', 'u::rw,u:1000:rw,g::r,o::-', here]);
    const inheriting = await program.call('open', here, O_TMPFILE | O_RDWR, 0o666);
    expect((await program.call('fstat', masked)).mode).toBe(0o100600n);
    expect((await program.call('fstat', inheriting)).mode).toBe(0o100660n);
  });

  it('counts against the quota until it is closed', async (test) => {
    skipIfOld(test);
    const { here, program } = await setUp('--size', '1M');
    for (let round = 0; round < 5; round++) {
      const fd = await program.call('open', here, O_TMPFILE | O_RDWR);
      await program.call('write', fd, randomBytes(0.75 * MIB), 0);
      expect(fs.statfsSync(here).bfree * 4096).toBeLessThanOrEqual(0.25 * MIB);
      await program.call('close', fd);
    }
  });

  it('is freed when its host dies', async (test) => {
    skipIfOld(test);
    const { here, program, untilInodes } = await setUp();
    await program.call('fsync', await program.call('open', here, O_TMPFILE | O_RDWR));
    await untilInodes(1);
    await cluster.peer(0).loseMount();
    await untilInodes(0);
    await cluster.peer(0).startMount();
  });
});

describe('a removed file', () => {
  const skipIfOld = ({ skip }: { skip: (isOld: boolean, why: string) => void }): void =>
    skip(!isLinuxFrom('6.18'), 'before Linux 6.18 a mount cannot make the kernel forget it');

  it('stays for a bind mount and for O_PATH until they end, whichever host removed it, also across a kill of the daemon', async (test) => {
    skipIfOld(test);
    const { here, there, program, untilInodes } = await setUp();
    const names = ['replaced-here', 'replaced-there'];
    for (const name of [...names, 'kept', 'closed']) fs.writeFileSync(join(here, name), 'old');
    const targets = names.map((name) => join(cluster.root, name));
    const unmount = () => run('umount', ['--quiet', ...targets]);
    onTestFinished(() => unmount().then(undefined, () => {}) as Promise<void>);
    for (const name of names) {
      fs.writeFileSync(join(cluster.root, name), '');
      await run('mount', ['--bind', join(here, name), join(cluster.root, name)]);
    }
    const kept = await program.call('open', join(here, 'kept'), O_PATH);
    const closed = await program.call('open', join(here, 'closed'), O_PATH);
    await run('sed', [
      '-i',
      's/old/new/',
      join(here, 'replaced-here'),
      join(there, 'replaced-there'),
    ]);
    for (const name of ['kept', 'closed']) fs.unlinkSync(join(here, name));
    await killMountDaemon();
    await program.call('close', closed);
    // The new daemon has then judged all four files, and found that only one is unused.
    await untilInodes(5);
    const paths = [...targets, `/proc/${program.child.pid}/fd/${kept}`];
    expect(paths.map((path) => fs.readFileSync(path, 'utf8'))).toEqual(['old', 'old', 'old']);
    await unmount();
    await program.call('close', kept);
    await untilInodes(2);
  });

  it('is freed although the kernel still caches names that another host has changed', async (test) => {
    skipIfOld(test);
    const { here, there, untilInodes } = await setUp();
    fs.mkdirSync(join(here, 'd'));
    for (const name of ['a', 'd/b']) fs.writeFileSync(join(here, name), '');
    expect(fs.existsSync(join(here, 'd/absent'))).toBe(false);
    fs.renameSync(join(there, 'a'), join(there, 'moved'));
    fs.unlinkSync(join(here, 'moved'));
    fs.rmSync(join(there, 'd'), { recursive: true });
    await untilInodes(0);
  });
});
