/**
 * The bytes of a chunk as its record stores them: plain, or compressed with zstd (RFC 8878). Each 64 KiB block is a frame
 * of its own, so that a small read stays small. The checksums are always those of the plain bytes.
 */
import type { FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';
import { crc32, zstdCompress, zstdDecompressSync } from 'node:zlib';
import { readFully } from '@holdfast/durable';
import { matches, readChecked } from '@holdfast/durable/checksummed-blocks';
import { LIMITS } from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import { partOf, rangeInPart } from './parts/part-records.ts';
import {
  ownBytesOf,
  RECORD_ALIGNMENT,
  type RecordForm,
  recordBytes,
  storedLength,
} from './record.ts';

const BLOCK_BYTES = LIMITS.checksumBlockBytes;
/** A chunk is compressed if it then takes at most this part of its space. */
const SHARE_MAX = 7 / 8;
/** Blocks that are tried first, to spare the work for data that is compressed or encrypted already. */
const SAMPLE_BLOCKS = 4;

const compress = promisify(zstdCompress);
/** Compression takes one thread of libuv's pool, and so one processor, however many chunks are moving. */
const compressing = new Semaphore(1);

/** A record in a file. `offset` is that of its head. */
interface PlacedRecord extends RecordForm {
  readonly offset: number;
}

interface Range {
  readonly offset: number;
  readonly length: number;
}

/**
 * Plain bytes of a chunk; undefined for a stub, outside a part, when the file ends too early, or a block that they touch does not match its checksum.
 * Throws what the file system does.
 */
export async function readPlain(
  file: FileHandle,
  record: PlacedRecord,
  { offset, length }: Range,
): Promise<Uint8Array | undefined> {
  if (record.isStub) return undefined;
  const part = partOf(record);
  if (part !== undefined) {
    const within = rangeInPart(part, { offset, length });
    return within && readPlain(file, ownBytesOf(record), within);
  }
  const start = record.offset + RECORD_ALIGNMENT;
  if (record.packed === undefined)
    return readChecked(file, { ...record, offset: start }, { offset, length });
  const first = Math.floor(offset / BLOCK_BYTES);
  const end = Math.ceil((offset + length) / BLOCK_BYTES);
  const from = storedLength(record, first);
  const stored = Buffer.allocUnsafe(Math.max(0, storedLength(record, end) - from));
  if ((await readFully(file, stored, start + from)) < stored.length) return undefined;
  const skipped = offset - first * BLOCK_BYTES;
  return unpack(stored, record, first, end)?.subarray(skipped, skipped + length);
}

/** All bytes of a record as they are stored; undefined unless they are whole. Throws what the file system does. */
export async function readStored(
  file: FileHandle,
  record: PlacedRecord,
): Promise<Uint8Array | undefined> {
  const stored = Buffer.allocUnsafe(storedLength(record));
  const bytesRead = await readFully(file, stored, record.offset + RECORD_ALIGNMENT);
  return bytesRead === stored.length && isWhole(stored, record) ? stored : undefined;
}

/** Whether these are the bytes that were stored. */
export function isWhole(stored: Uint8Array, record: RecordForm): boolean {
  const { blocks, packed, isStub } = ownBytesOf(record);
  if (isStub) return stored.length === 0;
  return packed === undefined ? matches(stored, blocks) : crc32(stored) === packed.crc;
}

/** The plain bytes of the blocks [first, end), from their stored bytes; undefined unless they match their checksums. */
export function unpack(
  stored: Uint8Array,
  { length, blocks, packed }: RecordForm,
  first = 0,
  end = blocks.length,
): Uint8Array | undefined {
  if (packed === undefined) return stored;
  const parts: Uint8Array[] = [];
  let at = 0;
  for (const [index, frameBytes] of packed.lengths.slice(first, end).entries()) {
    const plainBytes = Math.min(BLOCK_BYTES, length - (first + index) * BLOCK_BYTES);
    const part = stored.subarray(at, at + (frameBytes || plainBytes));
    const plain = frameBytes === 0 ? part : decompressed(part);
    if (plain?.length !== plainBytes) return undefined;
    parts.push(plain);
    at += part.length;
  }
  const bytes = Buffer.concat(parts);
  return matches(bytes, blocks, first) ? bytes : undefined;
}

/** On this thread: it takes about as long as the block's way through another thread would. */
function decompressed(frame: Uint8Array): Uint8Array | undefined {
  try {
    return zstdDecompressSync(frame, { chunkSize: BLOCK_BYTES, maxOutputLength: BLOCK_BYTES });
  } catch {
    return undefined; // the frame is damaged
  }
}

/** A chunk's plain bytes compressed, and checked by unpacking them again; undefined if that saves too little. */
export function pack(
  plain: Uint8Array,
  { length, blocks }: RecordForm,
): Promise<(Required<Pick<RecordForm, 'packed'>> & { readonly bytes: Uint8Array }) | undefined> {
  const parts = blocks.map((_, at) => plain.subarray(at * BLOCK_BYTES, (at + 1) * BLOCK_BYTES));
  const frames = new Map<Uint8Array, Uint8Array>();
  /** The shorter of each block and its frame. */
  const shortest = async (some: readonly Uint8Array[]): Promise<Uint8Array[]> => {
    for (const part of some) if (!frames.has(part)) frames.set(part, await compress(part));
    return some.map((part) => {
      const frame = frames.get(part) ?? part;
      return frame.length < part.length ? frame : part;
    });
  };
  return compressing.run(async () => {
    const sample = parts.filter((_, at) => at % Math.ceil(parts.length / SAMPLE_BLOCKS) === 0);
    if (bytesOf(await shortest(sample)) > bytesOf(sample) * SHARE_MAX) return undefined;
    const stored = await shortest(parts);
    if (recordBytes(bytesOf(stored)) > recordBytes(length) * SHARE_MAX) return undefined;
    const bytes = Buffer.concat(stored);
    const lengths = stored.map((part, at) => (part === parts[at] ? 0 : part.length));
    const packed = { lengths, crc: crc32(bytes) };
    const again = unpack(bytes, { length, blocks, packed });
    return again !== undefined && Buffer.compare(again, plain) === 0
      ? { packed, bytes }
      : undefined;
  });
}

function bytesOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}
