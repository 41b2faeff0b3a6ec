/** The sizes of the ext4 file system in a block volume. Its records are those of Documentation/filesystems/ext4 in the kernel. */

/** Bytes of a block, of the loop device and of its file system. */
export const IMAGE_BLOCK_BYTES = 4096;

/**
 * Blocks of a block group, and also its inodes: every file that has any bytes takes a block, so the inodes cannot run out first.
 * Growing adds groups like the first, which is why even the smallest image has all inodes of a whole group.
 */
export const IMAGE_GROUP_BLOCKS = 32_768;

/** The greatest size of a block volume, in bytes: ext4 numbers its inodes with 32 bits. */
export const IMAGE_BYTES_MAX = 2 ** 32 * IMAGE_BLOCK_BYTES;

/** Bytes of an inode's record. */
export const IMAGE_INODE_BYTES = 256;

const GROUP_BYTES = IMAGE_GROUP_BLOCKS * IMAGE_BLOCK_BYTES;
/** ext4 leaves out a last group that is not larger than its own records, which take up to 21 MiB. */
const LAST_GROUP_BYTES_MIN = 24 * 2 ** 20;
/** Group descriptors in one block. */
const DESCRIPTORS_PER_BLOCK = 64;
const HAS_JOURNAL = 0x4;

/** The bytes of the image, and of its file system, for a volume of a size. */
export function imageBytesOf(sizeBytes: number): number {
  // The inodes of the blocks that a first group lacks do not count against the size.
  const spare = (Math.max(0, GROUP_BYTES - sizeBytes) / IMAGE_BLOCK_BYTES) * IMAGE_INODE_BYTES;
  const bytes = wholeBlocks(sizeBytes + spare);
  // Volumes from before the limit have fewer inodes.
  if (sizeBytes > IMAGE_BYTES_MAX) return bytes;
  const last = bytes % GROUP_BYTES;
  const padding = last === 0 ? 0 : Math.max(0, LAST_GROUP_BYTES_MIN - last);
  return Math.min(bytes + (bytes > GROUP_BYTES ? padding : 0), IMAGE_BYTES_MAX - GROUP_BYTES);
}

function wholeBlocks(bytes: number): number {
  return bytes - (bytes % IMAGE_BLOCK_BYTES);
}

/** What a superblock says of the sizes of its file system. */
export interface ImageGeometry {
  readonly bytes: number;
  /** As of the last unmount or check. */
  readonly freeBytes: number;
  /** 0 without a journal. */
  readonly journalBytes: number;
  readonly inodesPerGroup: number;
  /** The size up to which there is room for the descriptors of further groups. */
  readonly describableBytes: number;
}

/** Decodes `ext4_super_block`, given the first block of an image. */
export function decodeGeometry(block: Uint8Array): ImageGeometry {
  const view = new DataView(block.buffer, block.byteOffset + 1024, 1024);
  const word = (at: number): number => view.getUint32(at, true);
  const bytes = (word(0x150) * 2 ** 32 + word(0x4)) * IMAGE_BLOCK_BYTES;
  const describedByBlock = DESCRIPTORS_PER_BLOCK * GROUP_BYTES;
  const descriptorBlocks = Math.ceil(bytes / describedByBlock) + view.getUint16(0xce, true);
  return {
    bytes,
    freeBytes: (word(0x158) * 2 ** 32 + word(0xc)) * IMAGE_BLOCK_BYTES,
    journalBytes: word(0x5c) & HAS_JOURNAL ? word(0x148) * 2 ** 32 + word(0x14c) : 0,
    inodesPerGroup: word(0x28),
    describableBytes: descriptorBlocks * describedByBlock,
  };
}

/** Whether a file system has yet to grow to the size of its volume. */
export function hasToGrow({ bytes, inodesPerGroup }: ImageGeometry, sizeBytes: number): boolean {
  const wanted = imageBytesOf(sizeBytes);
  // Earlier releases made images with fewer inodes, of just the volume's size.
  const isEarlier = inodesPerGroup < IMAGE_GROUP_BLOCKS;
  return bytes < (isEarlier ? Math.min(wanted, wholeBlocks(sizeBytes)) : wanted);
}
