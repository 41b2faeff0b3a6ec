/** Grows the file system of a block volume to the volume's size. */
import { readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { ioctl } from '@holdfast/linux/ioctl';
import {
  decodeGeometry,
  HoldfastError,
  IMAGE_BLOCK_BYTES,
  type ImageGeometry,
  imageBytesOf,
  JOURNAL_BYTES_MIN,
  JOURNAL_BYTES_TO_GROW,
  journalBytesFor,
} from '@holdfast/protocol';
import { runProgram } from '../programs.ts';
import { journalOption } from './make.ts';

/** linux/loop.h and linux/ext4.h */
const LOOP_SET_CAPACITY = 0x4c07;
const EXT4_IOC_RESIZE_FS = 0x4008_6610;
const CAP_SYS_RESOURCE = 24n;

/** Whether this process may grow a file system while it is mounted. Root lacks that right on some machines. */
export function canGrowMounted(): boolean {
  const [, effective = '0'] =
    /CapEff:\s*(\w+)/.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return ((BigInt(`0x${effective}`) >> CAP_SYS_RESOURCE) & 1n) === 1n;
}

/** Of the file system on a device, mounted or not. */
export async function geometryOf(device: string): Promise<ImageGeometry> {
  await using handle = await open(device);
  const { buffer } = await handle.read(Buffer.alloc(IMAGE_BLOCK_BYTES), 0, IMAGE_BLOCK_BYTES, 0);
  return decodeGeometry(buffer);
}

/**
 * Whether a file system has the room to grow to a volume's size while it is mounted, in its journal and for descriptors. Without
 * the latter the kernel would change to the layout meta_bg, whose growth damages files before Linux 6.9 (CVE-2024-35807).
 */
export function hasRoomToGrow(geometry: ImageGeometry, bytes: number): boolean {
  const { journalBytes, describableBytes } = geometry;
  return journalBytes >= JOURNAL_BYTES_TO_GROW && imageBytesOf(bytes) <= describableBytes;
}

/** Grows an image that is mounted at `directory`, through its journal. Needs {@link canGrowMounted} and {@link hasRoomToGrow}. Throws CONFLICT. */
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
  await runProgram(['resize2fs', '-f', device], { RESIZE2FS_FORCE_LAZY_ITABLE_INIT: '1' });
}

/** The bytes of the journal that a file system should get instead of its own, which growing leaves as it is. Undefined: none. */
export function betterJournal({
  bytes,
  freeBytes,
  journalBytes,
}: ImageGeometry): number | undefined {
  const wanted = journalBytesFor(bytes);
  if (journalBytes >= wanted) return undefined;
  if (freeBytes >= 2 * wanted) return wanted;
  return journalBytes === 0 ? JOURNAL_BYTES_MIN : undefined;
}

/** Gives an unmounted file system its {@link betterJournal}. It needs a repair if this does not end well. Throws as `runProgram`. */
export async function replaceJournal(device: string): Promise<void> {
  const geometry = await geometryOf(device);
  const bytes = betterJournal(geometry);
  if (bytes === undefined) return;
  if (geometry.journalBytes > 0) await runProgram(['tune2fs', '-O', '^has_journal', device]);
  await runProgram(['tune2fs', ...journalOption(bytes), device]);
}

/** Resolves to the number of blocks that it has then. */
async function growDevice(image: string, device: string, bytes: number): Promise<number> {
  const blocks = imageBytesOf(bytes) / IMAGE_BLOCK_BYTES;
  await using file = await open(image, 'r+');
  if ((await file.stat()).size < blocks * IMAGE_BLOCK_BYTES)
    await file.truncate(blocks * IMAGE_BLOCK_BYTES);
  await file.sync();
  await using loop = await open(device);
  check(await ioctl(loop.fd, LOOP_SET_CAPACITY));
  return blocks;
}

function check(result: number): void {
  if (result < 0)
    throw new HoldfastError('CONFLICT', `the kernel does not grow it (errno ${-result})`);
}
