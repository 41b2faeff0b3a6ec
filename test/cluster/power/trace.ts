/*
 * The file in which a disk records its writes and flushes, each before it answers. Numbers are little-endian.
 *
 * | offset | bytes | what                          |
 * | 0      | 6     | offset on the disk            |
 * | 6      | 4     | bytes that follow; 0: a flush |
 */
import type { DiskWrite } from './write-cache.ts';

const HEAD_BYTES = 10;

/** The record of a write. */
export function writeRecord({ offset, bytes }: DiskWrite): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUIntLE(offset, 0, 6);
  head.writeUInt32LE(bytes.length, 6);
  return Buffer.concat([head, bytes]);
}

/** The record of a flush. */
export const FLUSH_RECORD = Buffer.alloc(HEAD_BYTES);

/** The moment just before a flush, when most writes are at risk. */
export interface CutPoint {
  /** Bytes that the trace had then. */
  readonly position: number;
  readonly flushed: readonly DiskWrite[];
  readonly unflushed: readonly DiskWrite[];
}

/** One for each flush of a trace, and one for its end. */
export function* cutPointsOf(trace: Buffer): Generator<CutPoint> {
  let flushed: DiskWrite[] = [];
  let unflushed: DiskWrite[] = [];
  for (let position = 0; position < trace.length;) {
    const start = position + HEAD_BYTES;
    const bytes = trace.subarray(start, start + trace.readUInt32LE(position + 6));
    if (bytes.length > 0) unflushed.push({ offset: trace.readUIntLE(position, 6), bytes });
    else {
      yield { position, flushed, unflushed };
      [flushed, unflushed] = [[...flushed, ...unflushed], []];
    }
    position = start + bytes.length;
  }
  yield { position: trace.length, flushed, unflushed };
}
