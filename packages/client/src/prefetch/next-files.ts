/** Notices programs that read files one after the other, and tells which will come next. */
import type { Attributes, InodeNumber, NodeReference } from '@holdfast/protocol';

/** Bytes of a file that is read ahead as a whole, and of the front of a larger one. */
export const SMALL_FILE_BYTES_MAX = 2 ** 20;
/** The largest file for a program that does not go from one file to the next: many guesses are wrong then. */
const GUESSED_BYTES_MAX = 128 * 1024;
/** Bytes of the files that are read ahead at a time. */
const BYTES_MAX = 8 * 2 ** 20;
/** Files that are read ahead at a time, in each direction. */
const FILES_MAX = 32;
/** Files of which it is remembered that they were read: several programs may read at once. */
const RECENT_FILES = 32;
/** A file follows another one whose inode number differs by up to this. */
const NEAR_INODES = 4;
/** So many files that were just read around a file count as much, in any order. */
const AROUND_MIN = 4;

/**
 * Goes by inode numbers. They are given in the order in which files are made, which is also that of a listing: so `tar`,
 * `cp -r` and `grep -r` read files in that order. Programs that sort names still stay among neighbours for a while.
 */
export class NextFiles {
  readonly #cached: (node: NodeReference) => Attributes | undefined;
  readonly #recent: NodeReference[] = [];
  #reads = 0;

  /** Only files with `cached` attributes are named. No other host holds those, so reading them disturbs nobody. */
  constructor(cached: (node: NodeReference) => Attributes | undefined) {
    this.#cached = cached;
  }

  /** A file is being read from its start. False when it is one of the last ones again. */
  read(node: NodeReference): boolean {
    if (this.#recent.some(({ volume, ino }) => ino === node.ino && volume === node.volume))
      return false;
    this.#recent[this.#reads++ % RECENT_FILES] = node;
    return true;
  }

  /**
   * The files that will probably be read after this one. None unless its neighbours were just read.
   * `frontBytes`: how much of each file the caller will fetch. If this file is longer, large files are named too, not only small ones.
   */
  after(node: NodeReference, frontBytes = Infinity): NodeReference[] {
    const isInARow = [2, 3].every((back) => {
      const before = this.#recent[(this.#reads - back) % RECENT_FILES];
      return before?.volume === node.volume && Math.abs(node.ino - before.ino) <= NEAR_INODES;
    });
    const sizeMax = isInARow ? SMALL_FILE_BYTES_MAX : GUESSED_BYTES_MAX;
    const isAnySize = isInARow && (this.#cached(node)?.size ?? 0) > frontBytes;
    let bytes = 0;
    return this.around(node).flatMap(({ ino, kind, size }) => {
      if (kind !== 'file' || size === 0 || (size > sizeMax && !isAnySize)) return [];
      bytes += Math.min(size, frontBytes);
      return bytes > BYTES_MAX ? [] : { volume: node.volume, ino };
    });
  }

  /** The same for inodes of any kind and size, the nearest first. */
  around({ volume, ino }: NodeReference): Attributes[] {
    const distances = this.#recent
      .filter((one) => one.volume === volume && one.ino !== ino)
      .map((one) => ino - one.ino)
      .filter((distance) => Math.abs(distance) <= FILES_MAX);
    const follows = distances.some((distance) => Math.abs(distance) <= NEAR_INODES);
    if (!follows && distances.length < AROUND_MIN) return [];
    const directions = [...new Set(distances.map(Math.sign))];
    // Twice as far as files were read, so that little is fetched in vain for who stops soon.
    return Array.from({ length: Math.min(FILES_MAX, 2 * distances.length) })
      .flatMap((_, index) => directions.map((direction) => ino + direction * (index + 1)))
      .flatMap((next) => this.#cached({ volume, ino: next as InodeNumber }) ?? []);
  }
}
