/** Checks the path of a disk that is to be added. */
import { realpath, stat, statfs } from 'node:fs/promises';
import { type DiskReport, HoldfastError, isDiskOut } from '@holdfast/protocol';

/** What is no disk, by the type that statfs(2) gives. */
const NO_DISKS: ReadonlyMap<number, string> = new Map([
  [0x65735546, 'a FUSE mount'],
  [0x01021994, 'memory'],
  [0x858458f6, 'memory'],
  [0x794c7630, "an overlay, such as a container's own files"],
]);

const WHERE_TO_MOUNT =
  "Holdfast's container sees the host's mounts below /mnt, and its plugin sees /run/holdfast/mnt/NAME as /mnt/NAME";

/**
 * The path without symbolic links, or that of the listed disk which it names. Throws NOT_FOUND, BAD_REQUEST, and CONFLICT if
 * it lies on the file system of another disk: they would share their space, and most likely its disk is not mounted.
 */
export async function pathForDisk(given: string, disks: readonly DiskReport[]): Promise<string> {
  const path = await realpath(given).catch((cause: NodeJS.ErrnoException) => {
    throw new HoldfastError(
      'NOT_FOUND',
      `the peer cannot see ${given} (${cause.code}); mount the disk there. ${WHERE_TO_MOUNT}`,
      { cause },
    );
  });
  const found = await stat(path);
  if (!found.isDirectory()) {
    throw new HoldfastError(
      'BAD_REQUEST',
      `${given} is not a directory; make a file system on the disk, mount it, and name its mount point`,
    );
  }
  for (const disk of disks) {
    if (disk.path === path) return path;
    if (isDiskOut(disk)) continue;
    const other = await stat(disk.path);
    if (other.dev !== found.dev) continue;
    if (other.ino === found.ino) return disk.path;
    throw new HoldfastError(
      'CONFLICT',
      `${given} is on the same file system as ${disk.path}, which is in use already; mount the new disk first`,
    );
  }
  const place = NO_DISKS.get((await statfs(path)).type);
  if (place === undefined) return path;
  throw new HoldfastError(
    'BAD_REQUEST',
    `${given} lies in ${place}; mount a local disk there. ${WHERE_TO_MOUNT}`,
  );
}

/** The listed disk that a path names, also through symbolic links; or else the path itself. */
export async function listedPath(given: string, disks: readonly DiskReport[]): Promise<string> {
  if (disks.some(({ path }) => path === given)) return given;
  const real = await realpath(given).catch(() => given);
  const [home] = disks;
  return home !== undefined && real === (await realpath(home.path)) ? home.path : real;
}
