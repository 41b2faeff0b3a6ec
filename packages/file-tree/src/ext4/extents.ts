/** Finds where the bytes of an inode lie. */
import type { ByteRange } from '../entry.ts';
import { BLOCK_BYTES, damaged, type Ext4Inode, joined } from './format.ts';

const EXTENT_MAGIC = 0xf30a;
const RECORD_BYTES = 12;
/** A longer length marks an extent that is allocated but not written, and reads as zeros. */
const WRITTEN_BLOCKS_MAX = 32_768;
const DEPTH_MAX = 5;
/** An inode without extents names this many blocks itself, and then three indirect ones. */
const DIRECT_BLOCKS = 12;
const NUMBERS_PER_BLOCK = BLOCK_BYTES / 4;

/** `length` bytes of a file from `offset` lie at the byte `at` of the image. */
export interface Ext4Extent {
  readonly offset: number;
  readonly length: number;
  readonly at: number;
}

type ReadBlock = (block: number) => Promise<Buffer>;
/** Takes `count` blocks of a file from `first`, which lie at `block`. */
type AddBlocks = (first: number, count: number, block: number) => void;

/** The written parts of an inode up to its size, ascending. All else reads as zeros. Throws CORRUPT. */
export async function extentsOf(inode: Ext4Inode, read: ReadBlock): Promise<Ext4Extent[]> {
  const extents: Ext4Extent[] = [];
  let end = 0;
  const add: AddBlocks = (first, count, block) => {
    const [offset, at] = [first * BLOCK_BYTES, block * BLOCK_BYTES];
    if (offset < end) throw damaged(`the extents of inode ${inode.number} overlap`);
    end = offset + count * BLOCK_BYTES;
    const length = Math.min(end, inode.size) - offset;
    if (length <= 0) return;
    const last = extents.at(-1);
    if (last !== undefined && last.offset + last.length === offset && last.at + last.length === at)
      extents[extents.length - 1] = { ...last, length: last.length + length };
    else extents.push({ offset, length, at });
  };
  if (inode.hasExtents) await addTree(inode.content, DEPTH_MAX, read, add);
  else await addIndirect(inode.content, read, add);
  return extents;
}

async function addTree(
  node: Buffer,
  depthMax: number,
  read: ReadBlock,
  add: AddBlocks,
): Promise<void> {
  const [count, depth] = [node.readUInt16LE(2), node.readUInt16LE(6)];
  const end = (count + 1) * RECORD_BYTES;
  if (node.readUInt16LE(0) !== EXTENT_MAGIC || depth > depthMax || end > node.length)
    throw damaged('a tree of extents has a wrong header');
  for (let at = RECORD_BYTES; at < end; at += RECORD_BYTES) {
    if (depth > 0) {
      const below = joined(node.readUInt16LE(at + 8), node.readUInt32LE(at + 4));
      await addTree(await read(below), depth - 1, read, add);
    } else if (node.readUInt16LE(at + 4) <= WRITTEN_BLOCKS_MAX) {
      const block = joined(node.readUInt16LE(at + 6), node.readUInt32LE(at + 8));
      add(node.readUInt32LE(at), node.readUInt16LE(at + 4), block);
    }
  }
}

/** The older form, which any owner can ask for with `chattr -e`. */
async function addIndirect(content: Buffer, read: ReadBlock, add: AddBlocks): Promise<void> {
  const visit = async (block: number, depth: number, first: number): Promise<void> => {
    if (block === 0) return;
    if (depth === 0) return add(first, 1, block);
    const numbers = await read(block);
    const span = NUMBERS_PER_BLOCK ** (depth - 1);
    for (let index = 0; index < NUMBERS_PER_BLOCK; index++)
      await visit(numbers.readUInt32LE(index * 4), depth - 1, first + index * span);
  };
  for (let index = 0, first = 0; index < DIRECT_BLOCKS + 3; index++) {
    const depth = Math.max(0, index - DIRECT_BLOCKS + 1);
    await visit(content.readUInt32LE(index * 4), depth, first);
    first += NUMBERS_PER_BLOCK ** depth;
  }
}

/** Those of some ascending ranges that overlap the bytes from `start` up to `end`. */
export function* overlapping<Range extends { readonly offset: number; readonly length: number }>(
  ranges: readonly Range[],
  start: number,
  end: number,
): Generator<Range> {
  let [low, high] = [0, ranges.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const { offset, length } = ranges[middle] as Range;
    if (offset + length <= start) low = middle + 1;
    else high = middle;
  }
  for (let range = ranges[low]; range !== undefined && range.offset < end; range = ranges[++low])
    yield range;
}

/** Sorts ranges, and joins those that touch. */
export function merged(ranges: readonly ByteRange[]): ByteRange[] {
  const result: { offset: number; length: number }[] = [];
  for (const { offset, length } of ranges.toSorted((a, b) => a.offset - b.offset)) {
    const last = result.at(-1);
    if (last === undefined || last.offset + last.length < offset) result.push({ offset, length });
    else last.length = Math.max(last.length, offset + length - last.offset);
  }
  return result;
}

/** The parts of some ranges that others do not cover. Both are ascending. */
export function* without(
  ranges: readonly ByteRange[],
  others: readonly ByteRange[],
): Generator<ByteRange> {
  for (const { offset, length } of ranges) {
    let from = offset;
    for (const other of overlapping(others, offset, offset + length)) {
      if (other.offset > from) yield { offset: from, length: other.offset - from };
      from = other.offset + other.length;
    }
    if (from < offset + length) yield { offset: from, length: offset + length - from };
  }
}
