/** Reads a part of a chunk from a file, and checks it. */
import type { FileHandle } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { LIMITS } from '@holdfast/protocol';
import { readFully } from './whole-file.ts';

const BLOCK_BYTES = LIMITS.checksumBlockBytes;

/** CRC-32 of each 64 KiB block of some bytes. */
export function blockChecksums(bytes: Uint8Array): number[] {
  const blocks: number[] = [];
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    blocks.push(crc32(bytes.subarray(at, at + BLOCK_BYTES)));
  }
  return blocks;
}

/** Whether bytes have these checksums. `firstBlock`: index of the block at which they begin. */
export function matches(bytes: Uint8Array, blocks: readonly number[], firstBlock = 0): boolean {
  return blockChecksums(bytes).every((crc, index) => crc === blocks[firstBlock + index]);
}

/** Gives memory to read so many bytes into. */
export type MemoryFor = (bytes: number) => Buffer;

/** Where a chunk lies in a file, and the checksums of its blocks. */
export interface ChecksummedBytes {
  readonly offset: number;
  readonly length: number;
  readonly blocks: readonly number[];
}

/** Whether whole blocks, the first of which has this index in its chunk, match their checksums. */
export type CheckBlocks = (bytes: Uint8Array, firstBlock: number) => boolean;

/** How {@link readChecked} reads. */
export interface CheckedReadOptions {
  readonly memoryFor?: MemoryFor | undefined;
  /** Default: {@link matches}. */
  readonly check?: CheckBlocks | undefined;
}

/**
 * Bytes [offset, offset + length) of a chunk; undefined when the file ends too early, or a block that they touch
 * does not match its checksum. Throws what the file system does.
 */
export async function readChecked(
  file: FileHandle,
  chunk: ChecksummedBytes,
  { offset, length }: { readonly offset: number; readonly length: number },
  {
    memoryFor = (bytes) => Buffer.allocUnsafe(bytes),
    check = (bytes, firstBlock) => matches(bytes, chunk.blocks, firstBlock),
  }: CheckedReadOptions = {},
): Promise<Uint8Array | undefined> {
  const first = Math.floor(offset / BLOCK_BYTES);
  const from = first * BLOCK_BYTES;
  const to = Math.min(chunk.length, Math.ceil((offset + length) / BLOCK_BYTES) * BLOCK_BYTES);
  const bytes = memoryFor(Math.max(0, to - from));
  if ((await readFully(file, bytes, chunk.offset + from)) < bytes.length) return undefined;
  if (!check(bytes, first)) return undefined;
  return bytes.subarray(offset - from, offset - from + length);
}
