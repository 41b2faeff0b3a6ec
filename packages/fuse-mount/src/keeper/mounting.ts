/**
 * Mounts the keeper's device, by mount(2). From util-linux 2.39 on, mount(8) uses fsopen(2) and drops the '.holdfast' of
 * the type, by which all parts know the mount.
 */
import { rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { release } from 'node:os';
import { join } from 'node:path';
import { getSystemErrorMessage } from 'node:util';
import { openLoopDevice } from '@holdfast/linux/loop-devices';
import { mountFuse } from '../device/mount-fuse.ts';
import { KEPT_DEVICE } from '../restart/holder.ts';
import { isMounted, KeeperError, type KeptMount, say } from './kept-mount.ts';

/** Mounts the device that this process has from the keeper, unless a killed helper has done so. Throws a KeeperError. */
export async function mountKeptDevice(mount: KeptMount): Promise<void> {
  const { mountpoint } = mount;
  if (isMounted(mountpoint)) return;
  if (syncsOnlyBlockDevices()) {
    const refusal = await mountOnLoop(mount).catch(({ message }: Error) => message);
    if (refusal === undefined) return;
    const message = `cannot mount on a loop device, so sync(2) and syncfs(2) will not wait for this mount: allow loop devices, or use 'sync ${mountpoint}' (${refusal})`;
    await say('warn', 'sync.unheard', message);
  }
  const refusal = refusalOf(mountFuse(KEPT_DEVICE, mountpoint));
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

/** Mounts on an empty loop device, which nobody reads and which goes with the mount. Resolves to the kernel's refusal, if any. */
async function mountOnLoop({ state, mountpoint }: KeptMount): Promise<string | undefined> {
  const path = join(state, 'device');
  await using file = await open(path, 'w+');
  rmSync(path);
  const loop = await openLoopDevice(file.fd);
  await using _untilMounted = loop.handle;
  return refusalOf(mountFuse(KEPT_DEVICE, mountpoint, loop.path));
}

function refusalOf(result: number): string | undefined {
  return result === 0 ? undefined : getSystemErrorMessage(result);
}
