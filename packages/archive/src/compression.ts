/** How a tar archive is packed, and how to tell. */

import { pipeline, Readable, type Transform } from 'node:stream';
import {
  constants,
  createGunzip,
  createGzip,
  createInflateRaw,
  createZstdCompress,
  createZstdDecompress,
} from 'node:zlib';
import { HoldfastError } from '@holdfast/protocol';
import { ByteReader } from './byte-reader.ts';
import { zstdFrames } from './unpack/zstd.ts';

/** Around a tar archive that is written. */
export type Compression = 'none' | 'gzip' | 'zstd';

/** Around a tar archive or a zip entry that is read. */
export type Packing = Compression | 'xz' | 'lzma' | 'bzip2' | 'deflate';

type Unpack = (bytes: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;

const COMPRESS: Readonly<Record<Exclude<Compression, 'none'>, () => Transform>> = {
  gzip: () => createGzip(),
  // Tar has no checksum of content, and the library writes none unless it is asked to.
  zstd: () => createZstdCompress({ params: { [constants.ZSTD_c_checksumFlag]: 1 } }),
};

/** The bytes packed. */
export function compressed(
  bytes: AsyncIterable<Uint8Array>,
  compression: Compression,
): AsyncIterable<Uint8Array> {
  if (compression === 'none') return bytes;
  return through(bytes, COMPRESS[compression]());
}

/** Libraries are loaded when they are needed. */
const UNPACK: Readonly<Record<Packing, () => Unpack | Promise<Unpack>>> = {
  none: () => (bytes) => bytes,
  gzip: () => (bytes) => through(bytes, createGunzip()),
  deflate: () => (bytes) => through(bytes, createInflateRaw()),
  zstd: () => unpackZstd,
  xz: async () => (await import('./unpack/xz.ts')).unpackXz,
  lzma: async () => (await import('./unpack/xz.ts')).unpackLzma,
  bzip2: async () => (await import('./unpack/bzip2.ts')).unpackBzip2,
};

async function* unpackZstd(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const frame of zstdFrames(new ByteReader(bytes)))
    yield* through(frame, createZstdDecompress());
}

/** The bytes unpacked. CORRUPT when they are damaged or cut off; ENOTSUP for zstd with a window above 128 MiB. */
export async function* decompressed(
  bytes: AsyncIterable<Uint8Array>,
  packing: Packing,
): AsyncGenerator<Uint8Array> {
  const unpack = await UNPACK[packing]();
  let ofSource: unknown;
  async function* source(): AsyncGenerator<Uint8Array> {
    const reader = new ByteReader(bytes);
    try {
      for (;;) {
        const part = await reader.some(Number.MAX_SAFE_INTEGER).catch((error: unknown) => {
          ofSource = error;
          throw error;
        });
        if (part.length === 0) return;
        yield part;
      }
    } finally {
      await reader.close();
    }
  }
  try {
    yield* unpack(source());
  } catch (error) {
    // Not every library passes the error of its input on as it is.
    throw ofSource ?? (error instanceof HoldfastError ? error : refusal(error, packing));
  }
}

function refusal(cause: unknown, packing: Packing): HoldfastError {
  const { code, message } = cause as NodeJS.ErrnoException;
  if (code === 'ZSTD_error_frameParameter_windowTooLarge')
    return new HoldfastError(
      'ENOTSUP',
      "the archive needs more than 128 MiB to be unpacked; do that on the way, with 'zstd -dc --long=31'",
      { cause },
    );
  const why = `its ${packing} data cannot be unpacked (${message})`;
  return new HoldfastError('CORRUPT', `the archive is damaged: ${why}`, { cause });
}

function through(
  bytes: AsyncIterable<Uint8Array>,
  transform: Transform,
): AsyncIterable<Uint8Array> {
  // Errors of the source reach the reader of the transform, which is the only one that looks.
  return pipeline(Readable.from(bytes, { objectMode: false }), transform, () => {});
}
