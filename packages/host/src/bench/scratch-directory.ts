/** Makes the directory in which a measurement works, and removes it. */
import { mkdtempSync, rmSync, type Stats, statfsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { bytesText, HoldfastError } from '@holdfast/protocol';
import { unseenNote } from '@holdfast/volume-jobs/container-files';
import { keeperPid, mountPoint } from '../mounts/mount-point.ts';
import { isMounted } from '../mounts/mount-target.ts';

/** What a small file takes, with its name: a block on most file systems. */
const SMALL_FILE_BYTES = 4096;
/** Bytes that stay free for whoever else writes there. */
const SPARE_BYTES = 16 * 2 ** 20;

/** What a measurement writes: one large file, and so many small ones. */
export interface ScratchFiles {
  readonly fileBytes: number;
  readonly smallFiles: number;
}

/**
 * Makes a directory for a measurement in another one. Throws ENOENT and ENOTDIR when that is none, BAD_REQUEST
 * where only volumes can be made, and ENOSPC when the files would not fit.
 */
export function makeScratchDirectory(parent: string, files: ScratchFiles): string {
  const path = resolve(parent);
  if (!lookAt(path).isDirectory())
    throw new HoldfastError('ENOTDIR', `${path} is not a directory; name one`);
  const mount = mountPoint(path);
  if (isMounted(mount.path) && keeperPid(mount) !== undefined)
    throw new HoldfastError(
      'BAD_REQUEST',
      `${path} has volumes and no files; name a volume, such as ${join(path, 'NAME')}`,
    );
  const free = freeBytes(path);
  const needed = neededBytes(files);
  // First, so that a read-only place is not called full.
  const scratch = mkdtempSync(join(path, 'holdfast-bench-'));
  if (free >= needed) return scratch;
  removeScratchDirectory(scratch);
  throw new HoldfastError(
    'ENOSPC',
    `${path} has ${bytesText(free)} free, and ${bytesText(needed)} are needed; free some space, or give a smaller --size or --files`,
  );
}

/** `most`, halved until it takes at most half of the space in a directory, but not below `least`. */
export function filesThatFit(path: string, least: ScratchFiles, most: ScratchFiles): ScratchFiles {
  const space = freeBytes(path) / 2;
  let files = most;
  while (neededBytes(files) > Math.max(space, neededBytes(least)))
    files = {
      fileBytes: Math.max(least.fileBytes, Math.floor(files.fileBytes / 2)),
      smallFiles: Math.max(least.smallFiles, Math.floor(files.smallFiles / 2)),
    };
  return files;
}

function neededBytes({ fileBytes, smallFiles }: ScratchFiles): number {
  return fileBytes + smallFiles * SMALL_FILE_BYTES + SPARE_BYTES;
}

function freeBytes(path: string): number {
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize;
}

function lookAt(path: string): Stats {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found !== undefined) return found;
  throw new HoldfastError(
    'ENOENT',
    `there is no ${path}; name a directory, such as /mnt/cluster/VOLUME${unseenNote()}`,
  );
}

/** Removes it with all that it has. Throws INTERNAL, naming what is left, when that fails. */
export function removeScratchDirectory(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const text = `${path} could not be removed (${reason}); remove it yourself`;
    throw new HoldfastError('INTERNAL', text, { cause });
  }
}
