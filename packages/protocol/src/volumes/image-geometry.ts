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

const [MIB, GIB] = [2 ** 20, 2 ** 30];
/** By how much a file system can grow while it is mounted, up to the 8 TiB that ext4 allows. The room for it takes 4 MiB at most. */
const GROWTH_FACTOR = 65_536;
/**
 * Bytes of a journal through which a mounted file system can grow. One transaction takes all 4 MiB of that room and a few more
 * blocks (`ext4_flex_group_add`), and may fill a quarter of the journal.
 */
export const JOURNAL_BYTES_TO_GROW = 20 * MIB;
/** From which size on a file system has which journal. All but the last are as mke2fs 1.47 chooses. */
const JOURNALS = [
  [128 * GIB, GIB],
  [64 * GIB, 512 * MIB],
  [32 * GIB, 256 * MIB],
  [16 * GIB, 128 * MIB],
  [2 * GIB, 64 * MIB],
  [GIB, 32 * MIB],
  [128 * MIB, JOURNAL_BYTES_TO_GROW],
] as const;
/** Bytes of the smallest journal that ext4 allows. */
export const JOURNAL_BYTES_MIN = 4 * MIB;

/** The bytes of the journal that a file system of so many bytes is to have. */
export function journalBytesFor(bytes: number): number {
  return JOURNALS.find(([from]) => bytes >= from)?.[1] ?? JOURNAL_BYTES_MIN;
}

/** The blocks up to which a file system that is made with so many can grow while it is mounted. */
export function mostBlocksOf(blocks: number): number {
  return Math.min(blocks * GROWTH_FACTOR, 2 ** 32 - 1);
}

/** What the files of a block volume can take, and how much of that is left, in bytes. */
export interface ImageSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** Whether programs run out of space at any moment: less than 2 % are left, and less than 1 GiB. */
export function isImageFull({ totalBytes, freeBytes }: ImageSpace): boolean {
  return freeBytes < Math.min(totalBytes / 50, GIB);
}

/**
 * The space of a file system that nobody has mounted, by its volume's size and the bytes that its image takes. Those include
 * the journal and deleted files that were not trimmed, so more may be free.
 */
export function estimatedSpace(sizeBytes: number, storedBytes: number): ImageSpace {
  const bytes = imageBytesOf(sizeBytes);
  const blocks = bytes / IMAGE_BLOCK_BYTES;
  const groups = Math.ceil(blocks / IMAGE_GROUP_BLOCKS);
  const descriptorsOf = (count: number) =>
    Math.ceil(count / IMAGE_GROUP_BLOCKS / DESCRIPTORS_PER_BLOCK);
  // Groups 0, 1 and the powers of 3, 5 and 7 have a superblock, the descriptors, and up to 1,024 blocks for more of them.
  const powers = [3, 5, 7].map((base) =>
    Math.floor(Math.log(Math.max(1, groups - 0.5)) / Math.log(base)),
  );
  const copies = powers.reduce((sum, count) => sum + count, Math.min(2, groups));
  const ofCopy = 1 + Math.min(descriptorsOf(mostBlocksOf(blocks)), descriptorsOf(blocks) + 1_024);
  // Each group has two bitmaps and a table of inodes. The kernel holds back 2 % for its own use (`ext4_set_resv_clusters`).
  const ofGroup = 2 + (IMAGE_GROUP_BLOCKS * IMAGE_INODE_BYTES) / IMAGE_BLOCK_BYTES;
  const own = copies * ofCopy + groups * ofGroup + Math.min(4_096, Math.floor(blocks / 50));
  const totalBytes = bytes - own * IMAGE_BLOCK_BYTES - journalBytesFor(bytes);
  return { totalBytes, freeBytes: Math.max(0, totalBytes - storedBytes) };
}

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
