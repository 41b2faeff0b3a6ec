/** Tells which bytes of a file differ between two images of one file system. */
import type { ByteRange } from '../entry.ts';
import type { Ext4Image } from './ext4-image.ts';
import { type Ext4Extent, merged, overlapping } from './extents.ts';
import { BLOCK_BYTES, type Ext4Inode } from './format.ts';

/** Reserved for the journal: `EXT4_JOURNAL_INO` in Linux's fs/ext4/ext4.h. */
const JOURNAL_INODE = 8;

/**
 * A byte of a file is the same if it lies in the same place of both images, and that place was not written. Times are of no use
 * for this: without a freeze, a snapshot may have the new time of a file and its old bytes.
 */
export class Ext4Change {
  readonly #older: Ext4Image;
  readonly #newer: Ext4Image;
  readonly #written: readonly ByteRange[];
  #isEmpty: Promise<boolean> | undefined;

  /** `written` are the ranges in which the images may differ. */
  constructor(older: Ext4Image, newer: Ext4Image, written: readonly ByteRange[]) {
    this.#older = older;
    this.#newer = newer;
    const journalled = [...older.journalledBlocks, ...newer.journalledBlocks].map((block) => {
      return { offset: block * BLOCK_BYTES, length: BLOCK_BYTES };
    });
    this.#written = merged([...written, ...journalled]);
  }

  /** Whether all files and directories are as they were: only the superblock and the journal were written, as a freeze does. */
  isEmpty(): Promise<boolean> {
    this.#isEmpty ??= this.#sparesFiles();
    return this.#isEmpty;
  }

  async #sparesFiles(): Promise<boolean> {
    const journal = await this.#newer.extents(await this.#newer.inode(JOURNAL_INODE));
    const places = journal.map(({ at, length }) => ({ offset: at, length }));
    const own = merged([{ offset: 0, length: BLOCK_BYTES }, ...places]);
    return this.#written.every(({ offset, length }) =>
      own.some((one) => one.offset <= offset && offset + length <= one.offset + one.length),
    );
  }

  /** Where a file may differ from the one that had its inode in the older image, ascending. Undefined if there was none. */
  async of(file: Ext4Inode): Promise<readonly ByteRange[] | undefined> {
    const before = this.#older.hasRecord(file.number) && (await this.#older.inode(file.number));
    if (before === false || before.kind !== 'file') return undefined;
    const [was, is] = [await this.#older.extents(before), await this.#newer.extents(file)];
    const ranges = [...notIn(was, is), ...notIn(is, was)];
    for (const { offset, length, at } of is) {
      for (const written of overlapping(this.#written, at, at + length)) {
        const start = Math.max(at, written.offset);
        const end = Math.min(at + length, written.offset + written.length);
        ranges.push({ offset: offset + start - at, length: end - start });
      }
    }
    const length = Math.abs(file.size - before.size);
    if (length > 0) ranges.push({ offset: Math.min(file.size, before.size), length });
    return merged(ranges);
  }
}

/** The bytes of some extents that others do not have in the same place. */
function* notIn(
  extents: readonly Ext4Extent[],
  others: readonly Ext4Extent[],
): Generator<ByteRange> {
  for (const { offset, length, at } of extents) {
    let from = offset;
    for (const other of overlapping(others, offset, offset + length)) {
      if (other.at - other.offset !== at - offset) continue;
      if (other.offset > from) yield { offset: from, length: other.offset - from };
      from = other.offset + other.length;
    }
    if (from < offset + length) yield { offset: from, length: offset + length - from };
  }
}
