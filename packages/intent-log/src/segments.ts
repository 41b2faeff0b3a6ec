/** The segments of a peer's intent logs: which one is written, and which are free to be written next. */
import { randomBytes } from 'node:crypto';
import { HoldfastError } from '@holdfast/protocol/errors';
import { BLOCK_BYTES, type IntentDisk } from './disk.ts';
import { MARK_BYTES } from './record.ts';

/** With more, all new entries are refused, and mounts commit what they sync. */
const SEGMENTS_MAX = 64;
/** Free segments that are kept, since making one holds up all logs. */
const SPARE_SEGMENTS_MAX = 2;

/** What {@link Segments} works with. */
export interface SegmentsOptions {
  readonly disk: IntentDisk;
  readonly segmentBytes: number;
  /** Bytes of the disk that a new segment must leave free. */
  readonly reserveBytes: number;
  /** Segments that have lost their end. They are never written again. */
  readonly cut: ReadonlySet<string>;
}

/** What the logs still need. */
export interface SegmentNeeds {
  readonly names: ReadonlySet<string>;
  /** The next start must still see that a segment has lost its end. */
  readonly keepsCut: boolean;
}

/** Appends blocks to one segment at a time. */
export class Segments {
  readonly #options: SegmentsOptions;
  readonly #names: Set<string>;
  /** After a restart or a failed write there is none, since nobody knows where it ends. */
  #current: { readonly name: string; readonly mark: Buffer; end: number } | undefined;

  constructor(options: SegmentsOptions) {
    this.#options = options;
    this.#names = new Set(options.disk.list());
  }

  get names(): ReadonlySet<string> {
    return this.#names;
  }

  /** Whether {@link append} may be called with so many bytes. */
  hasSpace(bytes: number): boolean {
    const end = this.#current?.end ?? Number.POSITIVE_INFINITY;
    return end + bytes <= this.#options.segmentBytes;
  }

  /** Goes on in a segment that is not needed. Throws OVERLOADED if none is left and none can be made, and the disk's errors. */
  roll(needs: SegmentNeeds): void {
    this.#current = undefined;
    const [name = this.#create()] = this.#names.difference(needs.names.union(this.#options.cut));
    this.#removeFree(needs, name, SPARE_SEGMENTS_MAX);
    this.#current = { name, mark: Buffer.from(name, 'hex'), end: 0 };
  }

  /** Removes all segments that are not needed, but the one that is written next. Throws the disk's errors. */
  shrink(needs: SegmentNeeds): void {
    const name = this.#current?.name;
    this.#removeFree(needs, name, name === undefined ? 1 : 0);
  }

  #removeFree(needs: SegmentNeeds, written: string | undefined, spares: number): void {
    const free = this.#names.difference(needs.names);
    const whole = [...free.difference(this.#options.cut)].filter((name) => name !== written);
    const cut = needs.keepsCut ? [] : free.intersection(this.#options.cut);
    for (const name of [...whole.slice(spares), ...cut]) {
      this.#options.disk.remove(name);
      this.#names.delete(name);
    }
  }

  #create(): string {
    const { disk, segmentBytes, reserveBytes } = this.#options;
    if (this.#names.size >= SEGMENTS_MAX || disk.freeBytes() < reserveBytes + segmentBytes)
      throw new HoldfastError('OVERLOADED', 'there is no space for more intent logs');
    const name = randomBytes(MARK_BYTES).toString('hex');
    disk.create(name, segmentBytes);
    this.#names.add(name);
    return name;
  }

  /**
   * Marks the records that begin at `starts`, and writes the first `bytes` of a buffer durably, with zeros up to the end of a
   * block. Returns where they lie. Throws the disk's errors.
   */
  append(buffer: Buffer, bytes: number, starts: Iterable<number>): { segment: string; at: number } {
    const current = this.#current;
    if (current === undefined) throw new HoldfastError('INTERNAL', 'no segment is being written');
    const { name, mark, end: at } = current;
    for (const start of starts) buffer.set(mark, start);
    const blocks = buffer.fill(0, bytes, inBlocks(bytes)).subarray(0, inBlocks(bytes));
    this.#current = undefined;
    this.#options.disk.write(name, at, blocks);
    current.end += blocks.length;
    this.#current = current;
    return { segment: name, at };
  }
}

/** Rounds bytes up to whole blocks. */
export function inBlocks(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}
