/** The table of disks, for `disk ls` and `status`. */
import { bytesText, type DiskReport, isDiskOut } from '@holdfast/protocol';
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
    ['HOST', 'DISK', 'CLASS', 'STATE', 'USED', 'FREE', 'OF', ''],
    disksOf(hosts).map((disk) => [
      disk.host,
      disk.path,
      disk.class,
      disk.state,
      ...[disk.usedBytes, disk.freeBytes, disk.totalBytes].map((bytes) =>
        isDiskOut(disk) ? '-' : bytesText(bytes),
      ),
      disk.problem ?? '',
    ]),
  );
}
