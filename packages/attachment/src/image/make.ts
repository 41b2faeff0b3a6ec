/** Makes the ext4 file system of a block volume, so that it is the same whether it was made at a size or has grown to it. */
import {
  IMAGE_BLOCK_BYTES,
  IMAGE_BYTES_MAX,
  IMAGE_GROUP_BLOCKS,
  IMAGE_INODE_BYTES,
} from '@holdfast/protocol';
import { runProgram } from '../programs.ts';

const [MIB, GIB] = [2 ** 20, 2 ** 30];
/** All are named, because an image moves between hosts: a newer e2fsprogs would choose some that an older host refuses. */
const FEATURES =
  'none,has_journal,ext_attr,resize_inode,dir_index,filetype,extent,64bit,flex_bg,sparse_super,large_file,huge_file,dir_nlink,extra_isize,metadata_csum';
/**
 * To learn whether a file is mounted, mkfs asks every loop device for its image, and so waits for each volume that has an outage.
 * This variable gives it an answer instead, which the second -F overrides.
 */
const WITHOUT_SEARCH = { EXT2FS_PRETEND_RO_MOUNT: '1' };
/** A new image reads as zeros, so neither the journal nor the inode tables are written, now or later. */
const LAZILY = 'nodiscard,lazy_itable_init=1,lazy_journal_init=1';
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

/** The option of mke2fs and tune2fs for a journal of so many bytes. */
export function journalOption(bytes: number): string[] {
  return ['-J', `size=${bytes / MIB}`];
}

/** Makes a file system in a file of `bytes` zeros. None of its space is for root alone. Throws as `runProgram`. */
export async function makeFileSystem(path: string, bytes: number): Promise<void> {
  const blocks = bytes / IMAGE_BLOCK_BYTES;
  const inodes = Math.ceil(blocks / IMAGE_GROUP_BLOCKS) * IMAGE_GROUP_BLOCKS;
  const mostBlocks = Math.min(blocks * GROWTH_FACTOR, 2 ** 32 - 1);
  // Larger volumes are from before the limit.
  const sizes =
    bytes < IMAGE_BYTES_MAX
      ? `-N ${inodes} -E ${LAZILY},resize=${mostBlocks}`
      : `-i 16384 -E ${LAZILY}`;
  const command = `mkfs.ext4 -q -F -F -b ${IMAGE_BLOCK_BYTES} -I ${IMAGE_INODE_BYTES} -m 0 -O ${FEATURES} ${sizes}`;
  const journal = journalOption(journalBytesFor(bytes));
  await runProgram([...command.split(' '), ...journal, path], WITHOUT_SEARCH);
}
