/** Loop devices, as loop(4) and linux/loop.h define them. */
import { constants, existsSync, readFileSync, readlinkSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { constants as system } from 'node:os';
import { basename } from 'node:path';
import { ioctl } from '@holdfast/linux/ioctl';
import { HoldfastError, IMAGE_BLOCK_BYTES } from '@holdfast/protocol';
import { tryProgram } from '../programs.ts';
import { limitDirtyPages } from './dirty-limit.ts';
import { limitQueue } from './queue-limit.ts';

const LOOP_CONFIGURE = 0x4c0a;
const LOOP_CTL_GET_FREE = 0x4c82;
/** struct loop_config: its length, and the offsets of block_size and info.lo_flags. The descriptor comes first. */
const CONFIG = { bytes: 304, blockSizeAt: 4, flagsAt: 60 } as const;
/** LO_FLAGS_AUTOCLEAR, and LO_FLAGS_DIRECT_IO: the file system above has the pages already. */
const FLAGS = 4 | 16;
/** Tries to get a free device, which any program on the machine may take first. */
const TRIES_MAX = 64;

const { EBUSY } = system.errno;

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

  /** Throws ENOTSUP where none can be made, and the errors of open(2). */
  static async open(imagePath: string): Promise<LoopDevice> {
    await using control = await openLoopControl();
    await using image = await open(imagePath, constants.O_RDWR | constants.O_DIRECT);
    const config = Buffer.alloc(CONFIG.bytes);
    const words = new Uint32Array(config.buffer, config.byteOffset, CONFIG.bytes / 4);
    words[0] = image.fd;
    words[CONFIG.blockSizeAt / 4] = IMAGE_BLOCK_BYTES;
    words[CONFIG.flagsAt / 4] = FLAGS;
    let result = -EBUSY;
    for (let tries = 0; tries < TRIES_MAX && result === -EBUSY; tries++) {
      const number = await ioctl(control.fd, LOOP_CTL_GET_FREE);
      if (number < 0) throw unsupported(`the kernel has no free one (errno ${-number})`);
      const path = `/dev/loop${number}`;
      // With the module's option max_part, the minor number is another one.
      const device = sysfs(`/sys/block/loop${number}/dev`) ?? `7:${number}`;
      const handle = await openNode(path, ['b', ...device.split(':')]);
      result = await ioctl(handle.fd, LOOP_CONFIGURE, config);
      if (result === 0) {
        await limitDirtyPages(device);
        await limitQueue(device);
        return new LoopDevice(path, device, handle);
      }
      await handle.close();
    }
    throw unsupported(`the kernel refuses one (errno ${-result}); Linux 5.8 or later is needed`);
  }

  /** Lets go of it. It stays while it is mounted. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#handle.close();
  }
}

/** The path of a loop device that is given as major:minor. Throws ENOTSUP. */
export async function nodeOfLoopDevice(device: string): Promise<string> {
  const path = `/dev/${basename(readlinkSync(`/sys/dev/block/${device}`))}`;
  await (await openNode(path, ['b', ...device.split(':')], 'r')).close();
  return path;
}

/** Opens /dev/loop-control. Throws ENOTSUP, and says what to do. */
export function openLoopControl(): Promise<FileHandle> {
  return openNode('/dev/loop-control', ['c', '10', '237']);
}

/** The /dev of a container has no node for a device that has appeared since its start. */
async function openNode(
  path: string,
  numbers: readonly string[],
  flags = 'r+',
): Promise<FileHandle> {
  if (!existsSync(path)) await tryProgram(['mknod', '-m', '600', path, ...numbers]);
  return open(path, flags).catch(({ code }: NodeJS.ErrnoException) => {
    throw unsupported(
      `${path} cannot be opened (${code}). Run 'modprobe loop' on the host; a container needs the device rules of docker/compose.yaml`,
    );
  });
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

function unsupported(why: string): HoldfastError {
  return new HoldfastError('ENOTSUP', `a block volume needs a loop device, and ${why}`);
}
