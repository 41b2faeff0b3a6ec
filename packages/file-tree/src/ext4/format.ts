/**
 * Decodes the records of ext4, as the kernel's Documentation/filesystems/ext4 describes them. Checksums are not compared, because
 * each byte of a volume has been checked on its way here.
 */
import { type FileKind, HoldfastError } from '@holdfast/protocol';

/** Bytes of a block. Block volumes have no other size. */
export const BLOCK_BYTES = 4096;

/** `EXT4_ROOT_INO` and `EXT4_JOURNAL_INO` in Linux's fs/ext4/ext4.h. */
export const ROOT_INODE = 2;
export const JOURNAL_INODE = 8;

const MAGIC = 0xef53;
/** The incompatible features that are understood: filetype, recover, meta_bg, extents, 64bit, flex_bg, csum_seed and largedir. */
const KNOWN_FEATURES = 0x2 | 0x4 | 0x10 | 0x40 | 0x80 | 0x200 | 0x2000 | 0x4000;
const FEATURE = { recover: 0x4, metaGroups: 0x10, wide: 0x80 } as const;
const READ_ONLY_FEATURE = { sparseSuper: 0x1, bigAlloc: 0x200 } as const;
/** `EXT4_FT_DIR`. */
const DIRECTORY_TYPE = 2;
const HAS_EXTENTS = 0x8_0000;
/** Bytes of the part that every inode has. */
const OLD_INODE_BYTES = 128;

const KINDS: Readonly<Record<number, FileKind>> = {
  1: 'fifo',
  2: 'char',
  4: 'directory',
  6: 'block',
  8: 'file',
  10: 'symlink',
  12: 'socket',
};

/** CORRUPT, for a record that no kernel writes. */
export function damaged(what: string): HoldfastError {
  return new HoldfastError('CORRUPT', `the file system of this block volume is damaged: ${what}`);
}

/** ENOTSUP, for a file system that somebody has changed with tune2fs or the like. */
export function unsupported(what: string): HoldfastError {
  return new HoldfastError(
    'ENOTSUP',
    `the file system of this block volume has ${what}, which Holdfast does not use; attach the volume or a clone, and copy its files`,
  );
}

/** A number whose halves are stored apart. */
export function joined(high: number, low: number): number {
  return high * 2 ** 32 + low;
}

/** What is needed of `ext4_super_block`. */
export interface Superblock {
  readonly inodes: number;
  readonly inodeBytes: number;
  readonly inodesPerGroup: number;
  readonly blocksPerGroup: number;
  readonly descriptorBytes: number;
  /** From this block of group descriptors on, each lies in the first group that it describes. */
  readonly firstScatteredDescriptors: number;
  /** The journal's inode, if the journal may hold changes. */
  readonly journalToReplay: number | undefined;
}

/** Decodes the superblock, given the first block. Throws CORRUPT, ENOTSUP. */
export function decodeSuperblock(block: Buffer): Superblock {
  const bytes = block.subarray(1024);
  if (bytes.readUInt16LE(0x38) !== MAGIC) throw damaged('it has no superblock');
  const [features, readOnly] = [bytes.readUInt32LE(0x60), bytes.readUInt32LE(0x64)];
  if (1024 << bytes.readUInt32LE(0x18) !== BLOCK_BYTES) throw unsupported('another size of blocks');
  const { sparseSuper, bigAlloc } = READ_ONLY_FEATURE;
  if ((features & ~KNOWN_FEATURES) !== 0 || (readOnly & (sparseSuper | bigAlloc)) !== sparseSuper)
    throw unsupported(`the features 0x${features.toString(16)} and 0x${readOnly.toString(16)}`);
  const superblock = {
    inodes: bytes.readUInt32LE(0),
    inodeBytes: bytes.readUInt16LE(0x58),
    inodesPerGroup: bytes.readUInt32LE(0x28),
    blocksPerGroup: bytes.readUInt32LE(0x20),
    descriptorBytes: features & FEATURE.wide ? bytes.readUInt16LE(0xfe) : 32,
    firstScatteredDescriptors:
      features & FEATURE.metaGroups ? bytes.readUInt32LE(0x104) : Number.POSITIVE_INFINITY,
    journalToReplay: features & FEATURE.recover ? bytes.readUInt32LE(0xe0) : undefined,
  };
  const { inodeBytes, descriptorBytes, inodesPerGroup } = superblock;
  const fits = (size: number, least: number): boolean => size >= least && BLOCK_BYTES % size === 0;
  if (!fits(inodeBytes, 256) || !fits(descriptorBytes, 32) || inodesPerGroup === 0)
    throw damaged('its superblock has impossible sizes');
  return superblock;
}

/** What is needed of `ext4_inode`. */
export interface Ext4Inode {
  readonly number: number;
  /** All its bytes. */
  readonly record: Buffer;
  /** Undefined if the inode is not in use. */
  readonly kind: FileKind | undefined;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly links: number;
  readonly size: number;
  readonly atimeNs: bigint;
  readonly mtimeNs: bigint;
  readonly ctimeNs: bigint;
  /** `i_block`: the root of its extents, its block numbers, a device's number, or the target of a short link. */
  readonly content: Buffer;
  readonly hasExtents: boolean;
  /** The rest of its record, which may hold extended attributes. */
  readonly spare: Buffer;
  /** The block with further extended attributes, or 0. */
  readonly xattrBlock: number;
}

/** Decodes the record of an inode. */
export function decodeInode(number: number, bytes: Buffer): Ext4Inode {
  const end = OLD_INODE_BYTES + bytes.readUInt16LE(0x80);
  const time = (secondsAt: number, extraAt: number): bigint => {
    const extra = extraAt < end ? bytes.readUInt32LE(extraAt) : 0;
    const seconds = joined(extra & 3, bytes.readInt32LE(secondsAt));
    return BigInt(seconds) * 1_000_000_000n + BigInt(extra >>> 2);
  };
  const [mode, links] = [bytes.readUInt16LE(0), bytes.readUInt16LE(0x1a)];
  return {
    number,
    record: bytes,
    kind: links === 0 ? undefined : KINDS[mode >>> 12],
    mode: mode & 0o7777,
    uid: bytes.readUInt16LE(0x78) * 2 ** 16 + bytes.readUInt16LE(0x2),
    gid: bytes.readUInt16LE(0x7a) * 2 ** 16 + bytes.readUInt16LE(0x18),
    links,
    size: joined(bytes.readUInt32LE(0x6c), bytes.readUInt32LE(0x4)),
    atimeNs: time(0x8, 0x8c),
    mtimeNs: time(0x10, 0x88),
    ctimeNs: time(0xc, 0x84),
    content: bytes.subarray(0x28, 0x64),
    hasExtents: (bytes.readUInt32LE(0x20) & HAS_EXTENTS) !== 0,
    spare: bytes.subarray(end),
    xattrBlock: joined(bytes.readUInt16LE(0x76), bytes.readUInt32LE(0x68)),
  };
}

/** An entry of a directory. */
export interface Ext4Name {
  readonly name: string;
  readonly inode: number;
  readonly isDirectory: boolean;
}

/** The names in one block of a directory. A block of its hash index looks like an empty one. Throws CORRUPT. */
export function* decodeNames(block: Buffer): Generator<Ext4Name> {
  for (let at = 0; at + 8 <= BLOCK_BYTES;) {
    const [inode, length] = [block.readUInt32LE(at), block.readUInt16LE(at + 4)];
    const nameEnd = at + 8 + block.readUInt8(at + 6);
    if (at + length < nameEnd || at + length > BLOCK_BYTES)
      throw damaged('an entry of a directory has an impossible length');
    const name = block.toString('latin1', at + 8, nameEnd);
    if (inode !== 0) yield { name, inode, isDirectory: block.readUInt8(at + 7) === DIRECTORY_TYPE };
    at += length;
  }
}
