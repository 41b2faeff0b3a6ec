/** Clears the way for a new keeper, and mounts its device. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { release } from 'node:os';
import { join } from 'node:path';
import { holderOf, holdsDevice, KEPT_DEVICE } from '../restart/holder.ts';
import { argumentsOf, isMounted, KeeperError, type KeptMount, pidIn, say } from './kept-mount.ts';
import { hideVolumes, unmountUnserved } from './unmounting.ts';

/** max_read: the kernel counts requests in pages, and with those of 16 or 64 KiB would ask for more than the daemon answers. */
const OPTIONS = `nosuid,nodev,fd=${KEPT_DEVICE},rootmode=40000,user_id=0,group_id=0,default_permissions,allow_other,max_read=1048576`;
/** Tries to mount on a loop device. The first makes the kernel add a free one, and another program may take that. */
const LOOP_TRIES = 3;

/** Removes what a killed keeper has left. Throws a KeeperError while any process of an earlier mount lives. */
export async function prepareMount(mount: KeptMount): Promise<void> {
  if (isMounted(mount.mountpoint)) await removeDeadMount(mount);
  refuseBesideDaemon(mount);
  hideVolumes(mount);
}

/** A mount whose keeper and daemon are gone answers ENOTCONN for ever; nothing of it can be saved. */
async function removeDeadMount(mount: KeptMount): Promise<void> {
  const { mountpoint, state } = mount;
  const holder = holderOf(state);
  if (holder !== undefined) {
    const message = `process ${holder.pid} holds ${mountpoint} for an upgrade: 'holdfast run' takes it over`;
    throw new KeeperError('mount.refused', message);
  }
  const daemon = pidIn(mount, 'daemon.pid');
  const owner = [pidIn(mount, 'keeper.pid'), daemon].find((pid) => holdsDevice(pid));
  if (owner !== undefined) {
    const message = `process ${owner} serves ${mountpoint} already: unmount it first`;
    throw new KeeperError('mount.refused', message);
  }
  await say('warn', 'mount.replaced', `unmounting what a killed keeper left at ${mountpoint}`);
  unmountUnserved(mount, daemon);
}

/** A daemon outlives its mount while files are open or changes unsent, and needs its state until then. Throws a KeeperError. */
export function refuseBesideDaemon(mount: KeptMount): void {
  const pid = pidIn(mount, 'daemon.pid');
  // Another process may have that number by now.
  if (pid === undefined || !holdsDevice(pid) || !argumentsOf(pid).includes(mount.state)) return;
  const message = `process ${pid} of an earlier mount at ${mount.mountpoint} has not ended yet: 'holdfast umount' waits for it`;
  throw new KeeperError('mount.refused', message);
}

/** Mounts the device that this process has from the keeper, unless a killed helper has done so. Throws a KeeperError. */
export async function mountKeptDevice(mount: KeptMount): Promise<void> {
  const { mountpoint } = mount;
  if (isMounted(mountpoint)) return;
  if (syncsOnlyBlockDevices()) {
    const refusal = mountOnLoop(mount);
    if (isMounted(mountpoint)) return;
    const message = `cannot mount on a loop device, so sync(2) and syncfs(2) will not wait for this mount: allow loop devices, or use 'sync ${mountpoint}' (${refusal})`;
    await say('warn', 'sync.unheard', message);
  }
  const refusal = runMount(['-t', 'fuse.holdfast', '-o', OPTIONS, 'holdfast', mountpoint]);
  if (refusal === undefined) return;
  const message = `cannot mount at ${mountpoint}: a directory and the right to mount (root, CAP_SYS_ADMIN) are needed (${refusal})`;
  throw new KeeperError('mount.failed', message);
}

/** Whether this kernel passes sync(2) and syncfs(2) on to a mount on a block device, and to no other. */
function syncsOnlyBlockDevices(): boolean {
  const [major = 0, minor = 0] = release().split(/\D/).map(Number);
  const version = major * 1000 + minor;
  return version >= 6_018 && version < 7_004;
}

/** Mounts on an empty loop device, which nobody reads and which goes with the mount. Returns as {@link runMount}. */
function mountOnLoop({ state, mountpoint }: KeptMount): string | undefined {
  const file = join(state, 'device');
  try {
    writeFileSync(file, '');
  } catch (error) {
    return String(error);
  }
  let refusal: string | undefined = '';
  for (let tries = 0; tries < LOOP_TRIES && refusal !== undefined; tries++) {
    makeLoopNodes();
    refusal = runMount(['-t', 'fuseblk.holdfast', '-o', `loop,${OPTIONS}`, file, mountpoint]);
  }
  rmSync(file, { force: true });
  return refusal;
}

/** A container's /dev has no loop devices. */
function makeLoopNodes(): void {
  const make = (name: string, numbers: () => string[]): void => {
    const path = `/dev/${name}`;
    if (!existsSync(path)) spawnSync('mknod', ['-m', '600', path, ...numbers()]);
  };
  make('loop-control', () => ['c', '10', '237']);
  try {
    for (const name of readdirSync('/sys/block').filter((one) => one.startsWith('loop')))
      make(name, () => ['b', ...readFileSync(`/sys/block/${name}/dev`, 'utf8').trim().split(':')]);
  } catch {
    // There is no /sys, or a device has just gone. The mount tells whether that matters.
  }
}

/** Runs mount(8). Returns undefined when that has worked, and else its complaint. Throws a KeeperError when it is missing. */
function runMount(args: readonly string[]): string | undefined {
  // -i: no program for the type; the kernel is told the descriptor itself.
  const { status, stderr, error } = spawnSync('mount', ['-i', ...args], {
    stdio: ['ignore', 'ignore', 'pipe', KEPT_DEVICE],
    encoding: 'utf8',
  });
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') {
    const message =
      "the program 'mount' is missing: install it (util-linux or busybox) on the host, or in the image";
    throw new KeeperError('mount.failed', message);
  }
  return status === 0 ? undefined : (error?.message ?? stderr.trim());
}
