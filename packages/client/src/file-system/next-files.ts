/** Notices programs that read small files one after the other, and tells which will come next. */
import type { Attributes, InodeNumber, NodeReference } from '@holdfast/protocol';

/** Bytes of a file that is read ahead as a whole. */
export const SMALL_FILE_BYTES_MAX = 128 * 1024;
/** Files that are read ahead at a time. */
const FILES_MAX = 32;
/** Files of which it is remembered that they were read: several programs may read at once. */
const RECENT_FILES = 32;
/** A file follows another one whose inode number is lower by up to this. */
const NEAR_INODES = 4;

/**
 * Goes by inode numbers. They are given in the order in which files are made, which is also that of a listing: so `tar`,
 * `cp -r` and `grep -r` read files in that order.
 */
export class NextFiles {
  readonly #cached: (node: NodeReference) => Attributes | undefined;
  readonly #recent: NodeReference[] = [];
  #reads = 0;

  /** Only files with `cached` attributes are named. No other host holds those, so reading them disturbs nobody. */
  constructor(cached: (node: NodeReference) => Attributes | undefined) {
    this.#cached = cached;
  }

  /** A file is being read from its start. */
  read(node: NodeReference): void {
    this.#recent[this.#reads++ % RECENT_FILES] = node;
  }

  /** The small files that will probably be read after this one. None unless it follows one that was just read. */
  after({ volume, ino }: NodeReference): NodeReference[] {
    const distances = this.#recent.flatMap((one) =>
      one.volume === volume && one.ino < ino ? [ino - one.ino] : [],
    );
    if (Math.min(...distances) > NEAR_INODES) return [];
    // Twice as many as were read in a row, so that little is fetched in vain for who stops soon.
    const inARow = new Set(distances.filter((distance) => distance <= FILES_MAX)).size;
    const next = Array.from({ length: Math.min(FILES_MAX, 2 * inARow) }, (_, index) => ({
      volume,
      ino: (ino + 1 + index) as InodeNumber,
    }));
    return next.filter((node) => {
      const { kind, size = 0 } = this.#cached(node) ?? {};
      return kind === 'file' && size > 0 && size <= SMALL_FILE_BYTES_MAX;
    });
  }
}
