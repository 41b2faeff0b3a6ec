/** Finds out whether one path lies in another, whatever links and mounts they are reached through. */
import { lstat, realpath } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { isWithin, mountOf, ownMounts } from '@holdfast/file-tree';
import { FILE_SYSTEM_TYPE, type MountEntry } from '@holdfast/protocol';

/** The address of the root of all volumes. Our mounts have a device number each, but show the same files. */
export const CLUSTER_ADDRESS = FILE_SYSTEM_TYPE;

/** Where a file or directory is. */
export interface FileLocation {
  /** Without symbolic links; none for a volume, which needs no mount. */
  readonly path?: string;
  /** FILE-SYSTEM/PATH: the same through whichever mount it is reached. */
  readonly address: string;
}

/** Where a path leads; `undefined` for what cannot be reached by a name, such as a pipe. */
export async function locationOf(
  given: string,
  mounts: readonly MountEntry[],
): Promise<FileLocation | undefined> {
  const path = await realpath(given).catch(() => undefined);
  if (path === undefined) return undefined;
  const mount = mountOf(path, mounts);
  if (mount === undefined) return { path, address: path }; // in a chroot
  const system = mount.type === FILE_SYSTEM_TYPE ? CLUSTER_ADDRESS : mount.device;
  return { path, address: join(system, mount.root, relative(mount.mountPoint, path), '.') };
}

/** The path from a directory to what lies in it; '' to itself, `undefined` to anything else. */
export function wayDown(from: FileLocation, to: FileLocation): string | undefined {
  if (isWithin(to.address, from.address)) return relative(from.address, to.address);
  if (from.path === undefined || to.path === undefined) return undefined;
  return isWithin(to.path, from.path) ? relative(from.path, to.path) : undefined;
}

/**
 * The names below a directory that a path passes through, as paths from that directory.
 * The path needs all of them, also when a symbolic link leads out again.
 */
export async function namesPassed(
  path: string,
  directory: FileLocation,
  mounts: readonly MountEntry[],
): Promise<{ way: string; isLink: boolean }[]> {
  const names = [];
  for (let at = resolve(path); at !== '/'; at = dirname(at)) {
    const parent = await locationOf(dirname(at), mounts);
    const way = parent && wayDown(directory, parent);
    if (way === undefined) continue;
    const isLink = (await lstat(at).catch(() => undefined))?.isSymbolicLink() === true;
    names.push({ way: join(way, basename(at)), isLink });
  }
  return names;
}

/** Whether removing one path of this host takes away `needed`, a part of it, or the way to it. */
export async function isHarmedByRemoving(needed: string, removed: string): Promise<boolean> {
  const mounts = await ownMounts();
  const [kept, gone] = [await locationOf(needed, mounts), await locationOf(removed, mounts)];
  if (kept === undefined || gone === undefined) return false;
  if (wayDown(gone, kept) !== undefined || isWithin(gone.address, kept.address)) return true;
  return (await namesPassed(needed, gone, mounts)).length > 0;
}
