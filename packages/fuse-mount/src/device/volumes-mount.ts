/**
 * Makes the second mount, from which containers get their volumes. At the host's mountpoint, set-user-ID programs give no
 * rights and device nodes cannot be opened, because root in any container may have made them. Containers need both, so they use
 * a second mount of the same file system, below a directory that only root can enter. Docker does the same for its local
 * volumes.
 */
import { chmodSync, mkdirSync, readFileSync } from 'node:fs';
import { rmdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MOUNT_FLAG, mount, UMOUNT_FLAG, umount, umountInThread } from '@holdfast/linux/mounts';
import { HoldfastError } from '@holdfast/protocol';

/**
 * Shows the file system at `mountpoint` at `path` as well, with set-user-ID programs and devices; does
 * nothing when it is there already. `stage` is a path that nothing else uses. Sends no request to the file
 * system, so its own daemon may call it. Throws FORBIDDEN without the right to mount.
 */
export function showVolumes(mountpoint: string, path: string, stage: string): void {
  try {
    if (typesAt(path).length === 0) bind(mountpoint, path, stage);
  } finally {
    void cleanUp(mountpoint, path, stage);
  }
}

function bind(mountpoint: string, path: string, stage: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  chmodSync(dirname(path), 0o700); // Docker makes the source of a bind for everyone
  mkdirSync(stage, { recursive: true, mode: 0o700 });
  check(stage, mount(mountpoint, stage, { flags: MOUNT_FLAG.bind }));
  // Other mount namespaces see a mount as it was when it appeared: it must be ready by then.
  check(stage, mount('none', stage, { flags: MOUNT_FLAG.remount | MOUNT_FLAG.bind }));
  check(path, mount(stage, path, { flags: MOUNT_FLAG.bind }));
  // The keeper had unmounted already, so this is the bare directory. This daemon is about to end, and cannot wait.
  if (!hasFuseAt(path)) for (const bare of [path, stage]) umount(bare, UMOUNT_FLAG.detach);
}

/** Unmounts in another thread, since the last unmount of a mount on a block device waits for its daemon. */
async function cleanUp(mountpoint: string, path: string, stage: string): Promise<void> {
  // More than once: an earlier daemon may have been killed before this.
  while (await umountInThread(stage, UMOUNT_FLAG.detach));
  await rmdir(stage).catch(() => {});
  // The keeper may have unmounted by now, and this would keep the file system from ending.
  if (!hasFuseAt(mountpoint)) await umountInThread(path, UMOUNT_FLAG.detach);
}

function hasFuseAt(path: string): boolean {
  return typesAt(path).some((type) => type.startsWith('fuse'));
}

/** The types of the file systems that are mounted at a path. */
function typesAt(path: string): string[] {
  const shown = path.replaceAll('\\', String.raw`\134`).replaceAll(' ', String.raw`\040`);
  const lines = readFileSync('/proc/self/mounts', 'utf8').split('\n');
  const mounts = lines.map((line) => line.split(' '));
  return mounts.filter(([, where]) => where === shown).map(([, , type = '']) => type);
}

function check(path: string, result: number): void {
  if (result === 0) return;
  const message = `cannot mount at ${path} (errno ${-result}); root and CAP_SYS_ADMIN are needed`;
  throw new HoldfastError('FORBIDDEN', message);
}
