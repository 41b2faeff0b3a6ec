/** Unpacks the content of zip entries, by the number of their method (APPNOTE 6.3.10, 4.4.5). */
import type { Entry } from 'yauzl';
import { decompressed, type Packing } from '../compression.ts';
import type { ZipBytes } from './zip-bytes.ts';

const STREAMED: Readonly<Partial<Record<number, Packing>>> = {
  0: 'none',
  8: 'deflate',
  12: 'bzip2',
  93: 'zstd',
  95: 'xz',
};
const DEFLATE64 = 9;
const LZMA = 14;
/** The flag by which LZMA data says that it has an end mark. */
const HAS_END_MARK = 2;

/** The methods that are read, for people. */
export const KNOWN_METHODS = 'deflate, Deflate64, bzip2, LZMA, xz and zstd';

/** Whether {@link contentOf} reads this method. */
export function isKnownMethod(method: number): boolean {
  return method in STREAMED || method === DEFLATE64 || method === LZMA;
}

/** The content of an entry whose packed bytes begin at `start`. Its length and checksum are not checked. */
export async function* contentOf(
  entry: Entry,
  bytes: ZipBytes,
  start: number,
): AsyncGenerator<Uint8Array> {
  const { compressionMethod: method, compressedSize: packed, uncompressedSize: plain } = entry;
  if (packed === 0) return;
  const packing = STREAMED[method];
  if (packing !== undefined) yield* decompressed(bytes.range(start, start + packed), packing);
  else if (method === LZMA) yield* decompressed(asLzmaFile(entry, bytes, start), 'lzma');
  else {
    const { unpackDeflate64 } = await import('./deflate64.ts');
    const sizes = { crc: entry.crc32, packed, plain };
    yield* unpackDeflate64(sizes, (offset, length) => bytes.at(start + offset, length));
  }
}

/** Zip has four bytes before the five of the properties. An lzma file has the length behind them, or all ones. */
async function* asLzmaFile(entry: Entry, bytes: ZipBytes, start: number): AsyncGenerator<Buffer> {
  const length = Buffer.alloc(8, 0xff);
  if ((entry.generalPurposeBitFlag & HAS_END_MARK) === 0)
    length.writeBigUInt64LE(BigInt(entry.uncompressedSize));
  yield Buffer.concat([bytes.at(start + 4, 5), length]);
  yield* bytes.range(start + 9, start + entry.compressedSize);
}
