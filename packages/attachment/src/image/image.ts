/** Makes, checks, mounts and unmounts the ext4 file system of a block volume. A process may be killed at any step. */

import { mkdirSync, rmdirSync } from 'node:fs';
import {
  chmod,
  chown,
  lstat,
  mkdir,
  open,
  readdir,
  rename,
  rm,
  utimes,
  writeFile,
} from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  codeOf,
  FILE_SYSTEM_TYPE,
  HoldfastError,
  hasToGrow,
  IMAGE_FILES,
  IMAGE_NAME,
  imageBytesOf,
  imageDirectoryName,
  type MountEntry,
  type VolumeNumber,
  type VolumePolicy,
} from '@holdfast/protocol';
import { mountAt, mountTable, unmountAll } from '../mount-table.ts';
import { runProgram, tryProgram } from '../programs.ts';
import { thaw } from './freeze.ts';
import {
  betterJournal,
  canGrowMounted,
  geometryOf,
  growMounted,
  growUnmounted,
  hasRoomToGrow,
  replaceJournal,
} from './grow.ts';
import { hasEnded, LoopDevice, type LoopUse, useOfLoopDevice } from './loop-device.ts';
import { makeFileSystem } from './make.ts';

/** As mount(8) takes them. The journal is ext4's usual one: docs/decisions/0040-files-out-of-images.md. */
export const MOUNT_OPTIONS = 'errors=remount-ro,noinit_itable';
/** The options of e2fsck(8). The last repairs without asking whether that is safe. */
const CHECKS = { usual: '-p', full: '-fp', afterGrowth: '-fy' } as const;
/** Of e2fsck(8): the highest status that means that all is well now. */
const REPAIRED = 3;
/** Milliseconds for a loop device to end after its last unmount, and between two looks. */
const ENDING_MS = 3_000;
const POLL_MS = 20;

/** The options of a volume that its image follows. */
export type ImagePolicy = Pick<VolumePolicy, 'quotaBytes' | 'uid' | 'gid' | 'mode'>;

/** Where a mount of the cluster has a block volume's image. */
export function imagePath(mountPath: string, volume: VolumeNumber): string {
  return join(mountPath, imageDirectoryName(volume), IMAGE_NAME);
}

/**
 * Makes an image with an empty file system, unless there is one, and resolves to whether it did. The image gets its name only when it
 * is complete and durable.
 */
export async function makeImage(path: string, bytes: number): Promise<boolean> {
  if (await isListed(path)) return false;
  const unfinished = `${path}.new`;
  // The mkfs of a killed process may still be writing into it.
  await rm(unfinished, { force: true });
  await using image = await open(unfinished, 'wx', 0o600);
  await image.truncate(imageBytesOf(bytes));
  // By its descriptor, or a mkfs that starts late could find the next one's file.
  await makeFileSystem(`/proc/${process.pid}/fd/${image.fd}`, imageBytesOf(bytes));
  await image.sync();
  await rename(unfinished, path);
  await syncDirectory(dirname(path));
  return true;
}

/** Replays the journal, and repairs what is safe to repair. Throws CORRUPT when more is wrong. */
async function checkFileSystem(device: string, how: keyof typeof CHECKS): Promise<void> {
  const { status, output } = await tryProgram(['e2fsck', CHECKS[how], device]);
  if (status <= REPAIRED) return;
  throw new HoldfastError(
    'CORRUPT',
    `its file system did not pass the check, and is left as it is; see 'A block volume does not attach' in docs/troubleshooting.md (${output})`,
  );
}

/** What {@link mountImage} tells. */
interface MountReport {
  /** Called before anything is written. */
  readonly onDevice: (use: LoopUse) => void;
  /** The image is mounted at the size that it had. */
  readonly onNotGrown: (error: unknown) => void;
}

/**
 * Mounts an image at a directory, which is made, and resolves to the folder with its files. `policy` gives the image its size,
 * and that folder its owner and mode. Throws as {@link checkFileSystem} and `LoopDevice.open`, and the errors of system calls.
 * The caller sees to it that the image has no other loop device.
 */
export async function mountImage(
  path: string,
  directory: string,
  policy: ImagePolicy,
  { onDevice, onNotGrown }: MountReport,
): Promise<string> {
  if (mountAt(directory) === undefined) {
    await makeImage(path, policy.quotaBytes);
    await using device = await LoopDevice.open(path);
    onDevice(device.use);
    const growsLater = await checkAndGrow({ path, device: device.path }, policy, {
      mayGrowMounted: canGrowMounted(),
      onNotGrown,
    });
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    await runProgram(['mount', '-t', 'ext4', '-o', MOUNT_OPTIONS, device.path, directory]);
    // If this fails, the watch tries again and tells why.
    if (growsLater)
      await growMounted({ image: path, device: device.path, directory }, policy.quotaBytes).catch(
        () => {},
      );
  }
  return makeFolder(directory, policy);
}

/**
 * Checks an image that is not mounted, and gives it the size of its policy. Resolves to true if it has left the growth to the mounted
 * file system. Throws as {@link checkFileSystem}.
 */
export async function checkAndGrow(
  { path, device }: Readonly<Record<'path' | 'device', string>>,
  { quotaBytes }: ImagePolicy,
  how: { readonly mayGrowMounted: boolean; readonly onNotGrown: MountReport['onNotGrown'] },
): Promise<boolean> {
  if (await isListed(growthMark(path))) await repairGrowth(path, device);
  await checkFileSystem(device, 'usual');
  const geometry = await geometryOf(device);
  const isToGrow = hasToGrow(geometry, quotaBytes);
  // A mounted file system grows through its journal, which is the safer way.
  const growsNow = isToGrow && !(how.mayGrowMounted && hasRoomToGrow(geometry, quotaBytes));
  if (growsNow || betterJournal(geometry) !== undefined)
    await growMarked(path, device, growsNow ? quotaBytes : undefined, how.onNotGrown);
  return isToGrow && !growsNow;
}

/** An empty file beside an image, for as long as resize2fs or tune2fs may have left it half grown. */
function growthMark(path: string): string {
  return `${path}.growing`;
}

/**
 * Grows the file system to `bytes`, if given, and its journal. The programs for that use no journal. What they leave when they are cut off
 * fails the usual check, and the mark tells that from other damage.
 */
async function growMarked(
  path: string,
  device: string,
  bytes: number | undefined,
  onNotGrown: MountReport['onNotGrown'],
): Promise<void> {
  await checkFileSystem(device, 'full');
  await writeFile(growthMark(path), '', { flush: true });
  await syncDirectory(dirname(path));
  try {
    if (bytes !== undefined) await growUnmounted(path, device, bytes);
    await replaceJournal(device);
  } catch (error) {
    if (codeOf(error) !== 'CONFLICT' && codeOf(error) !== 'ENOTSUP') throw error;
    // A size cannot be taken back, so neither a refusal nor a missing program may lock the files away.
    await repairGrowth(path, device);
    return onNotGrown(error);
  }
  await removeGrowthMark(path);
}

async function repairGrowth(path: string, device: string): Promise<void> {
  await checkFileSystem(device, 'afterGrowth');
  if ((await geometryOf(device)).journalBytes === 0) await replaceJournal(device);
  await removeGrowthMark(path);
}

async function removeGrowthMark(path: string): Promise<void> {
  await rm(growthMark(path));
  await syncDirectory(dirname(path));
}

/** Makes the folder for the files in a mounted image, unless it has one, and resolves to its path. Throws CORRUPT. */
export async function makeFolder(directory: string, policy: ImagePolicy): Promise<string> {
  const files = join(directory, IMAGE_FILES);
  if (await isListed(files)) {
    // With a link in an image from elsewhere, a container would get a directory of the host.
    if ((await lstat(files)).isDirectory()) return files;
    throw new HoldfastError('CORRUPT', `'${IMAGE_FILES}' in its file system is not a directory`);
  }
  const unfinished = `${files}.new`;
  await mkdir(unfinished, { recursive: true });
  await chown(unfinished, policy.uid, policy.gid);
  await chmod(unfinished, policy.mode);
  await rename(unfinished, files);
  await syncDirectory(directory);
  return files;
}

/**
 * Unmounts the image at a directory, and wherever else this namespace shows it, and removes the directory. All that was written
 * is then stored. Resolves to whether its loop device has ended: a container may still have a mount of its own. Throws EBUSY
 * while a program uses it, unless it `isLazy`.
 */
export async function unmountImage(directory: string, { isLazy = false } = {}): Promise<boolean> {
  const table = mountTable();
  const device = mountAt(directory, table)?.device;
  const use = device === undefined ? undefined : useOfLoopDevice(device);
  if (device !== undefined) await thaw(directory).catch(() => {});
  const others = table.filter((one) => one.device === device && one.mountPoint !== directory);
  for (const { mountPoint } of others.reverse()) await unmountAll(mountPoint, { isLazy });
  await unmountAll(directory, { isLazy });
  // A container that binds / or /mnt has copies of these mounts. They go when the directories below them go.
  removeDirectory(directory);
  const clusters = table.filter(({ type }) => type === FILE_SYSTEM_TYPE);
  const standIn = others.find((one) => clusters.some(isParentOf(one)));
  // The mount takes that as the sign to drop the name. It may be dead, and then its names are gone.
  if (standIn !== undefined) await utimes(standIn.mountPoint, 0, 0).catch(() => {});
  const endsAtMs = performance.now() + ENDING_MS;
  while (use !== undefined && !hasEnded(use)) {
    if (performance.now() > endsAtMs) return false;
    await sleep(POLL_MS);
  }
  return true;
}

function isParentOf({ mountPoint: path }: MountEntry): (mount: MountEntry) => boolean {
  return ({ mountPoint, root }) => root === '/' && mountPoint === dirname(path);
}

function removeDirectory(path: string): void {
  try {
    rmdirSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

/** ENOENT would be no proof that an image is missing: the mount also answers so when it does not show the directory. */
async function isListed(path: string): Promise<boolean> {
  return (await readdir(dirname(path))).includes(basename(path));
}

async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, 'r');
  await directory.sync();
}
