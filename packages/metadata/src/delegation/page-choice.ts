/**
 * Chooses the pages of records that a holder fetches. The shard returns records from a key upwards.
 * If the holder always began at the missing key, a program that goes through files backwards would
 * cost a page for each file, and one that jumps about would get each record several times.
 *
 * The regions and chunks of a large database do not all fit in memory. Most of a page would be
 * dropped unused, so these are fetched one by one.
 */
import type { InodeNumber } from '@holdfast/protocol';
import { keyFromText, keyText } from '../format/key-text.ts';
import {
  blobKey,
  dentryKey,
  inodeKey,
  isHeadKey,
  KIND,
  locksKey,
  parseKey,
  regionKey,
  SHARD_KIND,
  xattrsKey,
} from '../format/keys.ts';
import type { KeyRanges } from './key-ranges.ts';

/** Records of an ordinary page. */
export const PAGE_RECORDS = 64;
/** The same for names and chunks, whose records are short. */
const LONG_PAGE_RECORDS = 256;
/**
 * While a directory's count of name misses is in this range, each miss also prefetches its first
 * unknown page.
 */
const NAME_MISSES_MIN = 3;
const NAME_MISSES_MAX = 256;
/** The memory limit, in bytes, of a holder's cache of one volume. */
export const KNOWN_BYTES_MAX = 64 * 2 ** 20;
/** Once a state has fetched this many bytes of regions and chunks, they are too many to cache. */
const TOO_MANY_BYTES = (KNOWN_BYTES_MAX * 3) / 4;
/**
 * Bytes of regions, and of chunks, that each later state still fetches in pages, in case the
 * working set has shrunk.
 */
const PAGED_BYTES = KNOWN_BYTES_MAX / 4;

/** A request for `count` records from a key on. */
export interface WantedPage {
  readonly from: Uint8Array;
  readonly count: number;
}

/** Chooses the pages for one KnownState. */
export class PageChoice {
  readonly #known: Pick<KeyRanges, 'endFrom'>;
  readonly #nameMisses = new Map<InodeNumber, number>();
  /** Bytes of memory that the fetched records take, by kind. */
  readonly #told = new Map<number, number>();
  readonly #areTooMany: boolean;
  /** The region that follows the last one that was asked for alone. */
  #nextRegion = '';

  /** `before` belongs to the state that this one replaces. */
  constructor(known: Pick<KeyRanges, 'endFrom'>, before?: PageChoice) {
    this.#known = known;
    this.#areTooMany =
      before !== undefined &&
      (before.#areTooMany ||
        before.#toldOf(KIND.region) + before.#toldOf(KIND.chunk) > TOO_MANY_BYTES);
  }

  /** Notes that a page has arrived and takes `bytes` of memory. */
  told(kind: number, bytes: number): void {
    this.#told.set(kind, this.#toldOf(kind) + bytes);
  }

  #toldOf(kind: number): number {
    return this.#told.get(kind) ?? 0;
  }

  /** The pages to ask for in turn, until a missing key is known. The last one begins with it. */
  pagesFor(key: Uint8Array): WantedPage[] {
    const { kind, subject, ino, number } = parseKey(key);
    const isAlone = this.#areTooMany && this.#toldOf(kind) > PAGED_BYTES;
    if (kind === KIND.chunk) return [{ from: key, count: isAlone ? 1 : LONG_PAGE_RECORDS }];
    if (subject !== 0 && kind === SHARD_KIND.locks)
      return [locksKey(subject, roundedDown(ino) as InodeNumber), key].map(pageAt);
    if (!isHeadKey(key)) return [pageAt(key)];
    if (isAlone && kind === KIND.region && number > 0) return [this.#regionAlone(key)];
    const before = kind === KIND.dentry ? this.#namesBefore(key) : roundStartsOf(key).map(pageAt);
    return [...before, pageAt(key)];
  }

  /** Requests a single region, unless access is sequential: that still gets whole pages. */
  #regionAlone(key: Uint8Array): WantedPage {
    if (keyText(key) === this.#nextRegion) return pageAt(key);
    const { volume, ino, number } = parseKey(key);
    this.#nextRegion = keyText(regionKey(volume, ino, number + 1));
    return { from: key, count: 1 };
  }

  #namesBefore(key: Uint8Array): WantedPage[] {
    const { volume, ino } = parseKey(key);
    const misses = (this.#nameMisses.get(ino) ?? 0) + 1;
    this.#nameMisses.set(ino, misses);
    if (misses < NAME_MISSES_MIN || misses > NAME_MISSES_MAX) return [];
    const first = keyText(dentryKey(volume, ino, ''));
    return [{ from: keyFromText(this.#known.endFrom(first) ?? first), count: LONG_PAGE_RECORDS }];
  }
}

function pageAt(from: Uint8Array): WantedPage {
  return { from, count: PAGE_RECORDS };
}

/** Numbered records come in pages that begin at round numbers. */
function roundStartsOf(key: Uint8Array): Uint8Array[] {
  const { volume, kind, ino, number } = parseKey(key);
  const firstIno = roundedDown(ino) as InodeNumber;
  if (kind === KIND.inode) return [inodeKey(volume, firstIno)];
  if (kind === KIND.xattrs) return [xattrsKey(volume, firstIno)];
  if (kind === KIND.blob) return [blobKey(volume, firstIno, 0, 0)];
  if (kind !== KIND.region) return [];
  // Most files have one region.
  return [
    number === 0 ? regionKey(volume, firstIno, 0) : regionKey(volume, ino, roundedDown(number)),
  ];
}

function roundedDown(number: number): number {
  return number - (number % PAGE_RECORDS);
}
