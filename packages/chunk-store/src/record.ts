/*
 * A record of a segment file; records begin at multiples of 512 bytes.
 *
 * | offset | bytes | what                                                        |
 * | 0      | 4     | magic "HFCK"                                                |
 * | 4      | 1     | version: 1, or 2 if the form is not 0                       |
 * | 5      | 1     | kind: 1 chunk, 2 tombstone, 3 migration, 4 gap              |
 * | 6      | 2     | number of 64 KiB blocks, 0 … 64 (little endian, as all)     |
 * | 8      | 16    | chunk id                                                    |
 * | 24     | 4     | length of the chunk in bytes                                |
 * | 28     | 1     | copies that the chunk is to have, 0: one on every replica   |
 * | 29     | 1     | 1: the first record of a flush, 0: another                  |
 * | 30     | 1     | form of the bytes: 0 plain, 1 compressed, 2 a stub, 3 a part |
 * | 31     | 1     | of a part: copies that the parts stand in for; else zero    |
 * | 32     | 4 n   | CRC-32 (IEEE) of each plain block                           |
 * | 288    | 2 n   | if compressed: bytes of each block's frame, 0: it is plain  |
 * | 416    | 4     | if compressed: CRC-32 of all stored bytes                   |
 * | 288    | 4 n   | of a part: CRC-32 of each of its own blocks, at most 32     |
 * | 420    | 3     | of a part: its index, the data parts, the parity parts      |
 * | 504    | 4     | of a tombstone: when it was written, seconds since 1970     |
 * | 508    | 4     | CRC-32 of bytes 0 … 507                                     |
 * | 512    |       | the bytes, then zeros up to the next multiple of 512        |
 *
 * Kind 4 has no id, checksums or bytes: it says that the bytes up to 512 + length hold nothing (any
 * more), not even where they look like records.
 *
 * A stub has the length and checksums of its chunk, and no bytes: these lie in the cluster's bucket.
 *
 * A part has them too, and the bytes of one part of an erasure code. Its number of copies is the number of parts.
 *
 * A tombstone says that the chunk was freed and must never come back; a migration marker, that other peers
 * keep it now. Both undo the records of the chunk that lie before them.
 */
import { crc32 } from 'node:zlib';
import {
  type ChunkId,
  type ChunkPart,
  LIMITS,
  newerFormat,
  partLength,
  widthOf,
} from '@holdfast/protocol';

/** Bytes of a record's head, and what records are aligned to. */
export const RECORD_ALIGNMENT = 512;
const MAGIC = 0x4b434648;
const VERSION = 1;
/** Of a record whose bytes are not plain. Since feature level 2. */
const FORM_VERSION = 2;
const FORM_OFFSET = 30;
const COMPRESSED = 1;
const STUB = 2;
/** Since feature level 4. */
const PART = 3;
const REPLICAS_OFFSET = 31;
const LABEL_OFFSET = 420;
const FRAMES_OFFSET = 288;
const STORED_CRC_OFFSET = 416;
const CRC_OFFSET = 508;
const TIME_OFFSET = 504;
const BLOCKS_OFFSET = 32;
const GAP = 4;
const KINDS = ['chunk', 'tombstone', 'migration'] as const;

export type RecordKind = (typeof KINDS)[number];

/** What is needed to read the bytes of a record. */
export interface RecordForm {
  /** Of the plain bytes. */
  readonly length: number;
  /** CRC-32 of each 64 KiB block of the plain bytes. */
  readonly blocks: readonly number[];
  /** Present if they are compressed: the bytes of each block's frame (0: that block is plain), and the CRC-32 of all that is stored. */
  readonly packed?: { readonly lengths: readonly number[]; readonly crc: number };
  /** The record has no bytes: the chunk is archived. */
  readonly isStub?: true;
  /** Present if the record has one part of the chunk. Its `blocks` are the checksums of the part. */
  readonly part?: Omit<ChunkPart, 'length'>;
}

/** What a record's head says. */
export interface RecordHead extends RecordForm {
  readonly kind: RecordKind;
  readonly chunk: ChunkId;
  /** Copies that the chunk is to have, 1 … 255; 0: one on every replica of its partition. */
  readonly copies: number;
  /** Of a tombstone: when it was written, in seconds since the epoch, below 2^32. */
  readonly freedAt?: number;
}

/** A head as it is found. */
export interface StoredHead extends RecordHead {
  /** Whether the record began a flush: all in front of it had been flushed. */
  readonly isFirst: boolean;
}

/** The head of a record. `isFirst`: it begins a flush. */
export function encodeHead(head: RecordHead, isFirst: boolean): Buffer {
  const bytes = Buffer.alloc(RECORD_ALIGNMENT);
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt8(VERSION, 4);
  bytes.writeUInt8(KINDS.indexOf(head.kind) + 1, 5);
  bytes.writeUInt16LE(head.blocks.length, 6);
  bytes.write(head.chunk, 8, 'hex');
  bytes.writeUInt32LE(head.length, 24);
  bytes.writeUInt8(head.copies, 28);
  bytes.writeUInt8(isFirst ? 1 : 0, 29);
  head.blocks.forEach((crc, index) => {
    bytes.writeUInt32LE(crc, BLOCKS_OFFSET + 4 * index);
  });
  if (head.packed !== undefined) {
    bytes.writeUInt8(FORM_VERSION, 4);
    bytes.writeUInt8(COMPRESSED, FORM_OFFSET);
    for (const [index, length] of head.packed.lengths.entries())
      bytes.writeUInt16LE(length, FRAMES_OFFSET + 2 * index);
    bytes.writeUInt32LE(head.packed.crc, STORED_CRC_OFFSET);
  }
  if (head.isStub) {
    bytes.writeUInt8(FORM_VERSION, 4);
    bytes.writeUInt8(STUB, FORM_OFFSET);
  }
  if (head.part !== undefined) {
    const { index, data, parity, replicas, blocks } = head.part;
    bytes.writeUInt8(FORM_VERSION, 4);
    bytes.set([PART, replicas], FORM_OFFSET);
    bytes.set([index, data, parity], LABEL_OFFSET);
    for (const [at, crc] of blocks.entries()) bytes.writeUInt32LE(crc, FRAMES_OFFSET + 4 * at);
  }
  bytes.writeUInt32LE(head.freedAt ?? 0, TIME_OFFSET);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, CRC_OFFSET)), CRC_OFFSET);
  return bytes;
}

/** The head in RECORD_ALIGNMENT bytes; undefined when it is not one (empty space, damage, another version). */
export function decodeHead(bytes: Buffer): StoredHead | undefined {
  if (bytes.length < RECORD_ALIGNMENT || bytes.readUInt32LE(0) !== MAGIC) return undefined;
  if (bytes.readUInt32LE(CRC_OFFSET) !== crc32(bytes.subarray(0, CRC_OFFSET))) return undefined;
  const kind = KINDS[bytes.readUInt8(5) - 1];
  const count = bytes.readUInt16LE(6);
  const length = bytes.readUInt32LE(24);
  const fits =
    count === Math.ceil(length / LIMITS.checksumBlockBytes) && length <= LIMITS.chunkBytesMax;
  const isPacked = kind === 'chunk' && bytes.readUInt8(FORM_OFFSET) === COMPRESSED;
  const isStub = kind === 'chunk' && bytes.readUInt8(FORM_OFFSET) === STUB;
  const isPart = kind === 'chunk' && bytes.readUInt8(FORM_OFFSET) === PART;
  if (
    bytes.readUInt8(4) !== (isPacked || isStub || isPart ? FORM_VERSION : VERSION) ||
    kind === undefined ||
    !fits
  )
    return undefined;
  const blocks = Array.from({ length: count }, (_, index) =>
    bytes.readUInt32LE(BLOCKS_OFFSET + 4 * index),
  );
  const chunk = bytes.toString('hex', 8, 24) as ChunkId;
  const isFirst = bytes.readUInt8(29) === 1;
  const freedAt = bytes.readUInt32LE(TIME_OFFSET);
  return {
    kind,
    chunk,
    length,
    copies: bytes.readUInt8(28),
    blocks,
    isFirst,
    ...(kind === 'tombstone' && { freedAt }),
    ...(isStub && { isStub }),
    ...(isPart && { part: decodePart(bytes, length) }),
    ...(isPacked && {
      packed: {
        lengths: blocks.map((_, index) => bytes.readUInt16LE(FRAMES_OFFSET + 2 * index)),
        crc: bytes.readUInt32LE(STORED_CRC_OFFSET),
      },
    }),
  };
}

function decodePart(bytes: Buffer, length: number): NonNullable<RecordForm['part']> {
  const [index = 0, data = 0, parity = 0] = bytes.subarray(LABEL_OFFSET);
  const count = Math.ceil(partLength({ data, length }, index) / LIMITS.checksumBlockBytes);
  const blocks = Array.from({ length: count }, (_, at) =>
    bytes.readUInt32LE(FRAMES_OFFSET + 4 * at),
  );
  return { index, data, parity, replicas: bytes.readUInt8(REPLICAS_OFFSET), blocks };
}

/** Throws NEWER_FORMAT for a sound head of a later version, kind or form. Taken for damage, its record would be dropped. */
export function refuseNewerHead(bytes: Buffer): void {
  if (bytes.readUInt32LE(0) !== MAGIC) return;
  if (bytes.readUInt32LE(CRC_OFFSET) !== crc32(bytes.subarray(0, CRC_OFFSET))) return;
  const isKnownForm =
    bytes.readUInt8(4) === FORM_VERSION &&
    [COMPRESSED, STUB, PART].includes(bytes.readUInt8(FORM_OFFSET));
  if ((bytes.readUInt8(4) > VERSION && !isKnownForm) || bytes.readUInt8(5) > GAP)
    throw newerFormat('a record of the chunk store');
}

/** What makes so many bytes (a multiple of 512) count as empty, written at their beginning. */
export function encodeGap(gapBytes: number): Buffer {
  const bytes = Buffer.alloc(RECORD_ALIGNMENT);
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt8(VERSION, 4);
  bytes.writeUInt8(GAP, 5);
  bytes.writeUInt32LE(gapBytes - RECORD_ALIGNMENT, 24);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, CRC_OFFSET)), CRC_OFFSET);
  return bytes;
}

/** Bytes that count as empty from here on; undefined when it is something else. */
export function decodeGap(bytes: Buffer): number | undefined {
  if (bytes.readUInt32LE(0) !== MAGIC || bytes.readUInt8(5) !== GAP) return undefined;
  if (bytes.readUInt32LE(CRC_OFFSET) !== crc32(bytes.subarray(0, CRC_OFFSET))) return undefined;
  return bytes.readUInt8(4) === VERSION ? RECORD_ALIGNMENT + bytes.readUInt32LE(24) : undefined;
}

/** A part as if its bytes were a plain chunk, which is how they are read and checked. Any other record stays as it is. */
export function ownBytesOf<Form extends RecordForm>(record: Form): Form {
  if (record.part === undefined) return record;
  const { part, ...rest } = record;
  const length = partLength({ data: part.data, length: record.length }, part.index);
  return { ...rest, length, blocks: part.blocks } as unknown as Form;
}

/** Bytes that follow a record's head, without padding; or those of its first `count` blocks. */
export function storedLength(record: RecordForm, count: number = record.blocks.length): number {
  const { length, packed, isStub } = ownBytesOf(record);
  const { checksumBlockBytes } = LIMITS;
  if (isStub) return 0;
  if (packed === undefined) return Math.min(length, count * checksumBlockBytes);
  const plainBytes = (index: number) =>
    Math.min(checksumBlockBytes, length - index * checksumBlockBytes);
  return packed.lengths
    .slice(0, count)
    .reduce((sum, frame, index) => sum + (frame || plainBytes(index)), 0);
}

/** Bytes that a record takes in its segment. */
export function recordSize(record: RecordForm): number {
  return recordBytes(
    record.packed === undefined && !record.isStub && !record.part
      ? record.length
      : storedLength(record),
  );
}

/** Bytes that a record would take more if it were not compressed. */
export function savedBytes(record: RecordForm): number {
  return record.packed === undefined ? 0 : recordBytes(record.length) - recordSize(record);
}

/** Bytes that a record would take more if it were not a stub. */
export function archivedBytes(record: RecordForm): number {
  return record.isStub ? recordBytes(record.length) - RECORD_ALIGNMENT : 0;
}

/** A part's share of what its chunk would take more as copies. It is negative for some parts of an uneven chunk. */
export function codedBytes(record: RecordForm): number {
  const { part, length } = record;
  if (part === undefined) return 0;
  return Math.round((part.replicas * recordBytes(length)) / widthOf(part)) - recordSize(record);
}

/** Only the fields of a head or a place that say how to read its bytes. */
export function formOf({ length, blocks, packed, isStub, part }: RecordForm): RecordForm {
  return {
    length,
    blocks,
    ...(packed && { packed }),
    ...(isStub && { isStub }),
    ...(part && { part }),
  };
}

/** Bytes that a record takes in its segment, if so many follow its head. */
export function recordBytes(length: number): number {
  return RECORD_ALIGNMENT + Math.ceil(length / RECORD_ALIGNMENT) * RECORD_ALIGNMENT;
}
