/** Bounds the unwritten pages of a loop device, by the files of Documentation/ABI/testing/sysfs-class-bdi in Linux 6.2 and later. */
import { writeFile } from 'node:fs/promises';
import { isSmallBudget, memoryBudget } from '@holdfast/memory/budget';

/** The part of a small host's budget that one block volume may fill with unwritten pages. */
const DIRTY_FRACTION = 1 / 8;

/**
 * On a small host, makes writers to a device (major:minor) wait before its unwritten pages fill the memory. Otherwise the mount daemon,
 * when it needs memory, may wait for pages that only it can write. Does nothing where the files are missing or read-only.
 */
export async function limitDirtyPages(device: string): Promise<void> {
  const set = (name: string, value: number): Promise<void> =>
    writeFile(`/sys/class/bdi/${device}/${name}`, String(value), { flag: 'r+' }).catch(() => {});
  const budget = memoryBudget();
  const isSmall = isSmallBudget(budget);
  // A device keeps these settings from one use to the next, so large hosts restore the kernel's defaults.
  await set('strict_limit', isSmall ? 1 : 0);
  await (isSmall ? set('max_bytes', Math.floor(budget * DIRTY_FRACTION)) : set('max_ratio', 100));
}
