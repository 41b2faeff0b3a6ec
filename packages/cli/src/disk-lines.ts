/** Says where bytes lie: on which disks, and in which tiers. */
import {
  bytesText,
  type DiskReport,
  isDiskOut,
  type TierBytes,
  type VolumePolicy,
} from '@holdfast/protocol';
import { table } from './output.ts';

interface HostWithDisks {
  readonly name: string;
  readonly disks?: readonly DiskReport[] | undefined;
}

/** The disks of all hosts that have told them, each with the name of its host. */
export function disksOf(hosts: readonly HostWithDisks[]): (DiskReport & { host: string })[] {
  return hosts.flatMap(({ name, disks = [] }) => disks.map((disk) => ({ host: name, ...disk })));
}

/** One line for each disk. */
export function diskLines(hosts: readonly HostWithDisks[]): string[] {
  return table(
    ['HOST', 'DISK', 'CLASS', 'STATE', 'USED', 'SAVED', 'FREE', 'OF', ''],
    disksOf(hosts).map((disk) => [
      disk.host,
      disk.path,
      disk.class,
      disk.state,
      ...[disk.usedBytes, disk.savedBytes, disk.freeBytes, disk.totalBytes].map((bytes) =>
        isDiskOut(disk) ? '-' : bytesText(bytes),
      ),
      disk.problem ?? '',
    ]),
  );
}

/** For people: '3 GiB on ssd, 1 GiB on hdd; compression saves 2 GiB'. */
export function tiersText({ ssd, hdd, saved, coded, archived }: TierBytes): string {
  const inBucket =
    archived > 0 ? `, ${bytesText(archived)} archived, of which the bucket keeps one copy` : '';
  return `${bytesText(ssd)} on ssd, ${bytesText(hdd)} on hdd${inBucket}; compression saves ${bytesText(saved)}${coded > 0 ? `, and erasure coding ${bytesText(coded)}` : ''}`;
}

/** Names of the hosts that have no disk of the class that a volume is pinned to. They use what they have. */
export function hostsWithout(
  pin: VolumePolicy['class'],
  hosts: readonly (HostWithDisks & { readonly weight: number })[],
): string[] {
  if (pin === undefined || pin === 'auto') return [];
  const lacks = (disks: readonly DiskReport[]) =>
    !disks.some((disk) => disk.class === pin && disk.state === 'up');
  return hosts
    .filter(({ disks, weight }) => weight > 0 && disks !== undefined && lacks(disks))
    .map(({ name }) => name);
}
