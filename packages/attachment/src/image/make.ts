/** Makes the ext4 file system of a block volume, so that it is the same whether it was made at a size or has grown to it. */
import {
  IMAGE_BLOCK_BYTES,
  IMAGE_BYTES_MAX,
  IMAGE_GROUP_BLOCKS,
  IMAGE_INODE_BYTES,
  journalBytesFor,
  mostBlocksOf,
} from '@holdfast/protocol';
import { runProgram } from '../programs.ts';

const MIB = 2 ** 20;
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

/** The option of mke2fs and tune2fs for a journal of so many bytes. */
export function journalOption(bytes: number): string[] {
  return ['-J', `size=${bytes / MIB}`];
}

/** Makes a file system in a file of `bytes` zeros. None of its space is for root alone. Throws as `runProgram`. */
export async function makeFileSystem(path: string, bytes: number): Promise<void> {
  const blocks = bytes / IMAGE_BLOCK_BYTES;
  const inodes = Math.ceil(blocks / IMAGE_GROUP_BLOCKS) * IMAGE_GROUP_BLOCKS;
  const mostBlocks = mostBlocksOf(blocks);
  // Larger volumes are from before the limit.
  const sizes =
    bytes < IMAGE_BYTES_MAX
      ? `-N ${inodes} -E ${LAZILY},resize=${mostBlocks}`
      : `-i 16384 -E ${LAZILY}`;
  const command = `mkfs.ext4 -q -F -F -b ${IMAGE_BLOCK_BYTES} -I ${IMAGE_INODE_BYTES} -m 0 -O ${FEATURES} ${sizes}`;
  const journal = journalOption(journalBytesFor(bytes));
  await runProgram([...command.split(' '), ...journal, path], WITHOUT_SEARCH);
}
