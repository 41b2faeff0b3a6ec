import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keeperCommand } from '@holdfast/fuse-mount/keeper';
import { expect, it, onTestFinished, vi } from 'vitest';
import { endKeeper, endOrphanedMount, startKeeper } from '../../packages/host/src/mounts/keeper.ts';
import {
  daemonPid,
  type MountPoint,
  volumesPath,
} from '../../packages/host/src/mounts/mount-point.ts';

function place(): { root: string; mountpoint: string } {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-keeper-'));
  const mountpoint = join(root, 'mnt');
  mkdirSync(mountpoint);
  onTestFinished(() => {
    spawnSync('umount', ['-l', mountpoint]);
    rmSync(root, { recursive: true });
  });
  return { root, mountpoint };
}

/** Runs a keeper to its end. The daemon and the tools are shell scripts; a tool finds the real one as `real`. */
function keep(daemon: string, tools: Readonly<Record<string, string>>) {
  const { root, mountpoint } = place();
  for (const [name, script] of Object.entries(tools)) {
    const real = `real() { PATH=\${PATH#*:} ${name} "$@"; }`;
    writeFileSync(join(root, name), `#!/bin/sh\n${real}\n${script}\n`, { mode: 0o755 });
  }
  const args = [...keeperCommand(mountpoint, join(root, 'state')), 'sh', '-c', daemon];
  const env = { ...process.env, PATH: `${root}:${process.env['PATH']}` };
  const { status, stdout } = spawnSync('sh', args, { cwd: root, env, encoding: 'utf8' });
  return { status, stdout, isMounted: readFileSync('/proc/mounts', 'utf8').includes(root) };
}

it('ends at a SIGTERM that comes while it mounts again', () => {
  // Ctrl-C kills a daemon that is still loading.
  const daemon = 'echo started; mkdir once || exit 78; exit 130';
  const umount = 'real "$@" || exit; case $2 in */mnt) kill $(cat state/keeper.pid) ;; esac';
  expect(keep(daemon, { umount })).toEqual({ status: 0, stdout: 'started\n', isMounted: false });
});

it('runs its helper again when that is killed', () => {
  const mount = 'if mkdir once; then kill -KILL $PPID; else real "$@"; fi';
  const daemon = 'grep -q " $PWD/mnt fuse" /proc/mounts && echo mounted; exit 78';
  expect(keep(daemon, { mount, stat: 'echo tmpfs' })).toEqual({
    status: 78,
    stdout: 'mounted\n',
    isMounted: false,
  });
});

it('goes on with the disk when it cannot open its tmpfs', () => {
  const mount = 'if [ "$2" = tmpfs ]; then rmdir "$6"; else real "$@"; fi';
  const daemon = 'umount -l mnt; [ -L state/memory ] || echo disk';
  expect(keep(daemon, { mount, stat: 'echo ext2/ext3' })).toEqual({
    status: 0,
    stdout: 'disk\n',
    isMounted: false,
  });
});

it('is not taken to have mounted because a killed keeper left its mount', async () => {
  const { root, mountpoint } = place();
  const stateDirectory = join(root, 'state');
  spawnSync('sh', [...keeperCommand(mountpoint, stateDirectory), 'sh', '-c', 'kill -KILL $PPID']);
  const started = startKeeper({ path: mountpoint, stateDirectory }, ['-c', 'exit 78']);
  await expect(started).rejects.toThrow(/mounting at .* failed/);
});

/** Leaves a daemon whose keeper was killed. It ends with its input, and sends nothing unless it gets USR2. */
async function orphan() {
  const { root, mountpoint } = place();
  const stateDirectory = join(root, 'state');
  const script = `trap 'echo >"$0/sent"; exit' USR2
    until [ -s "$0/daemon.pid" ]; do :; done; kill -KILL $PPID; cat <&7 3>&- & wait`;
  const args = [...keeperCommand(mountpoint, stateDirectory), 'sh', '-c', script, stateDirectory];
  const keeper = spawn('sh', args, {
    stdio: [...Array<'ignore'>(7).fill('ignore'), 'pipe'],
  });
  const endDaemon = (): void => void keeper.stdio.at(7)?.destroy();
  onTestFinished(endDaemon);
  await once(keeper, 'exit');
  return { mount: { path: mountpoint, stateDirectory }, endDaemon };
}

it('names the loss when the daemon of a killed keeper ends without having sent all', async () => {
  const { mount, endDaemon } = await orphan();
  const ended = endKeeper(mount);
  endDaemon();
  await expect(ended).rejects.toThrow(/may not have got its last changes/);
});

it('leaves its state to the daemon of a killed keeper that is unmounted, and may still send', async () => {
  const { mount } = await orphan();
  spawnSync('umount', ['-c', '-l', mount.path]);
  const args = [...keeperCommand(mount.path, mount.stateDirectory), 'true'];
  expect(spawnSync('sh', args, { encoding: 'utf8' }).stderr).toMatch(/has not ended yet/);
});

it('cuts off what keeps the daemon of a killed keeper, when it is told to hurry', async () => {
  const { mount } = await orphan();
  const hurry = new AbortController();
  const ended = endOrphanedMount(mount, hurry.signal);
  hurry.abort();
  await expect(ended).resolves.toBeUndefined();
  expect(daemonPid(mount)).toBeUndefined();
});

it('names no loss when all was sent, though the next keeper has cleared the state by then', async () => {
  const { mount } = await orphan();
  const daemon = String(daemonPid(mount));
  const ended = endKeeper(mount);
  // Without a turn of the event loop, so that all this lies between two looks at the daemon.
  const script = `while grep -qF " $1 " /proc/mounts; do :; done; kill -USR2 $0
    while [ -e /proc/$0/fd/3 ]; do :; done`;
  spawnSync('sh', ['-c', script, daemon, mount.path]);
  const next = [
    ...keeperCommand(mount.path, mount.stateDirectory),
    'umount',
    '-c',
    '-l',
    mount.path,
  ];
  expect(spawnSync('sh', next).status).toBe(0);
  await expect(ended).resolves.toBeUndefined();
});

it.each([
  ['umount', endKeeper],
  [
    'the stop of a host',
    (mount: MountPoint) => endOrphanedMount(mount, new AbortController().signal),
  ],
])('removes a mount whose keeper and daemon are dead at %s, and names the loss', async (_, end) => {
  const { root, mountpoint } = place();
  vi.stubEnv('HOLDFAST_RUNTIME', root);
  const mount = { path: mountpoint, stateDirectory: join(root, 'state') };
  const volumes = volumesPath(mount);
  mkdirSync(volumes, { recursive: true });
  onTestFinished(() => {
    vi.unstubAllEnvs();
    spawnSync('umount', ['-l', volumes]);
  });
  spawnSync('sh', [
    ...keeperCommand(mountpoint, mount.stateDirectory),
    'sh',
    '-c',
    'kill -KILL $PPID',
  ]);
  execFileSync('mount', ['-c', '--bind', mountpoint, volumes]);
  await expect(end(mount)).rejects.toThrow(/may not have got its last changes/);
  expect(readFileSync('/proc/mounts', 'utf8')).not.toContain(root);
});
