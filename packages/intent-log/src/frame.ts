/*
 * What a mount sends on the socket of a log. A peer stores it as it is. Numbers are little-endian.
 *
 * | offset | bytes | what                                                   |
 * | 0      | 4     | CRC-32 of all that follows                             |
 * | 4      | 4     | bytes of the payload                                   |
 * | 8      | 6     | position of the entry, from 1; 0: this is no entry     |
 * | 14     | 6     | the shard has all entries below this position          |
 * | 20     |       | the payload                                            |
 *
 * The peer answers each entry with one byte when it is durable, and refuses by closing the socket.
 */
import { crc32 } from 'node:zlib';

/** Bytes in front of the payload. */
export const FRAME_HEAD_BYTES = 20;
/** Bytes of a frame. More than this is synced by a commit. */
export const FRAME_BYTES_MAX = 2 ** 20;

/** Where a frame stands in its log. */
export interface FramePosition {
  readonly index: number;
  readonly settled: number;
}

/** Fills the first {@link FRAME_HEAD_BYTES} of a buffer whose rest is the payload, and returns it. */
export function sealFrame(frame: Buffer, { index, settled }: FramePosition): Buffer {
  frame.writeUInt32LE(frame.length - FRAME_HEAD_BYTES, 4);
  frame.writeUIntLE(index, 8, 6);
  frame.writeUIntLE(settled, 14, 6);
  frame.writeUInt32LE(crc32(frame.subarray(4)), 0);
  return frame;
}

/** A frame with a copy of a payload. */
export function frameOf(position: FramePosition, payload: Uint8Array = new Uint8Array()): Buffer {
  return sealFrame(Buffer.concat([Buffer.alloc(FRAME_HEAD_BYTES), payload]), position);
}

/** Bytes of the frame that begins at an offset, by its unchecked head. */
export function frameBytesAt(bytes: Buffer, at: number): number {
  return FRAME_HEAD_BYTES + bytes.readUInt32LE(at + 4);
}

export function positionOf(frame: Buffer): FramePosition {
  return { index: frame.readUIntLE(8, 6), settled: frame.readUIntLE(14, 6) };
}

/** Whether a whole frame matches its checksum. */
export function isSound(frame: Buffer): boolean {
  return frame.readUInt32LE(0) === crc32(frame.subarray(4));
}
