/**
 * What lies on an added disk: a marker that says whose it is, and a directory of segments. Neither is ever made
 * again by itself, so nothing is written below a mount point while its disk is not mounted.
 */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  ignoreMissing,
  makeDirectory,
  parseSealedJson,
  readIfPresent,
  sealedJson,
  syncDirectory,
  writeDurably,
} from '@holdfast/durable';
import { HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';
import { DISK_ID } from './disk-list.ts';

const MARKER = z.object({ clusterId: z.string(), peer: z.int(), id: DISK_ID });

/** Whose disk it is, and which of theirs. */
export type DiskMarker = z.infer<typeof MARKER>;

export function markerPath(disk: string): string {
  return join(disk, 'holdfast-disk.json');
}

export function segmentsPath(disk: string): string {
  return join(disk, 'chunks');
}

/** Undefined if there is none. Throws CORRUPT, and as read(2). */
export async function readMarker(disk: string): Promise<DiskMarker | undefined> {
  const text = await readIfPresent(markerPath(disk));
  if (text === undefined) return undefined;
  try {
    return MARKER.parse(parseSealedJson(text));
  } catch (cause) {
    throw new HoldfastError('CORRUPT', `${markerPath(disk)} is damaged`, { cause });
  }
}

/**
 * Makes a disk ours, durably. `prepare` gets the directory of segments while that is empty. Throws CONFLICT if a
 * directory of that name has files, and as write(2).
 */
export async function markDisk(
  disk: string,
  marker: DiskMarker,
  prepare?: (directory: string) => Promise<void>,
): Promise<void> {
  const directory = segmentsPath(disk);
  if (((await readdir(directory).catch(ignoreMissing)) ?? []).length > 0) {
    throw new HoldfastError(
      'CONFLICT',
      `${directory} has files that are not this peer's; name an empty directory on that disk`,
    );
  }
  await makeDirectory(directory, 0o700);
  await prepare?.(directory);
  await writeDurably(markerPath(disk), sealedJson(marker), 0o600);
}

/** Removes all that {@link markDisk} and the store have put there. */
export async function unmarkDisk(disk: string): Promise<void> {
  await rm(segmentsPath(disk), { recursive: true, force: true });
  await rm(markerPath(disk), { force: true });
  await syncDirectory(disk);
}
