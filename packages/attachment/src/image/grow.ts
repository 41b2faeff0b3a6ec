/** Grows the file system of a block volume to the volume's size. */
import { readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { HoldfastError } from '@holdfast/protocol';
import { ioctl, runProgram } from '../system-calls.ts';
import { BLOCK_BYTES } from './loop-device.ts';

/** linux/loop.h and linux/ext4.h */
const LOOP_SET_CAPACITY = 0x4c07;
const EXT4_IOC_RESIZE_FS = 0x4008_6610;
const CAP_SYS_RESOURCE = 24n;
/** ext4 leaves out a last group of blocks that could hold little more than its own records. */
const UNUSED_BYTES_MAX = 8 * 2 ** 20;
/** Where the halves of the number of blocks lie in the first block. */
const BLOCKS_AT = { low: 1024 + 0x4, high: 1024 + 0x150 } as const;

/** Whether this process may grow a file system while it is mounted. Root lacks that right on some machines. */
export function canGrowMounted(): boolean {
  const [, effective = '0'] =
    /CapEff:\s*(\w+)/.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return ((BigInt(`0x${effective}`) >> CAP_SYS_RESOURCE) & 1n) === 1n;
}

/** Whether the file system on a device, mounted or not, is smaller than a size. */
export async function isSmallerThan(device: string, bytes: number): Promise<boolean> {
  await using handle = await open(device);
  const { buffer } = await handle.read(Buffer.alloc(BLOCK_BYTES), 0, BLOCK_BYTES, 0);
  const blocks = buffer.readUInt32LE(BLOCKS_AT.high) * 2 ** 32 + buffer.readUInt32LE(BLOCKS_AT.low);
  return blocks * BLOCK_BYTES + UNUSED_BYTES_MAX < bytes;
}

/** Grows an image that is mounted at `directory`, through its journal. Needs {@link canGrowMounted}. Throws CONFLICT. */
export async function growMounted(
  { image, device, directory }: Record<'image' | 'device' | 'directory', string>,
  bytes: number,
): Promise<void> {
  const blocks = Buffer.alloc(8);
  blocks.writeBigUInt64LE(BigInt(await growDevice(image, device, bytes)));
  await using root = await open(directory);
  check(await ioctl(root.fd, EXT4_IOC_RESIZE_FS, blocks));
}

/** Grows an image that is not mounted. It must just have passed a full check, and needs a repair if this does not end well. Throws as `runProgram`. */
export async function growUnmounted(image: string, device: string, bytes: number): Promise<void> {
  await growDevice(image, device, bytes);
  // -f: it would compare the times of the last check and mount, which are by the clocks of two hosts.
  await runProgram(['resize2fs', '-f', device]);
}

/** Resolves to the number of blocks that it has then. */
async function growDevice(image: string, device: string, bytes: number): Promise<number> {
  const blocks = Math.floor(bytes / BLOCK_BYTES);
  await using file = await open(image, 'r+');
  if ((await file.stat()).size < blocks * BLOCK_BYTES) await file.truncate(blocks * BLOCK_BYTES);
  await file.sync();
  await using loop = await open(device);
  check(await ioctl(loop.fd, LOOP_SET_CAPACITY));
  return blocks;
}

function check(result: number): void {
  if (result < 0)
    throw new HoldfastError('CONFLICT', `the kernel does not grow it (errno ${-result})`);
}
