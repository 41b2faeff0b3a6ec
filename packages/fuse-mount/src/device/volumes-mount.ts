/**
 * Makes the second mount, from which containers get their volumes. At the host's mountpoint, set-user-ID programs give no
 * rights and device nodes cannot be opened, because root in any container may have made them. Containers need both, so they use
 * a second mount of the same file system, below a directory that only root can enter. Docker does the same for its local
 * volumes.
 */
import { chmodSync, mkdirSync, readFileSync, rmdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { MOUNT_FLAG, mount, UMOUNT_FLAG, umount } from './native.ts';

/**
 * Shows the file system at `mountpoint` at `path` as well, with set-user-ID programs and devices; does
 * nothing when it is there already. `stage` is a path that nothing else uses. Sends no request to the file
 * system, so its own daemon may call it. Throws FORBIDDEN without the right to mount.
 */
export function showVolumes(mountpoint: string, path: string, stage: string): void {
  while (umount(stage, UMOUNT_FLAG.detach) === 0); // left by a daemon that was killed in this function
  if (typesAt(path).length > 0) return;
  mkdirSync(path, { recursive: true, mode: 0o700 });
  chmodSync(dirname(path), 0o700); // Docker makes the source of a bind for everyone
  mkdirSync(stage, { recursive: true, mode: 0o700 });
  check(stage, mount(mountpoint, stage, { flags: MOUNT_FLAG.bind }));
  try {
    // Other mount namespaces see a mount as it was when it appeared: it must be ready by then.
    check(stage, mount('none', stage, { flags: MOUNT_FLAG.remount | MOUNT_FLAG.bind }));
    check(path, mount(stage, path, { flags: MOUNT_FLAG.bind }));
  } finally {
    umount(stage, UMOUNT_FLAG.detach);
    rmdirSync(stage);
  }
  // The keeper may have unmounted by now. This is the bare directory then, or keeps the file system from ending.
  if (!typesAt(mountpoint).some((type) => type.startsWith('fuse')))
    umount(path, UMOUNT_FLAG.detach);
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
