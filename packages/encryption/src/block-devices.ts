/** Finds the disks beneath a file system, through partitions, LVM, RAID and dm-crypt, as sysfs(5) shows them. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** What cryptsetup puts at the start of a mapping's UUID. Its VERITY and INTEGRITY mappings encrypt nothing. */
const DM_CRYPT = /^CRYPT-(?:LUKS[12]|PLAIN)-/;

/** A whole disk, and whether dm-crypt lies on the way to it. */
export interface DiskBeneath {
  /** The kernel's, such as `sda`. */
  readonly name: string;
  readonly isEncrypted: boolean;
}

/** The disks beneath the `st_dev` of a file. None for a file system without a device of its own, such as tmpfs, Btrfs or ZFS. */
function disksBeneath(device: bigint, sysfs = '/sys'): DiskBeneath[] {
  // As major(3) and minor(3) of glibc.
  const major = ((device >> 8n) & 0xfffn) | ((device >> 32n) & 0xfffff000n);
  const minor = (device & 0xffn) | ((device >> 12n) & 0xffffff00n);
  return beneath(join(sysfs, 'dev', 'block', `${major}:${minor}`), false);
}

function beneath(link: string, isAboveEncrypted: boolean): DiskBeneath[] {
  if (!existsSync(link)) return [];
  const folder = realpathSync(link);
  if (existsSync(join(folder, 'partition'))) return beneath(dirname(folder), isAboveEncrypted);
  const [uuid, slaves] = [join(folder, 'dm', 'uuid'), join(folder, 'slaves')];
  const isEncrypted =
    isAboveEncrypted || (existsSync(uuid) && DM_CRYPT.test(readFileSync(uuid, 'utf8')));
  const lower = existsSync(slaves) ? readdirSync(slaves) : [];
  if (lower.length === 0) return [{ name: basename(folder), isEncrypted }];
  return lower.flatMap((name) => beneath(join(slaves, name), isEncrypted));
}

/** Whether dm-crypt lies on the way to every disk beneath a device. */
export function isOnLuks(device: bigint, sysfs?: string): boolean {
  const disks = disksBeneath(device, sysfs);
  return disks.length > 0 && disks.every(({ isEncrypted }) => isEncrypted);
}

/** Whether whoever has the disks of `data` can read a file on `key`. */
export function isStolenWith(key: bigint, data: bigint, sysfs?: string): boolean {
  const names = disksBeneath(data, sysfs).map(({ name }) => name);
  const isExposed = (disk: DiskBeneath): boolean => !disk.isEncrypted && names.includes(disk.name);
  return key === data || disksBeneath(key, sysfs).some(isExposed);
}
