/** Finds out what takes the disk of this peer's chunk store. */

import { lstat, readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type DiskSet, isSegmentName, type StoreDisk } from '@holdfast/chunk-store';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { type ConversionProgress, sumOfTiers, type TierBytes } from '@holdfast/protocol';

/** Bytes of the disks that have a peer's chunks. */
export interface HostDisk extends Omit<StoreDisk, 'savedBytes' | 'codedBytes' | 'archivedBytes'> {
  readonly conversion?: ConversionProgress | undefined;
  readonly tiers: TierBytes;
  /** Of all other files of the data directory on that disk: the Raft log, the shards' state, the index of chunks. */
  readonly metadataBytes: number;
}

/** Costs a `stat` of each file that is no segment. Throws DISK_FAILED, and as stat(2). */
export async function hostDisk(store: DiskSet, dataDirectory: string): Promise<HostDisk> {
  const { dev } = await stat(join(dataDirectory, DATA_NAMES.chunks));
  const metadataBytes = await bytesBelow(dataDirectory, dev);
  const disks = await store.disk();
  const tiers = sumOfTiers(
    store.report().map((disk) => ({
      ssd: 0,
      hdd: 0,
      [disk.class]: disk.usedBytes,
      saved: disk.savedBytes,
      coded: disk.codedBytes ?? 0,
      archived: disk.archivedBytes,
    })),
  );
  return { ...disks, tiers, metadataBytes };
}

async function bytesBelow(directory: string, device: number): Promise<number> {
  let sum = 0;
  for (const name of (await readdir(directory).catch(unlessGone)) ?? []) {
    if (basename(directory) === DATA_NAMES.chunks && isSegmentName(name)) continue;
    const path = join(directory, name);
    const found = await lstat(path).catch(unlessGone);
    if (found?.dev === device) sum += found.blocks * 512;
    if (found?.isDirectory() === true && name !== 'lost+found')
      sum += await bytesBelow(path, device);
  }
  return sum;
}

/** Logs and tables come and go while they are counted. */
function unlessGone(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
