/** Checks the path of a disk that is to be added. */
import { realpath, stat, statfs } from 'node:fs/promises';
import { type DiskReport, HoldfastError, isDiskOut } from '@holdfast/protocol';

/** statfs(2): FUSE_SUPER_MAGIC. */
const FUSE = 0x65735546;

/**
 * The path without symbolic links, or that of the listed disk which it names. Throws NOT_FOUND, BAD_REQUEST, and CONFLICT if
 * it lies on the file system of another disk: they would share their space, and most likely its disk is not mounted.
 */
export async function pathForDisk(given: string, disks: readonly DiskReport[]): Promise<string> {
  const path = await realpath(given).catch((cause: NodeJS.ErrnoException) => {
    throw new HoldfastError(
      'NOT_FOUND',
      `the peer cannot see ${given} (${cause.code}); mount the disk there. If Holdfast runs in a container, mount it below /mnt`,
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
  if ((await statfs(path)).type === FUSE)
    throw new HoldfastError('BAD_REQUEST', `${given} lies in a FUSE mount; name a local disk`);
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
  return path;
}

/** The listed disk that a path names, also through symbolic links; or else the path itself. */
export async function listedPath(given: string, disks: readonly DiskReport[]): Promise<string> {
  if (disks.some(({ path }) => path === given)) return given;
  const real = await realpath(given).catch(() => given);
  const [home] = disks;
  return home !== undefined && real === (await realpath(home.path)) ? home.path : real;
}
