/** Mounts and unmounts the FUSE device. */
import { closeSync, openSync } from 'node:fs';
import { UMOUNT_FLAG, umount } from '@holdfast/linux/mounts';
import { HoldfastError } from '@holdfast/protocol';
import { mountFuse } from './mount-fuse.ts';

const EBUSY = 16;

/**
 * Opens /dev/fuse and mounts it; returns the descriptor. The mount dies when its last copy is closed. Throws
 * NOT_FOUND without /dev/fuse, FORBIDDEN without the right to mount.
 */
export function mountDevice(mountpoint: string): number {
  const descriptor = openDevice();
  const result = mountFuse(descriptor, mountpoint);
  if (result === 0) return descriptor;
  closeSync(descriptor);
  const message = `cannot mount at ${mountpoint} (errno ${-result}); an empty directory and root are needed`;
  throw new HoldfastError('FORBIDDEN', message);
}

/** Unmounts. False when files are open below it; `detach` then takes it out of sight at once. */
export function unmount(mountpoint: string, options: { readonly detach: boolean }): boolean {
  const result = umount(mountpoint, options.detach ? UMOUNT_FLAG.detach : 0);
  if (result === -EBUSY) return false;
  if (result < 0) {
    throw new HoldfastError('EINVAL', `${mountpoint} cannot be unmounted (errno ${-result})`);
  }
  return true;
}

function openDevice(): number {
  try {
    return openSync('/dev/fuse', 'r+');
  } catch (cause) {
    const message = 'cannot open /dev/fuse: load the fuse module, or give the container the device';
    throw new HoldfastError('NOT_FOUND', message, { cause });
  }
}
