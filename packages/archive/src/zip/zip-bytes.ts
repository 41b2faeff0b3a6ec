/** Finds a zip archive in a file, which may have a program before it and padding behind it. */
import { fstatSync, read, readSync } from 'node:fs';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { HoldfastError } from '@holdfast/protocol';
import { RandomAccessReader } from 'yauzl';

const LOCAL_HEADER = Buffer.from('PK\x03\x04', 'latin1');
const END_RECORD = Buffer.from('PK\x05\x06', 'latin1');
const END_BYTES = 22;
/** The end record of zip64 and its locator, which stand before the usual one. */
const END64_BYTES = 56;
const LOCATOR_BYTES = 20;
const LOCATOR_SIGNATURE = 0x07064b50;
/** Bytes at the end of a file in which the end record is looked for: the longest comment, and as much padding. */
const TAIL_BYTES = 2 * 65_536;
const READ_BYTES = 65_536;

const readFrom = promisify(read);

function bytesAt(descriptor: number, offset: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  return bytes.subarray(0, readSync(descriptor, bytes, 0, length, offset));
}

/** The bytes of an archive. Offsets count as its own records do. */
export class ZipBytes extends RandomAccessReader {
  readonly size: number;
  readonly #descriptor: number;
  readonly #start: number;

  private constructor(descriptor: number, start: number, end: number) {
    super();
    this.#descriptor = descriptor;
    this.#start = start;
    this.size = end - start;
  }

  /** Undefined when the file does not end with a zip archive. CORRUPT when a part of it would be left out. */
  static find(descriptor: number): ZipBytes | undefined {
    const { size } = fstatSync(descriptor);
    const tailAt = Math.max(0, size - TAIL_BYTES);
    const tail = bytesAt(descriptor, tailAt, size - tailAt);
    const at = tail.length < END_BYTES ? -1 : tail.lastIndexOf(END_RECORD, tail.length - END_BYTES);
    if (at < 0) return undefined;
    const end = at + END_BYTES + tail.readUInt16LE(at + 20);
    if (end > tail.length) return undefined;
    const start = tailAt + startOf(tail, at);
    const rest = tail.subarray(end);
    // An archive that was cut off can end with the end record of another one that is stored in it.
    const isWhole =
      start === 0
        ? !rest.includes(LOCAL_HEADER)
        : rest.every((byte) => byte === 0) && !bytesAt(descriptor, 0, 4).equals(LOCAL_HEADER);
    if (start >= 0 && isWhole) return new ZipBytes(descriptor, start, tailAt + end);
    throw new HoldfastError(
      'CORRUPT',
      "the archive is damaged: its index does not fit it. It was cut off, split or joined, or is larger than 4 GiB without zip64; 'zip -FF' may repair it",
    );
  }

  /** Fewer bytes only at the end of the file. */
  at(offset: number, length: number): Buffer {
    return bytesAt(this.#descriptor, this.#start + offset, length);
  }

  /** The bytes of [start, end); fewer only at the end of the file. */
  async *range(start: number, end: number): AsyncGenerator<Buffer> {
    for (let at = start; at < end;) {
      const bytes = Buffer.allocUnsafe(Math.min(READ_BYTES, end - at));
      const position = this.#start + at;
      const { bytesRead } = await readFrom(this.#descriptor, bytes, 0, bytes.length, position);
      if (bytesRead === 0) return;
      yield bytes.subarray(0, bytesRead);
      at += bytesRead;
    }
  }

  override _readStreamForRange(start: number, end: number): Readable {
    return Readable.from(this.range(start, end), { objectMode: false });
  }

  override read(
    into: Buffer,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null, bytesRead?: number) => void,
  ): void {
    if (position > this.size) process.nextTick(done, null, 0);
    else read(this.#descriptor, into, offset, length, this.#start + position, done);
  }
}

/** Where the archive begins, by where its end record at `at` says that it stands itself. Negative before `tail`. */
function startOf(tail: Buffer, at: number): number {
  const locator = at - LOCATOR_BYTES;
  if (locator >= 0 && tail.readUInt32LE(locator) === LOCATOR_SIGNATURE)
    return locator - END64_BYTES - Number(tail.readBigUInt64LE(locator + 8));
  return at - tail.readUInt32LE(at + 12) - tail.readUInt32LE(at + 16);
}
