/*
 * The records of a segment. Each begins at a multiple of 512 bytes, and they are found by their mark and not by their order:
 * segments are reused without being cleared. Numbers are little-endian.
 *
 * | offset | bytes | what                                                                                  |
 * | 0      | 8     | the segment's mark, which is its name. No client knows it, so no payload can forge it |
 * | 8      | 4     | CRC-32 of [12, 40)                                                                    |
 * | 12     | 6     | number of the log on this peer                                                        |
 * | 18     | 2     | records of that log before this one in the same write; 0 also if that is unknown      |
 * | 20     |       | a frame: see frame.ts                                                                 |
 *
 * A frame at position 0 is the log's heading, with the JSON of `[shard, session, epoch, owner]`.
 */
import { crc32 } from 'node:zlib';
import { FRAME_HEAD_BYTES, frameBytesAt, isSound } from './frame.ts';

/** Bytes of a segment's mark. */
export const MARK_BYTES = 8;
/** Bytes in front of the frame. */
export const RECORD_HEAD_BYTES = 20;
const SECTOR_BYTES = 512;

/** Bytes that the record of a frame takes. */
export function recordBytes(frameBytes: number): number {
  return Math.ceil((RECORD_HEAD_BYTES + frameBytes) / SECTOR_BYTES) * SECTOR_BYTES;
}

/** Writes a record, except for its mark. Returns where it ends. */
export function putRecord(target: Buffer, { at, log, earlier, frame }: SoundRecord): number {
  const frameAt = at + RECORD_HEAD_BYTES;
  const end = at + recordBytes(frame.length);
  target.writeUIntLE(log, at + 12, 6);
  target.writeUInt16LE(earlier, at + 18);
  target.set(frame, frameAt);
  target.fill(0, frameAt + frame.length, end);
  target.writeUInt32LE(crc32(target.subarray(at + 12, frameAt + FRAME_HEAD_BYTES)), at + 8);
  return end;
}

/** A record whose head is sound. */
export interface SoundRecord {
  readonly at: number;
  readonly log: number;
  /** Records of its log that were before it in the same write. */
  readonly earlier: number;
  /** A view of the segment's bytes, when it was read. */
  readonly frame: Buffer;
}

/** The sound records among the bytes of a segment. */
export function* recordsIn(bytes: Buffer, mark: Buffer): Generator<SoundRecord> {
  const headBytes = RECORD_HEAD_BYTES + FRAME_HEAD_BYTES;
  for (let at = 0; at + headBytes <= bytes.length; at += SECTOR_BYTES) {
    if (mark.compare(bytes, at, at + MARK_BYTES) !== 0) continue;
    if (bytes.readUInt32LE(at + 8) !== crc32(bytes.subarray(at + 12, at + headBytes))) continue;
    const frameAt = at + RECORD_HEAD_BYTES;
    const frame = bytes.subarray(frameAt, frameAt + frameBytesAt(bytes, frameAt));
    if (!isSound(frame)) continue;
    yield { at, log: bytes.readUIntLE(at + 12, 6), earlier: bytes.readUInt16LE(at + 18), frame };
  }
}
