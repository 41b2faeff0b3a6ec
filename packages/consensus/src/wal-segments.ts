/** The files of the write-ahead log. The next one is always made ahead. */
import { randomInt } from 'node:crypto';
import type { LogDisk, LogFile } from './log-disk.ts';
import { encodeSegmentHeader, SEGMENT_HEADER_BYTES } from './wal-format.ts';
import { type Segment, segmentName } from './wal-recovery.ts';

/** True for errors that say: no space on this disk now. */
export function isNoSpace(error: unknown): boolean {
  const code = (error as { code?: unknown } | null)?.code;
  return code === 'ENOSPC' || code === 'EDQUOT';
}

/** Little, so that a new peer starts at once. */
const FIRST_SEGMENT_BYTES = 4 * 1024 * 1024;
/**
 * As large as the largest entries need. Segments get their full size only when so much was written without a rest, so that
 * short bursts do not write many times their bytes in zeros; and only on a disk with space for SEGMENTS_MIN of them.
 */
const SMALL_SEGMENT_BYTES = 16 * 1024 * 1024;
const SEGMENTS_MIN = 16;

/** Segments up to which the log may grow for followers that are behind. */
const KEPT_SEGMENTS_MAX = 16;
/** It grows for them only while so many bytes are free beyond the disk's reserve. */
const KEPT_FREE_BYTES_MIN = 2 ** 30;

/** Options of {@link SegmentSet}. */
export interface SegmentSetOptions {
  readonly disk: LogDisk;
  /** Bytes of a segment's file. */
  readonly segmentBytes: number;
  /** Bytes of the disk that stay free: the state on the same disk must be written to shrink, too. */
  readonly reserveBytes: number;
  /** See WalOptions.scarceBytes. */
  readonly scarceBytes: number;
  /** Milliseconds between attempts while the disk is full. */
  readonly retryMs: number;
  /** An error that is not lack of space, from work in the background. */
  readonly onError: (error: unknown) => void;
}

/**
 * The files of the log: one is written, one is made ahead so that a full one is followed without a
 * wait. While that spare cannot be made for lack of space, the rest of the present one is a reserve.
 */
export class SegmentSet {
  readonly #options: SegmentSetOptions;
  #segments: Segment[];
  /** Where the next batch goes in the last segment. */
  end: number;
  #spare: { readonly file: LogFile; readonly length: number } | undefined;
  #making: Promise<void> | undefined;
  #removing: Promise<void> | undefined;
  /** Bytes of the segments that were begun since the last rest. */
  #begunBytes = 0;
  /** A spare could not be made. */
  #hasNoSpare = false;
  /** Others have nearly filled the disk. */
  #isLow = false;
  #isScarce = false;
  #freeBytes = 0;
  #lookedAt = 0;
  #isClosed = false;
  #stopWaiting: () => void = () => {};

  constructor(options: SegmentSetOptions, segments: Segment[], end: number) {
    this.#options = options;
    this.#segments = segments;
    this.end = end;
  }

  /** No space for a further segment, or hardly any for the state beside the log. */
  get isFull(): boolean {
    return this.#hasNoSpare || this.#isLow;
  }

  /** Little space is left, which is for changes that make some. */
  get isScarce(): boolean {
    return this.isFull || this.#isScarce;
  }

  /** Whether there is space to keep entries that only other peers need. */
  get mayGrow(): boolean {
    const hasSpace = this.#freeBytes >= this.#options.scarceBytes + KEPT_FREE_BYTES_MIN;
    return hasSpace && this.count <= KEPT_SEGMENTS_MAX;
  }

  /** Looks at the free space when the last look is not fresh any more. */
  lookAtSpace(): void {
    if (performance.now() - this.#lookedAt >= this.#options.retryMs) this.#look();
  }

  #look(): void {
    if (this.#isClosed) return;
    const { retryMs, onError } = this.#options;
    this.#lookedAt = performance.now();
    this.freeBytes().then(() => {
      // Nothing may be written meanwhile, so no batch will bring the next look on.
      if (this.#isScarce) setTimeout(() => this.#look(), retryMs).unref();
    }, onError);
  }

  /** Bytes free on the disk now; `isFull` knows of them, too. */
  async freeBytes(): Promise<number> {
    const free = await this.#options.disk.freeBytes();
    this.#freeBytes = free;
    this.#isLow = free < this.#options.reserveBytes;
    this.#isScarce = free < this.#options.scarceBytes;
    return free;
  }

  get count(): number {
    return this.#segments.length;
  }

  get current(): Segment | undefined {
    return this.#segments.at(-1);
  }

  get oldest(): Segment | undefined {
    return this.#segments[0];
  }

  find(number: number): Segment | undefined {
    const first = this.#segments[0]?.header.number ?? 0;
    return this.#segments[number - first];
  }

  /** True when a batch of so many bytes fits into the present segment. */
  hasSpace(bytes: number): boolean {
    const { current } = this;
    return current !== undefined && this.end + bytes <= current.header.length;
  }

  /** Goes on in a new segment; waits while the disk is full. False when closed meanwhile. */
  async roll(firstBatch: number): Promise<boolean> {
    await this.prepare();
    while (this.#spare === undefined) {
      if (!(await this.#pause())) return false;
      await this.prepare();
    }
    const { file, length } = this.#spare;
    const header = {
      number: (this.current?.header.number ?? 0) + 1,
      firstBatch,
      length,
      salt: randomInt(2 ** 32),
    };
    while (!(await isWritten(file, encodeSegmentHeader(header)))) {
      if (!(await this.#pause())) return false;
    }
    await file.sync();
    // Not earlier: until it is the present segment, the next spare would get its name.
    this.#spare = undefined;
    this.#segments.push({ header, file });
    this.#begunBytes += length;
    this.end = SEGMENT_HEADER_BYTES;
    return true;
  }

  /** Makes the spare if there is none; resolves without one when there is no space. */
  async prepare(): Promise<void> {
    if (this.#spare !== undefined || this.#isClosed) return;
    this.#making ??= this.#make();
    await this.#making;
  }

  /** As `prepare`, but nobody waits: errors go to `onError`. */
  prepareAhead(): void {
    this.prepare().catch(this.#options.onError);
  }

  /** Whether there is one segment and its spare, both small. */
  get isSmall(): boolean {
    const isSpareSmall = this.#making === undefined && !isLarge(this.#spare);
    return this.count <= 1 && isSpareSmall && !isLarge(this.current?.header);
  }

  /** Whether the present segment is large, and a small one is ready to follow. */
  get mayRollToShrink(): boolean {
    const hasSmallSpare = this.#spare !== undefined && !isLarge(this.#spare);
    // The next spare needs its space before the large segment is given back.
    return isLarge(this.current?.header) && hasSmallSpare && !this.isScarce;
  }

  /** The work has ended: the next segments are small, and so is the spare. Do not call it during {@link roll}. */
  async rested(): Promise<void> {
    this.#begunBytes = 0;
    const spare = this.#spare;
    if (spare === undefined || !isLarge(spare) || this.#isClosed) return;
    this.#spare = undefined;
    this.#making = this.#make(spare.file);
    await this.#making;
  }

  async #make(replaced?: LogFile): Promise<void> {
    const { disk, segmentBytes, reserveBytes } = this.#options;
    const name = segmentName((this.current?.header.number ?? 0) + 1);
    try {
      if (replaced !== undefined) await this.#remove(replaced, name);
      const freeBytes = await disk.freeBytes();
      const isBusy = this.#begunBytes >= segmentBytes && freeBytes >= SEGMENTS_MIN * segmentBytes;
      const small = this.current ? SMALL_SEGMENT_BYTES : FIRST_SEGMENT_BYTES;
      const length = isBusy ? segmentBytes : Math.min(segmentBytes, small);
      if (freeBytes < length + reserveBytes) throw noSpace();
      this.#spare = { file: await disk.create(name, length), length };
      this.#hasNoSpare = false;
      // The reserve was just seen to be free, and the next look may be some time away.
      this.#isLow = false;
    } catch (error) {
      if (!isNoSpace(error)) throw error;
      this.#hasNoSpare = true;
      this.#retryLater();
    } finally {
      this.#making = undefined;
    }
  }

  #retryLater(): void {
    const timer = setTimeout(() => this.prepareAhead(), this.#options.retryMs);
    timer.unref();
  }

  /** Waits out one retry interval; false when closed. */
  #pause(): Promise<boolean> {
    if (this.#isClosed) return Promise.resolve(false);
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(true), this.#options.retryMs);
      this.#stopWaiting = () => {
        clearTimeout(timer);
        resolve(false);
      };
    });
  }

  /**
   * Begins to remove the oldest segment; errors go to `onError`. A removal is slow, so the log does not wait for it.
   * It does wait for the previous one, because a crash must leave no gap between the files.
   */
  async removeOldest(): Promise<void> {
    await this.#removing;
    const segment = this.#segments.shift();
    if (segment === undefined) return;
    this.#removing = this.#remove(segment.file, segmentName(segment.header.number));
    this.#removing.catch(this.#options.onError);
  }

  async #remove(file: LogFile, name: string): Promise<void> {
    await file.close();
    await this.#options.disk.remove(name);
  }

  /** Nothing waits any longer for space. */
  stop(): void {
    this.#isClosed = true;
    this.#stopWaiting();
  }

  async close(): Promise<void> {
    this.stop();
    await this.#making?.catch(() => {});
    await this.#removing?.catch(() => {});
    await this.#spare?.file.close();
    for (const { file } of this.#segments) await file.close();
    this.#segments = [];
  }
}

function isLarge(segment: { readonly length: number } | undefined): boolean {
  return segment !== undefined && segment.length > SMALL_SEGMENT_BYTES;
}

/** Writes the beginning of a file. False: no space, as on a disk that copies on write. */
async function isWritten(file: LogFile, bytes: Uint8Array): Promise<boolean> {
  try {
    await file.write([bytes], 0);
    return true;
  } catch (error) {
    if (!isNoSpace(error)) throw error;
    return false;
  }
}

function noSpace(): Error {
  return Object.assign(new RangeError('the disk is nearly full'), { code: 'ENOSPC' });
}
