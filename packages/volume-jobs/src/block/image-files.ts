/** Writes files into block volumes. Only the kernel can do that, so the host needs a mount of the cluster. */

import { mkdir, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { liftLimits } from '@holdfast/attachment/image/lift-limits';
import type { PrivateMount } from '@holdfast/attachment/image/private-mount';
import type { ClusterClient } from '@holdfast/client';
import {
  type AttributeProblem,
  bytesOf,
  DirectorySink,
  isPathGone,
  syncFileSystem,
  type TreeSink,
  type VolumeStage,
  withDirectory,
} from '@holdfast/file-tree';
import {
  HoldfastError,
  IMAGE_NAME,
  imageDirectoryName,
  nameText,
  type VolumeRecord,
} from '@holdfast/protocol';
import { startAdvice } from '@holdfast/runtime/installation';

/** This host's mount of the cluster, and its attachments. */
export interface HostMounts {
  /** Undefined when the cluster is not mounted. */
  mountPath(): string | undefined;
  /** Runs work with the folder of a volume, which is attached meanwhile. Throws as `Attachments.attach`. */
  whileAttached<T>(
    volume: { readonly client: ClusterClient; readonly mountPath: string; readonly name: string },
    work: (folder: string) => Promise<T>,
  ): Promise<T>;
}

/** What work needs that may write into a block volume. */
export interface OnThisHost {
  readonly mounts?: HostMounts | undefined;
}

/** The mount through which a block volume is written. Throws EPERM or CONFLICT where there is none. */
export function requireMount(
  { name }: Pick<VolumeRecord, 'name'>,
  { mounts }: OnThisHost,
): { mounts: HostMounts; mountPath: string } {
  const what = `'${name}' is a block volume, and writing files into one needs`;
  if (process.getuid?.() !== 0) throw new HoldfastError('EPERM', `${what} root; run it with sudo`);
  const mountPath = mounts?.mountPath();
  if (mounts !== undefined && mountPath !== undefined) return { mounts, mountPath };
  throw new HoldfastError(
    'CONFLICT',
    `${what} a mount of the cluster; ${startAdvice("start 'holdfast run' or 'holdfast mount' on this host")}`,
  );
}

/**
 * Runs work that fills a stage. A block volume's files go into a new image in the stage, which is durable when this resolves. The type
 * counts as it is when the work first asks for the root, since a restore brings its options along. Throws as `mountPrivately`.
 */
export async function writeStage<T>(
  client: ClusterClient,
  stage: VolumeStage,
  options: OnThisHost & { readonly onAttributeProblem: AttributeProblem },
  write: (sink: TreeSink) => Promise<T>,
): Promise<T> {
  const number = stage.node.volume;
  await using kept = new AsyncDisposableStack();
  let mounted: PrivateMount | undefined;
  const chooseSink = async (): Promise<TreeSink> => {
    const volume = await client.volumes.byNumber(number);
    if (volume.policy.type !== 'block') return stage.sink;
    // After a power cut, a file in an earlier attempt's image may look complete and lack its bytes.
    await rm(stagedImage(volume, stage, options), { force: true });
    mounted = kept.use(await mountStaged(volume, stage, options));
    return new DirectorySink(mounted.folder, options.onAttributeProblem);
  };
  let chosen: Promise<TreeSink> | undefined;
  const root: TreeSink['root'] = async () => {
    chosen ??= chooseSink();
    return (await chosen).root();
  };
  const result = await client.inBulk(number, () => write({ root }));
  if (mounted !== undefined) await syncFolder(mounted.folder);
  return result;
}

function stagedImage(volume: VolumeRecord, stage: VolumeStage, on: OnThisHost): string {
  const { mountPath } = requireMount(volume, on);
  return join(mountPath, imageDirectoryName(volume.number), stage.name, IMAGE_NAME);
}

/** Mounts the image in the stage of a block volume, without the volume's limits on speed. Throws as `mountPrivately`. */
export async function mountStaged(
  volume: VolumeRecord,
  stage: VolumeStage,
  on: OnThisHost,
): Promise<PrivateMount> {
  const { mountPrivately } = await import('@holdfast/attachment/image/private-mount');
  await using held = new AsyncDisposableStack();
  held.use(await liftLimits(requireMount(volume, on).mountPath, volume.number));
  const { folder } = held.use(await mountPrivately(stagedImage(volume, stage, on), volume.policy));
  const kept = held.move();
  return { folder, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/**
 * Runs work in the folder with a block volume's files, and makes it durable. Throws EBUSY while another host uses the volume, and
 * as `Attachments.attach`.
 */
export async function withBlockFolder<T>(
  client: ClusterClient,
  volume: VolumeRecord,
  on: OnThisHost,
  work: (folder: string) => Promise<T>,
): Promise<T> {
  const { mounts, mountPath } = requireMount(volume, on);
  const inFolder = async (folder: string): Promise<T> => {
    await using _lifted = await liftLimits(mountPath, volume.number);
    const result = await work(folder);
    await syncFolder(folder);
    return result;
  };
  try {
    // By its descriptor, which stays with this file system whatever is unmounted meanwhile.
    return await mounts.whileAttached({ client, mountPath, name: volume.name }, (folder) =>
      withDirectory(folder, '', inFolder),
    );
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.detail['usedBy'] === undefined) throw error;
    const message = `block volume '${volume.name}' is in use on ${volume.attachedTo.join(', ')}, and only that host can reach its files; do this there`;
    throw new HoldfastError('EBUSY', message, { cause: error, detail: error.detail });
  }
}

/** Whether there is a directory at a path below a folder. Follows no link. */
export async function isDirectory(folder: string, path: string): Promise<boolean> {
  return withDirectory(folder, path, async () => true).catch((error: unknown) => {
    if (isPathGone(error)) return false;
    throw error;
  });
}

/** Makes the directories that lead to a place below a folder, and the place. Resolves to whether that is new. Follows no link. */
export async function makePlace(folder: string, names: readonly string[]): Promise<boolean> {
  let isNew = false;
  for (const [index, name] of names.entries()) {
    // The place itself is private until it gets the mode that the backup has.
    const mode = index === names.length - 1 ? 0o700 : 0o755;
    const above = names.slice(0, index);
    isNew = !(await isDirectory(folder, [...above, name].join('/')));
    if (!isNew) continue;
    await withDirectory(folder, above.join('/'), (directory) =>
      mkdir(bytesOf(`${directory}/${name}`), mode),
    ).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== 'EEXIST') throw cause;
      throw new HoldfastError('ENOTDIR', `${nameText(name)} is not a directory`, { cause });
    });
  }
  return isNew;
}

/** Makes all that was written to the file system of a folder durable. DISK_FAILED. */
export async function syncFolder(folder: string): Promise<void> {
  await using directory = await open(folder);
  await syncFileSystem(directory.fd);
}
