/** Tells which files, and which of their bytes, differ between two images of one file system. */
import { codeOf } from '@holdfast/protocol';
import type { ByteRange } from '../entry.ts';
import { withAncestors } from './ancestors.ts';
import { changedInodes } from './changed-inodes.ts';
import type { Ext4Image } from './ext4-image.ts';
import { type Ext4Extent, merged, overlapping, without } from './extents.ts';
import { BLOCK_BYTES, type Ext4Inode } from './format.ts';

/**
 * A byte of a file is the same if it lies in the same place of both images, and that place was not written. Times are of no use
 * for this: without a freeze, a snapshot may have the new time of a file and its old bytes.
 */
export class Ext4Change {
  readonly #older: Ext4Image;
  readonly #newer: Ext4Image;
  readonly #written: readonly ByteRange[];
  #touched: Promise<ReadonlySet<number> | undefined> | undefined;

  /** `written` are the ranges in which the images may differ. */
  constructor(older: Ext4Image, newer: Ext4Image, written: readonly ByteRange[]) {
    this.#older = older;
    this.#newer = newer;
    const journalled = [...older.journalledBlocks, ...newer.journalledBlocks].map((block) => {
      return { offset: block * BLOCK_BYTES, length: BLOCK_BYTES };
    });
    this.#written = merged([...written, ...journalled]);
  }

  /** Whether an inode is known to be as it was in everything, and so is all below it. */
  async spares(number: number): Promise<boolean> {
    this.#touched ??= this.#findTouched().catch((error: unknown) => {
      // This reads records that the files do not need.
      if (codeOf(error) !== 'CORRUPT') throw error;
      return undefined;
    });
    return (await this.#touched)?.has(number) === false;
  }

  async #findTouched(): Promise<ReadonlySet<number> | undefined> {
    const changed = await changedInodes(this.#older, this.#newer, this.#written);
    return changed && withAncestors(this.#newer, changed);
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
  for (const extent of extents) {
    const { offset, length, at } = extent;
    const near = [...overlapping(others, offset, offset + length)];
    const same = near.filter((other) => other.at - other.offset === at - offset);
    yield* without([extent], same);
  }
}
