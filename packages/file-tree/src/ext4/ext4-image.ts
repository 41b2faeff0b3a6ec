/** Reads an image of ext4 that does not change, without mounting it. */
import { LRUCache } from 'lru-cache';
import type { ByteRange, Xattr } from '../entry.ts';
import type { SourceFile } from '../source.ts';
import { type Ext4Extent, extentsOf, merged, overlapping } from './extents.ts';
import {
  BLOCK_BYTES,
  damaged,
  decodeInode,
  decodeNames,
  decodeSuperblock,
  type Ext4Inode,
  type Ext4Name,
  joined,
  type Superblock,
} from './format.ts';
import { committedBlocks, JOURNAL_MAGIC } from './journal.ts';
import { xattrsInBlock, xattrsInInode } from './xattrs.ts';

/** Blocks of inodes, directories and extents that are kept in memory. */
const BLOCKS_MAX = 2_048;
/** Inodes that the file system has for itself, with its root and lost+found. */
const OWN_INODES = 11;
/** A shorter target of a symbolic link is stored in its inode. */
const SHORT_TARGET_BYTES = 60;

/** `EXT4_BG_BLOCK_UNINIT`: no file has a block in the group, and its bitmap was never written. */
const NO_BITMAP = 0x2;

/** Where the records of a group of blocks lie. */
export interface Ext4Group {
  readonly firstInode: number;
  readonly freeInodes: number;
  readonly inodeTable: ByteRange;
  /** The number of the block that says which of its blocks are in use, if any are. */
  readonly blockBitmap: number | undefined;
  /** Its descriptor, its two bitmaps and its table of inodes. */
  readonly records: readonly ByteRange[];
}

/**
 * Shows the image as a mount would: with the committed changes of its journal, which a snapshot has if the file system was not
 * frozen for it. Nothing is written. All methods throw CORRUPT, and what reading the image throws.
 */
export class Ext4Image {
  readonly #file: Pick<SourceFile, 'read'>;
  readonly #lost: readonly ByteRange[];
  readonly #blocks = new LRUCache<number, Promise<Buffer>>({ max: BLOCKS_MAX });
  /** Reads the newest content of each block that has it in the journal. */
  #journalled = new Map<number, () => Promise<Buffer>>();
  #superblock: Superblock;

  /**
   * Throws ENOTSUP for features that block volumes do not have. The caller closes `file`. No record of the file system is taken from
   * the ranges that are `lost`, whatever `file` gives for them.
   */
  static async open(
    file: Pick<SourceFile, 'read'>,
    lost: readonly ByteRange[] = [],
  ): Promise<Ext4Image> {
    const first = Buffer.alloc(BLOCK_BYTES);
    const sorted = merged(lost);
    refuseLost(sorted, 0);
    await file.read(first, 0);
    const image = new Ext4Image(file, sorted, decodeSuperblock(first));
    await image.#replay();
    return image;
  }

  private constructor(
    file: Pick<SourceFile, 'read'>,
    lost: readonly ByteRange[],
    superblock: Superblock,
  ) {
    this.#file = file;
    this.#lost = lost;
    this.#superblock = superblock;
  }

  async #replay(): Promise<void> {
    const { journalToReplay } = this.#superblock;
    if (journalToReplay === undefined) return;
    const extents = await this.extents(await this.inode(journalToReplay));
    const read = async (index: number, isEscaped = false): Promise<Buffer> => {
      const [block, offset] = [Buffer.alloc(BLOCK_BYTES), index * BLOCK_BYTES];
      const [extent] = overlapping(extents, offset, offset + 1);
      if (extent !== undefined) {
        const at = extent.at + offset - extent.offset;
        refuseLost(this.#lost, at);
        await this.#readStored(block, at);
      }
      if (isEscaped) block.writeUInt32BE(JOURNAL_MAGIC);
      return block;
    };
    const committed = [...(await committedBlocks(read))];
    this.#journalled = new Map(
      committed.map(([number, { index, isEscaped }]) => [number, () => read(index, isEscaped)]),
    );
    this.#blocks.clear();
    this.#superblock = decodeSuperblock(await this.block(0));
  }

  /** About how many inodes programs have made. The superblock's own count is as old as the last freeze. */
  async usedInodes(): Promise<number> {
    let used = this.#superblock.inodes - OWN_INODES;
    for (let group = 0; group < this.groupCount; group++)
      used -= (await this.group(group)).freeInodes;
    return Math.max(1, used);
  }

  get groupCount(): number {
    return Math.ceil(this.#superblock.inodes / this.#superblock.inodesPerGroup);
  }

  get inodeBytes(): number {
    return this.#superblock.inodeBytes;
  }

  /** The numbers of the blocks whose content is not what the image has in their place. */
  get journalledBlocks(): Iterable<number> {
    return this.#journalled.keys();
  }

  /** Whether an inode of this number has a record. */
  hasRecord(number: number): boolean {
    return number >= 1 && number <= this.#superblock.inodes;
  }

  /** The record of an inode, which may be unused. */
  async inode(number: number): Promise<Ext4Inode> {
    if (!this.hasRecord(number)) throw damaged(`there is no inode ${number}`);
    const { inodesPerGroup, inodeBytes } = this.#superblock;
    const { inodeTable, firstInode } = await this.group(Math.floor((number - 1) / inodesPerGroup));
    const offset = inodeTable.offset + (number - firstInode) * inodeBytes;
    const block = await this.block(Math.floor(offset / BLOCK_BYTES));
    const start = offset % BLOCK_BYTES;
    return decodeInode(number, block.subarray(start, start + inodeBytes));
  }

  /** Decodes the `ext4_group_desc` of a group. */
  async group(group: number): Promise<Ext4Group> {
    const { descriptorBytes, firstScatteredDescriptors, blocksPerGroup } = this.#superblock;
    const { inodesPerGroup, inodeBytes } = this.#superblock;
    const perBlock = BLOCK_BYTES / descriptorBytes;
    const index = Math.floor(group / perBlock);
    // Of the groups that scattered descriptors lie in, only the first begins with a superblock.
    const isScattered = index >= firstScatteredDescriptors && index > 0;
    const number = isScattered ? index * perBlock * blocksPerGroup : 1 + index;
    const bytes = (await this.block(number)).subarray((group % perBlock) * descriptorBytes);
    const blockAt = (at: number): number =>
      joined(descriptorBytes > 32 ? bytes.readUInt32LE(at + 0x20) : 0, bytes.readUInt32LE(at));
    const inodeTable = { offset: blockAt(0x8) * BLOCK_BYTES, length: inodesPerGroup * inodeBytes };
    return {
      firstInode: group * inodesPerGroup + 1,
      freeInodes: bytes.readUInt16LE(0xe),
      inodeTable,
      blockBitmap: bytes.readUInt16LE(0x12) & NO_BITMAP ? undefined : blockAt(0x0),
      records: [...[number, blockAt(0x0), blockAt(0x4)].map(rangeOfBlock), inodeTable],
    };
  }

  /** The numbers of the allocated blocks in a range. */
  async *blocksInUse({ offset, length }: ByteRange): AsyncGenerator<number> {
    const { blocksPerGroup } = this.#superblock;
    const end = Math.min((offset + length) / BLOCK_BYTES, this.groupCount * blocksPerGroup);
    for (let block = Math.floor(offset / BLOCK_BYTES); block < end;) {
      const group = Math.floor(block / blocksPerGroup);
      const { blockBitmap } = await this.group(group);
      const bits = blockBitmap === undefined ? undefined : await this.block(blockBitmap);
      for (const to = Math.min(end, (group + 1) * blocksPerGroup); block < to; block++) {
        const bit = block % blocksPerGroup;
        if (((bits?.[bit >> 3] ?? 0) >> (bit & 7)) & 1) yield block;
      }
    }
  }

  /** The blocks that an inode shows anything of: its bytes, its tree of extents and its attributes. */
  async blocksOf(inode: Ext4Inode): Promise<ByteRange[]> {
    const own = inode.xattrBlock === 0 ? [] : [inode.xattrBlock];
    // A short link and a device keep something else in the place of the extents.
    const hasBytes =
      inode.kind === 'symlink'
        ? inode.size >= SHORT_TARGET_BYTES
        : inode.kind === 'file' || inode.kind === 'directory';
    const read = (block: number): Promise<Buffer> => {
      own.push(block);
      return this.block(block);
    };
    const bytes = (hasBytes ? await extentsOf(inode, read) : []).map(({ at, length }) => {
      return { offset: at, length: Math.ceil(length / BLOCK_BYTES) * BLOCK_BYTES };
    });
    return [...own.map(rangeOfBlock), ...bytes];
  }

  /** Where the bytes of a file or directory lie, ascending. */
  extents(inode: Ext4Inode): Promise<Ext4Extent[]> {
    return extentsOf(inode, (block) => this.block(block));
  }

  /** How many bytes of a file lie in the ranges that are lost. */
  async lostBytes(file: Ext4Inode): Promise<number> {
    let bytes = 0;
    for (const { at, length } of await this.extents(file)) {
      for (const lost of overlapping(this.#lost, at, at + length))
        bytes += Math.min(at + length, lost.offset + lost.length) - Math.max(at, lost.offset);
    }
    return bytes;
  }

  /** The entries of a directory, in any order, without '.' and '..'. */
  async *names(directory: Ext4Inode): AsyncGenerator<Ext4Name> {
    for (const { at, length } of await this.extents(directory)) {
      for (let offset = at; offset < at + length; offset += BLOCK_BYTES)
        for (const entry of decodeNames(await this.block(offset / BLOCK_BYTES)))
          if (entry.name !== '.' && entry.name !== '..') yield entry;
    }
  }

  /** The number of a directory's parent, which its first block names. */
  async parentOf(directory: Ext4Inode): Promise<number | undefined> {
    const [first] = await this.extents(directory);
    const block = first && (await this.block(first.at / BLOCK_BYTES));
    return block && decodeNames(block).find(({ name }) => name === '..')?.inode;
  }

  /** The target of a symbolic link, as latin1. */
  async target(link: Ext4Inode): Promise<string> {
    if (link.size < SHORT_TARGET_BYTES) return link.content.toString('latin1', 0, link.size);
    const [extent] = await this.extents(link);
    if (extent === undefined) throw damaged(`the link in inode ${link.number} has no target`);
    return (await this.block(extent.at / BLOCK_BYTES)).toString('latin1', 0, link.size);
  }

  async xattrs({ spare, xattrBlock }: Ext4Inode): Promise<Xattr[]> {
    const more = xattrBlock === 0 ? [] : xattrsInBlock(await this.block(xattrBlock));
    return [...xattrsInInode(spare), ...more];
  }

  /** Fills `into` with the bytes of the image from `at`. */
  async read(into: Uint8Array, at: number): Promise<void> {
    await this.#readStored(into, at);
    if (this.#journalled.size === 0) return;
    const end = at + into.length;
    for (let start = at - (at % BLOCK_BYTES); start < end; start += BLOCK_BYTES) {
      const read = this.#journalled.get(start / BLOCK_BYTES);
      if (read === undefined) continue;
      (await read()).copy(into, Math.max(0, start - at), Math.max(0, at - start));
    }
  }

  async #readStored(into: Uint8Array, at: number): Promise<void> {
    if ((await this.#file.read(into, at)) < into.length)
      throw damaged(`byte ${at + into.length} lies beyond its end`);
  }

  /** The bytes of a block, which must not be changed. */
  async block(number: number): Promise<Buffer> {
    const known = this.#blocks.get(number);
    if (known !== undefined) return known;
    refuseLost(this.#lost, number * BLOCK_BYTES);
    const bytes = Buffer.alloc(BLOCK_BYTES);
    const block = this.read(bytes, number * BLOCK_BYTES).then(() => bytes);
    this.#blocks.set(number, block);
    return block;
  }
}

function rangeOfBlock(number: number): ByteRange {
  return { offset: number * BLOCK_BYTES, length: BLOCK_BYTES };
}

/** Throws CORRUPT unless the block at the byte `at` is whole. */
function refuseLost(lost: readonly ByteRange[], at: number): void {
  if (!overlapping(lost, at, at + BLOCK_BYTES).next().done)
    throw damaged(`its records in block ${at / BLOCK_BYTES} are lost`);
}
