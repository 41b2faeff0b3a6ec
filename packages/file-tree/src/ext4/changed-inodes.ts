/**
 * Finds the inodes that differ between two images from the blocks that were written. ext4 does not know whose a block is, so this
 * goes the other way: it takes the inodes whose records differ, and checks that they explain all that was written.
 */
import type { ByteRange } from '../entry.ts';
import type { Ext4Group, Ext4Image } from './ext4-image.ts';
import { merged, overlapping, without } from './extents.ts';
import { BLOCK_BYTES, type Ext4Inode, JOURNAL_INODE } from './format.ts';

/**
 * The inodes of `newer` that are in use, and differ in any way from those of their number in `older`. `written` are the ascending
 * ranges in which the images may differ. Undefined if others may have changed too, such as a file whose bytes were written
 * after its new time.
 */
export async function changedInodes(
  older: Ext4Image,
  newer: Ext4Image,
  written: readonly ByteRange[],
): Promise<readonly Ext4Inode[] | undefined> {
  if (older.groupCount !== newer.groupCount) return undefined;
  const groups: Ext4Group[] = [];
  for (let number = 0; number < newer.groupCount; number++) groups.push(await newer.group(number));
  const explained = [
    [{ offset: 0, length: BLOCK_BYTES }],
    await newer.blocksOf(await newer.inode(JOURNAL_INODE)),
    groups.flatMap(({ records }) => records),
  ];
  const changed: Ext4Inode[] = [];
  for (const number of inodesIn(groups, written, newer.inodeBytes)) {
    const [was, is] = [await older.inode(number), await newer.inode(number)];
    if (was.record.equals(is.record)) continue;
    // Files share a block of equal attributes, which counts them.
    if (was.kind !== undefined && was.xattrBlock !== 0)
      explained.push([{ offset: was.xattrBlock * BLOCK_BYTES, length: BLOCK_BYTES }]);
    if (is.kind === undefined) continue;
    changed.push(is);
    explained.push(await newer.blocksOf(is));
  }
  // A journal keeps blocks long after they were changed, so some of these are the same in both.
  for (const range of without(written, merged(explained.flat())))
    for await (const block of newer.blocksInUse(range))
      if (!(await older.block(block)).equals(await newer.block(block))) return undefined;
  return changed;
}

/** The numbers of the inodes whose records lie in some ranges. */
function* inodesIn(
  groups: readonly Ext4Group[],
  ranges: readonly ByteRange[],
  inodeBytes: number,
): Generator<number> {
  for (const { inodeTable: table, firstInode } of groups) {
    const end = table.offset + table.length;
    for (const { offset, length } of overlapping(ranges, table.offset, end)) {
      const from = Math.floor(Math.max(0, offset - table.offset) / inodeBytes);
      const to = Math.ceil((Math.min(end, offset + length) - table.offset) / inodeBytes);
      for (let index = from; index < to; index++) yield firstInode + index;
    }
  }
}
