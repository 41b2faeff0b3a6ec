/** Detects programs that read files one after the other, and predicts the next ones. */
import type { Attributes, InodeNumber, NodeReference } from '@holdfast/protocol';

/** Files up to this size are prefetched whole. Of larger ones, only this many bytes are. */
export const SMALL_FILE_BYTES_MAX = 2 ** 20;
/** The size limit when files are not read strictly in order, since many guesses are wrong then. */
const GUESSED_BYTES_MAX = 128 * 1024;
/** Limit on the bytes of one prefetch of files. */
const BYTES_MAX = 8 * 2 ** 20;
/** Limit on the files of one prefetch, in each direction. */
const FILES_MAX = 32;
/** This many recently read files are remembered, because several programs may read at once. */
const RECENT_FILES = 32;
/** A file follows another one whose inode number differs by up to this. */
const NEAR_INODES = 4;
/** This many recent reads around a file also trigger a prefetch, in any order. */
const AROUND_MIN = 4;

/**
 * Predicts by inode numbers. They follow the order of creation, as listings do, so `tar`, `cp -r`
 * and `grep -r` read files in that order. Programs that sort names still stay among neighbours for
 * a while.
 */
export class NextFiles {
  readonly #cached: (node: NodeReference) => Attributes | undefined;
  readonly #recent: NodeReference[] = [];
  #reads = 0;

  /**
   * Only files with `cached` attributes are predicted. No other host has a write delegation of
   * those, so reading them recalls nothing.
   */
  constructor(cached: (node: NodeReference) => Attributes | undefined) {
    this.#cached = cached;
  }

  /** Records a read from the start of a file. Returns false if the file was read recently. */
  read(node: NodeReference): boolean {
    if (this.#recent.some(({ volume, ino }) => ino === node.ino && volume === node.volume))
      return false;
    this.#recent[this.#reads++ % RECENT_FILES] = node;
    return true;
  }

  /**
   * The files that will probably be read after this one. There are none unless its neighbours were
   * just read. `frontBytes` is how much of each file the caller will fetch. If this file is longer
   * than that, large files are included too.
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

  /** Like {@link after}, but for inodes of any kind and size, nearest first. */
  around({ volume, ino }: NodeReference): Attributes[] {
    const distances = this.#recent
      .filter((one) => one.volume === volume && one.ino !== ino)
      .map((one) => ino - one.ino)
      .filter((distance) => Math.abs(distance) <= FILES_MAX);
    const follows = distances.some((distance) => Math.abs(distance) <= NEAR_INODES);
    if (!follows && distances.length < AROUND_MIN) return [];
    const directions = [...new Set(distances.map(Math.sign))];
    // Go twice as far as files were read, so that little is wasted if the program stops soon.
    return Array.from({ length: Math.min(FILES_MAX, 2 * distances.length) })
      .flatMap((_, index) => directions.map((direction) => ino + direction * (index + 1)))
      .flatMap((next) => this.#cached({ volume, ino: next as InodeNumber }) ?? []);
  }
}
