/** The loop devices of images. */
import { constants, readFileSync, readlinkSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { basename } from 'node:path';
import { tryExclusiveLock } from '@holdfast/linux/locks';
import {
  NoLoopDevice,
  openLoopControl,
  openLoopDevice,
  openLoopNode,
} from '@holdfast/linux/loop-devices';
import { HoldfastError, IMAGE_BLOCK_BYTES } from '@holdfast/protocol';
import { limitDirtyPages } from './dirty-limit.ts';
import { limitQueue } from './queue-limit.ts';

/**
 * A block device over an image. The kernel ends it when it is neither open nor mounted, so a killed process leaves none behind.
 */
export class LoopDevice {
  /** Such as /dev/loop3. */
  readonly path: string;
  readonly use: LoopUse;
  readonly #handle: FileHandle;

  private constructor(path: string, device: string, handle: FileHandle) {
    this.path = path;
    this.use = useOfLoopDevice(device);
    this.#handle = handle;
  }

  /**
   * `isExclusive` takes a lock on the image that lasts as long as the device, and throws EBUSY if another has it. Throws ENOTSUP where
   * no device can be made, and the errors of open(2).
   */
  static async open(imagePath: string, { isExclusive = false } = {}): Promise<LoopDevice> {
    await using image = await open(imagePath, constants.O_RDWR | constants.O_DIRECT);
    if (isExclusive && !tryExclusiveLock(image.fd))
      throw new HoldfastError(
        'EBUSY',
        "another process still has the volume's image mounted; try again when it has ended",
      );
    // Direct, because the file system above has the pages already.
    const direct = { directBlockBytes: IMAGE_BLOCK_BYTES };
    const { path, device, handle } = await openLoopDevice(image.fd, direct).catch(unsupported);
    await limitDirtyPages(device);
    await limitQueue(device);
    return new LoopDevice(path, device, handle);
  }

  /** Lets go of it. It stays while it is mounted. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#handle.close();
  }
}

/** The path of a loop device that is given as major:minor. Throws ENOTSUP. */
export async function nodeOfLoopDevice(device: string): Promise<string> {
  const path = `/dev/${basename(readlinkSync(`/sys/dev/block/${device}`))}`;
  await (await openLoopNode(path, device, 'r').catch(unsupported)).close();
  return path;
}

/** Throws ENOTSUP where no loop device can be made, and says what to do. */
export async function checkLoopDevices(): Promise<void> {
  await (await openLoopControl().catch(unsupported)).close();
}

/** One use of a loop device, from when it gets an image until it lets go of it. */
export interface LoopUse {
  /** major:minor */
  readonly device: string;
  /** Tells this use from the next. '' when the device had no image. */
  readonly mark: string;
}

/** The present use of a device. The kernel is not asked about the image itself, which would wait for its file system. */
export function useOfLoopDevice(device: string): LoopUse {
  const image = sysfs(`/sys/dev/block/${device}/loop/backing_file`);
  if (image === undefined) return { device, mark: '' };
  // Linux 5.15 and later count the uses. The path begins differently in each mount namespace.
  const count = sysfs(`/sys/dev/block/${device}/diskseq`);
  return { device, mark: count ?? image.split('/').slice(-2).join('/') };
}

/** Whether a use has ended. */
export function hasEnded({ device, mark }: LoopUse): boolean {
  return mark === '' || useOfLoopDevice(device).mark !== mark;
}

function sysfs(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return undefined;
  }
}

function unsupported(error: unknown): never {
  if (!(error instanceof NoLoopDevice)) throw error;
  throw new HoldfastError('ENOTSUP', `a block volume needs a loop device, and ${error.message}`);
}
