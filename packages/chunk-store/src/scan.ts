/** Reads a whole segment file from front to back, and finds the records behind damaged places. */
import type { FileHandle } from 'node:fs/promises';
import { readAroundBadSectors } from '@holdfast/durable';
import { writtenEnd } from '@holdfast/linux/file-space';
import {
  decodeGap,
  decodeHead,
  RECORD_ALIGNMENT,
  recordSize,
  refuseNewerHead,
  type StoredHead,
  storedLength,
} from './record.ts';
import { isWhole } from './stored-bytes.ts';

/** A record found in a segment. */
export interface FoundRecord {
  readonly head: StoredHead;
  readonly offset: number;
  /** Whether the bytes are what the head says. */
  readonly isWhole: boolean;
}

/** Bytes read at once while looking for the next record after a damaged one. */
const SEARCH_BYTES = 1 << 20;
/** Bytes that are read ahead. */
const AHEAD_BYTES = 32 * 1024;

/** Space that holds no whole record, in front of one that does. */
export interface Gap {
  readonly offset: number;
  readonly bytes: number;
  /** Index of the record behind it. */
  readonly next: number;
}

/** What {@link scanSegment} finds. */
export interface Scan {
  readonly records: FoundRecord[];
  /** Where writing may go on. */
  readonly end: number;
  /** What the last flush has not written any more, in front of what it has. */
  readonly torn: readonly Gap[];
}

/** What is known of a segment before it is read. */
export interface ScanOptions {
  /** Whether it was growing: then its last flush may be torn. */
  readonly isGrowing?: boolean;
  /** Up to where it had been flushed for certain: what is missing there has rotted. */
  readonly flushedUpTo?: number;
  /** See unlessBadSector. A bad sector is damage like any other, and must not keep the rest from being found. */
  readonly witness: string;
}

/**
 * Reads the records of a segment from an offset to its end. Damaged space in front of a whole record
 * is passed over and told; behind the last record it is the torn tail of a crash, unless it had been
 * flushed. In a segment that was growing, the last flush may be torn in the middle too: nobody was
 * told that it was durable, so that is no damage. Throws NEWER_FORMAT.
 */
export async function scanSegment(
  file: FileHandle,
  from: number,
  onDamage: (offset: number, bytes: number) => void,
  { isGrowing = false, flushedUpTo = 0, witness }: ScanOptions,
): Promise<Scan> {
  const { size } = await file.stat();
  const window = new ReadWindow(file, witness);
  const records: FoundRecord[] = [];
  const gaps: Gap[] = [];
  let offset = from;
  while (offset < size) {
    const found = await recordAt(window, offset, size);
    if (typeof found === 'number') {
      offset += found;
      continue;
    }
    if (found?.isWhole === true) {
      records.push(found);
      offset += recordSize(found.head);
      continue;
    }
    // Behind a head that is sound its bytes are passed over: they may look like records themselves.
    const skipped = found === undefined ? RECORD_ALIGNMENT : recordSize(found.head);
    const next = await nextRecord(file, offset + skipped, witness);
    if (next === undefined) break;
    if (found !== undefined) records.push(found); // its chunk is known to be bad here
    gaps.push({ offset, bytes: next - offset, next: records.length });
    offset = next;
  }
  const torn = isGrowing ? tornGaps(records, gaps).filter((gap) => gap.offset >= flushedUpTo) : [];
  for (const gap of gaps) if (!torn.includes(gap)) onDamage(gap.offset, gap.bytes);
  const end = Math.min(offset, Math.max(size, from));
  if (end < flushedUpTo) onDamage(end, flushedUpTo - end);
  const tornOffsets = new Set(torn.map((gap) => gap.offset));
  return {
    records: records.filter((found) => found.isWhole || !tornOffsets.has(found.offset)),
    end: Math.max(end, flushedUpTo),
    torn,
  };
}

/** Gaps in the last flush: none of the records behind them begins another. */
function tornGaps(records: readonly FoundRecord[], gaps: readonly Gap[]): Gap[] {
  const lastFirst = records.findLastIndex(({ head }) => head.isFirst);
  return gaps.filter(({ next }) => next > lastFirst);
}

/** Reads ahead, or each small record would take two system calls on another thread. */
class ReadWindow {
  readonly #file: FileHandle;
  readonly #witness: string;
  #start = 0;
  #bytes = Buffer.alloc(0);

  constructor(file: FileHandle, witness: string) {
    this.#file = file;
    this.#witness = witness;
  }

  /** Fewer bytes if the file ends earlier. Bad sectors read as zeros. */
  async read(offset: number, length: number): Promise<Buffer> {
    if (!this.#has(offset, length) && length < AHEAD_BYTES) await this.#readAhead(offset);
    if (this.#has(offset, length))
      return this.#bytes.subarray(offset - this.#start, offset - this.#start + length);
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, await readAroundBadSectors(this.#file, bytes, offset, this.#witness));
  }

  #has(offset: number, length: number): boolean {
    return offset >= this.#start && offset + length <= this.#start + this.#bytes.length;
  }

  /** A failure may be of bytes that are not wanted yet. Their own read tells what it means. */
  async #readAhead(offset: number): Promise<void> {
    const bytes = Buffer.alloc(AHEAD_BYTES);
    const read = await this.#file.read(bytes, 0, bytes.length, offset).catch(() => undefined);
    [this.#start, this.#bytes] = [offset, bytes.subarray(0, read?.bytesRead ?? 0)];
  }
}

/** The record at an offset; a number: of bytes that hold none. */
async function recordAt(
  window: ReadWindow,
  offset: number,
  size: number,
): Promise<FoundRecord | number | undefined> {
  const bytes = Buffer.concat([await window.read(offset, RECORD_ALIGNMENT)], RECORD_ALIGNMENT);
  const head = decodeHead(bytes);
  if (head === undefined) {
    refuseNewerHead(bytes);
    return decodeGap(bytes);
  }
  if (head.kind === 'tombstone') return { head, offset, isWhole: true };
  const length = storedLength(head);
  if (offset + RECORD_ALIGNMENT + length > size) return { head, offset, isWhole: false };
  const payload = await window.read(offset + RECORD_ALIGNMENT, length);
  return { head, offset, isWhole: payload.length === length && isWhole(payload, head) };
}

/** Offset of the next head that is sound, if any. */
export async function nextRecord(
  file: FileHandle,
  from: number,
  witness: string,
): Promise<number | undefined> {
  const end = await writtenEnd(file, from);
  const buffer = Buffer.alloc(SEARCH_BYTES);
  for (let base = from; base < end; base += SEARCH_BYTES) {
    const bytesRead = await readAroundBadSectors(file, buffer, base, witness);
    for (let at = 0; at + RECORD_ALIGNMENT <= bytesRead; at += RECORD_ALIGNMENT) {
      if (decodeHead(buffer.subarray(at, at + RECORD_ALIGNMENT)) !== undefined) return base + at;
    }
    if (bytesRead < SEARCH_BYTES) return undefined;
  }
  return undefined;
}

/** Whether anything but zeros lies behind an offset. */
export async function hasRemains(
  file: FileHandle,
  from: number,
  witness: string,
): Promise<boolean> {
  const end = await writtenEnd(file, from);
  const buffer = Buffer.alloc(SEARCH_BYTES);
  const zeros = Buffer.alloc(SEARCH_BYTES);
  for (let at = from; at < end; at += SEARCH_BYTES) {
    const bytesRead = await readAroundBadSectors(file, buffer, at, witness);
    if (!buffer.subarray(0, bytesRead).equals(zeros.subarray(0, bytesRead))) return true;
  }
  return false;
}
