/** Unpacks xz, and the lzma format before it. Only the streams of the library wait for their reader: its classes would gather all in memory. */
import { lzma, xz } from '@napi-rs/lzma';

/** The bytes of all streams. */
export function unpackXz(bytes: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  return xz.decompressStream(ReadableStream.from(bytes));
}

/** The bytes of an lzma file, which has no checksum. */
export function unpackLzma(bytes: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  return lzma.decompressStream(ReadableStream.from(bytes));
}
