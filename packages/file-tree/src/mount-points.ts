/** Keeps the removal of a directory of this host out of what is mounted in it. */
import { readFile, rmdir } from 'node:fs/promises';
import { basename } from 'node:path';
import { HoldfastError, type MountEntry, nameText, parseMountinfo } from '@holdfast/protocol';
import { bytesOf } from './open-directory.ts';
import { systemCodeOf } from './system-calls.ts';

/** The mounts that this process sees. */
export async function ownMounts(): Promise<MountEntry[]> {
  return parseMountinfo(await readFile('/proc/self/mountinfo', 'utf8'));
}

/** Whether a path is that of the directory or lies below it, by their text alone. */
export function isWithin(path: string, directory: string): boolean {
  return (
    path === directory || path.startsWith(directory.endsWith('/') ? directory : `${directory}/`)
  );
}

/** The mount in which a path lies, which has no symbolic links. In a chroot there may be none. */
export function mountOf(path: string, mounts: readonly MountEntry[]): MountEntry | undefined {
  return mounts
    .filter(({ mountPoint }) => isWithin(path, mountPoint))
    .sort((a, b) => a.mountPoint.length - b.mountPoint.length)
    .at(-1);
}

function mounted(where: string): HoldfastError {
  return new HoldfastError(
    'EBUSY',
    `a file system is mounted at ${where}; unmount it or write elsewhere`,
  );
}

/** EBUSY when something is mounted at or below a path, which has no symbolic links. */
export async function refuseMounts(path: string): Promise<void> {
  const found = (await ownMounts()).find(({ mountPoint }) => isWithin(mountPoint, path));
  if (found !== undefined) throw mounted(found.mountPoint);
}

/**
 * Removes a directory, and answers false if it must be emptied first. EBUSY for a mount point:
 * rmdir(2) also knows bind mounts, which a device number does not show. `path` is latin1 text.
 */
export async function removeIfEmpty(path: string): Promise<boolean> {
  try {
    await rmdir(bytesOf(path));
    return true;
  } catch (error) {
    const code = systemCodeOf(error);
    if (code === 'ENOTEMPTY' || code === 'EEXIST') return false;
    throw code === 'EBUSY' ? mounted(nameText(basename(path))) : error;
  }
}
