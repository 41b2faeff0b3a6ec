/** Loop devices, as loop(4) and linux/loop.h define them. */
import { constants, existsSync, readFileSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { constants as system } from 'node:os';
import { ioctl } from './ioctl.ts';
import { makeNode } from './paths.ts';

const LOOP_CONFIGURE = 0x4c0a;
const LOOP_CTL_GET_FREE = 0x4c82;
/** struct loop_config: its length, and the offsets of block_size and info.lo_flags. The descriptor comes first. */
const CONFIG = { bytes: 304, blockSizeAt: 4, flagsAt: 60 } as const;
const LO_FLAGS = { autoclear: 4, directIo: 16 } as const;
/** Tries to get a free device, which any program on the machine may take first. */
const TRIES_MAX = 64;

const { EBUSY } = system.errno;

/** No loop device can be had. The message says why, and what to do. */
export class NoLoopDevice extends Error {}

/** A loop device. The kernel ends it when it is neither open nor mounted, so a killed process leaves none behind. */
export interface OpenLoopDevice {
  /** Such as /dev/loop3. */
  readonly path: string;
  /** major:minor */
  readonly device: string;
  readonly handle: FileHandle;
}

/** Puts a free loop device over an open file. With `directBlockBytes`, it bypasses the file's page cache. Throws NoLoopDevice. */
export async function openLoopDevice(
  descriptor: number,
  { directBlockBytes }: { readonly directBlockBytes?: number } = {},
): Promise<OpenLoopDevice> {
  await using control = await openLoopControl();
  const config = Buffer.alloc(CONFIG.bytes);
  const words = new Uint32Array(config.buffer, config.byteOffset, CONFIG.bytes / 4);
  words[0] = descriptor;
  words[CONFIG.blockSizeAt / 4] = directBlockBytes ?? 0;
  words[CONFIG.flagsAt / 4] =
    LO_FLAGS.autoclear | (directBlockBytes === undefined ? 0 : LO_FLAGS.directIo);
  let result = -EBUSY;
  for (let tries = 0; tries < TRIES_MAX && result === -EBUSY; tries++) {
    const number = await ioctl(control.fd, LOOP_CTL_GET_FREE);
    if (number < 0) throw new NoLoopDevice(`the kernel has no free one (errno ${-number})`);
    const [path, device] = [`/dev/loop${number}`, deviceOf(number)];
    const handle = await openLoopNode(path, device, 'r+');
    result = await ioctl(handle.fd, LOOP_CONFIGURE, config);
    if (result === 0) return { path, device, handle };
    await handle.close();
  }
  throw new NoLoopDevice(`the kernel refuses one (errno ${-result}); Linux 5.8 or later is needed`);
}

/** Opens /dev/loop-control. Throws NoLoopDevice. */
export function openLoopControl(): Promise<FileHandle> {
  return openNode('/dev/loop-control', constants.S_IFCHR, '10:237', 'r+');
}

/** Opens the loop device major:minor at `path`. Throws NoLoopDevice. */
export function openLoopNode(path: string, device: string, flags: 'r' | 'r+'): Promise<FileHandle> {
  return openNode(path, constants.S_IFBLK, device, flags);
}

/** With the module's option max_part, the minor number is not the device's number. */
function deviceOf(number: number): string {
  try {
    return readFileSync(`/sys/block/loop${number}/dev`, 'utf8').trim();
  } catch {
    return `7:${number}`; // there is no /sys
  }
}

/** The /dev of a container has no node for a device that has appeared since its start. */
function openNode(path: string, type: number, device: string, flags: string): Promise<FileHandle> {
  const [major = 0n, minor = 0n] = device.split(':').map(BigInt);
  // As makedev(3) does for numbers of 12 and 20 bits. If this fails, so does the open.
  const number = (minor & 0xffn) | (major << 8n) | ((minor >> 8n) << 20n);
  if (!existsSync(path)) makeNode(path, type | 0o600, number);
  return open(path, flags).catch(({ code }: NodeJS.ErrnoException) => {
    throw new NoLoopDevice(
      `${path} cannot be opened (${code}). Run 'modprobe loop' on the host; a container needs the device rules of docker/compose.yaml`,
    );
  });
}
