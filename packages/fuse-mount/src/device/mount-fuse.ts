/** The one call that makes a Holdfast mount. The keeper's helper loads it too, so it imports little. */
import { MOUNT_FLAG, mount } from '@holdfast/linux/mounts';
import { WRITE_BYTES_MAX } from '../kernel/abi.ts';

/** Mounts an open /dev/fuse, with `blockDevice` as `fuseblk`: 0 or the negative errno. */
export function mountFuse(descriptor: number, mountpoint: string, blockDevice?: string): number {
  // max_read: the kernel counts requests in pages, and with those of 16 or 64 KiB would ask for more than the daemon answers.
  const data = `fd=${descriptor},rootmode=40000,user_id=0,group_id=0,default_permissions,allow_other,max_read=${WRITE_BYTES_MAX}`;
  const type = blockDevice === undefined ? 'fuse.holdfast' : 'fuseblk.holdfast';
  const flags = MOUNT_FLAG.nosuid | MOUNT_FLAG.nodev;
  return mount(blockDevice ?? 'holdfast', mountpoint, { type, flags, data });
}
