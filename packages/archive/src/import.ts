/** Reads an archive into a tree. */
import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TreeSink } from '@holdfast/file-tree';
import { HoldfastError } from '@holdfast/protocol';
import { ByteReader } from './byte-reader.ts';
import { decompressed } from './compression.ts';
import type { ArchivedEntry, ArchiveWarning } from './entry.ts';
import { type ArchiveCounts, noCounts } from './export.ts';
import {
  formatOfBytes,
  type ImportFormat,
  MAGIC_BYTES,
  packingOf,
  refuseSendStream,
} from './format.ts';
import { ARCHIVE_LIMITS } from './limits.ts';
import { shown } from './safe-path.ts';
import { Stripping } from './strip.ts';
import { TarReader } from './tar/reader.ts';
import { TreeBuilder } from './tree-builder.ts';

/** How archives name their root: '', '.', './' or '/'. */
const ROOT = /^\.?\/?$/;

/** Bounds against archives that are larger than they look; no others by default than said here. */
export interface ImportLimits {
  readonly entriesMax?: number;
  /** Unpacked bytes of the archive. */
  readonly bytesMax?: number;
  /**
   * Unpacked bytes for each byte of the archive; applied from 16 MiB on. Without it, a tar archive may
   * store 1,000 from 256 MiB on; long runs of zeros become holes, and do not count.
   */
  readonly ratioMax?: number;
}

/** How an archive is imported. */
export interface ImportOptions {
  /** Told by the first bytes when absent. */
  readonly format?: ImportFormat | undefined;
  /** How many leading components each path loses, as with `tar --strip-components`. */
  readonly stripComponents?: number | undefined;
  /** Of the names in a zip archive that has not recorded them in UTF-8, such as '932'. */
  readonly codePage?: string | undefined;
  readonly limits?: ImportLimits;
  readonly onProgress?: (counts: ArchiveCounts) => void;
  /** Told of what is left out or replaced. */
  readonly onWarning?: ArchiveWarning;
  readonly signal?: AbortSignal;
}

class Import {
  readonly counts = noCounts();
  readonly #sink: TreeSink;
  readonly #options: ImportOptions;
  #unpackedBytes = 0;
  #storedBytes = 0;
  readonly #warn: ArchiveWarning = (path, text) => {
    this.counts.warnings += 1;
    this.#options.onWarning?.(path, text);
  };

  constructor(sink: TreeSink, options: ImportOptions) {
    this.#sink = sink;
    this.#options = options;
  }

  async run(bytes: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = new ByteReader(bytes);
    try {
      const format = this.#options.format ?? formatOfBytes(await reader.peek(MAGIC_BYTES));
      if (format === 'zip') await this.#spooled(reader.rest());
      else await this.#tar(reader.rest(), format);
    } finally {
      await reader.close();
    }
  }

  /** A zip archive in a file that is open for reading. */
  async zip(descriptor: number): Promise<void> {
    const { ZipReader } = await import('./zip/reader.ts');
    const { codePage } = this.#options;
    const reader = await ZipReader.open(descriptor, { codePage, warn: this.#warn });
    this.counts.archiveBytes = reader.size;
    await this.#build(reader.entries(), { isZip: true });
  }

  async #tar(bytes: AsyncIterable<Uint8Array>, format: ImportFormat): Promise<void> {
    const plain = decompressed(this.#countPacked(bytes), packingOf(format));
    const reader = new ByteReader(this.#countUnpacked(plain));
    try {
      refuseSendStream(await reader.peek(MAGIC_BYTES));
      await this.#build(new TarReader(reader, this.#warn).entries(), { isZip: false });
    } finally {
      await reader.close();
    }
  }

  /** A zip archive begins with its end: from a stream it is first put into a file without a name. */
  async #spooled(bytes: AsyncIterable<Uint8Array>): Promise<void> {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-import-'));
    let file: FileHandle | undefined;
    try {
      file = await open(join(directory, 'archive.zip'), 'wx+', 0o600);
      await rm(directory, { recursive: true });
      for await (const part of bytes) {
        this.#options.signal?.throwIfAborted();
        await file.writeFile(part);
      }
      await this.zip(file.fd);
    } finally {
      await file?.close();
      await rm(directory, { recursive: true, force: true });
    }
  }

  async #build(
    entries: AsyncIterable<ArchivedEntry>,
    { isZip }: { readonly isZip: boolean },
  ): Promise<void> {
    const onBytes = (count: number): void => {
      this.counts.bytes += count;
      if (isZip) this.#unpacked(count);
      this.#options.signal?.throwIfAborted();
      this.#options.onProgress?.(this.counts);
    };
    const onStored = (count: number): void => (isZip ? undefined : this.#stored(count));
    const stripping = new Stripping(this.#options.stripComponents ?? 0, this.#warn);
    const onReplace = (path: string): void => {
      if (stripping.isMerging) throw twice(path, ' after stripping; strip fewer components');
      if (isZip) throw twice(path, '; unpack it with unzip, which asks which one to keep');
      // That is how tar appends a newer version.
      this.#warn(path, 'is in the archive more than once; the last one counts');
    };
    const builder = new TreeBuilder(await this.#sink.root(), { onBytes, onStored, onReplace });
    try {
      for await (const entry of stripping.of(entries)) {
        this.#count(entry);
        await builder.add(entry);
      }
      await builder.finish();
    } catch (error) {
      await builder.abandon();
      throw error;
    }
  }

  #count(entry: ArchivedEntry): void {
    const { limits, signal, onProgress } = this.#options;
    signal?.throwIfAborted();
    this.counts.entries += 1;
    if (!ROOT.test(entry.path) && entry.linkTo === undefined) this.counts.inodes += 1;
    if (entry.kind === 'file' && entry.linkTo === undefined) this.counts.files += 1;
    const max = limits?.entriesMax ?? Number.POSITIVE_INFINITY;
    if (this.counts.entries > max) throw tooLarge(`${max} entries, the limit that was given`);
    onProgress?.(this.counts);
  }

  async *#countPacked(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const part of bytes) {
      this.counts.archiveBytes += part.length;
      yield part;
    }
  }

  async *#countUnpacked(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const part of bytes) {
      this.#unpacked(part.length);
      yield part;
    }
  }

  #unpacked(count: number): void {
    const { bytesMax = Number.POSITIVE_INFINITY, ratioMax } = this.#options.limits ?? {};
    this.#unpackedBytes += count;
    const total = this.#unpackedBytes;
    const { archiveBytes } = this.counts;
    if (total > bytesMax) throw tooLarge(`${bytesMax} bytes, the limit that was given`);
    const isJudged = ratioMax !== undefined && total > ARCHIVE_LIMITS.ratioBytesMin;
    if (isJudged && total > ratioMax * archiveBytes)
      throw tooLarge(`${ratioMax} bytes for each of its own, the limit that was given`);
  }

  #stored(count: number): void {
    const { ratioUnasked, ratioUnaskedBytesMin } = ARCHIVE_LIMITS;
    this.#storedBytes += count;
    const bytesMax = Math.max(ratioUnaskedBytesMin, ratioUnasked * this.counts.archiveBytes);
    if (this.#options.limits?.ratioMax === undefined && this.#storedBytes > bytesMax)
      throw tooLarge(
        `${ratioUnasked} bytes for each of its own, as bombs do; where that is meant, allow more (--max-ratio)`,
      );
  }
}

function twice(path: string, more: string): HoldfastError {
  const message = `refused: two entries of the archive have the name ${shown(path)}${more}`;
  return new HoldfastError('CORRUPT', message);
}

function tooLarge(what: string): HoldfastError {
  return new HoldfastError('TOO_LARGE', `the archive unpacks to more than ${what}`);
}

/**
 * Builds what an archive holds in a sink, which should be a fresh place: after a failure it holds a
 * part. Refuses with one error: CORRUPT (damaged, cut off, or leading out of the tree), TOO_LARGE (a
 * limit), ENOTSUP, and whatever the sink refuses. Nothing is ever written outside of the sink, and
 * nothing writes to it any more when this rejects.
 */
export async function importTree(
  bytes: AsyncIterable<Uint8Array>,
  sink: TreeSink,
  options: ImportOptions = {},
): Promise<ArchiveCounts> {
  const run = new Import(sink, options);
  await run.run(bytes);
  return run.counts;
}

/** Like {@link importTree} for an archive in a file, which zip archives need not be copied for. */
export async function importFile(
  path: string,
  sink: TreeSink,
  options: ImportOptions = {},
): Promise<ArchiveCounts> {
  const run = new Import(sink, options);
  const file = await open(path, 'r').catch((cause: unknown) => {
    throw new HoldfastError(
      'NOT_FOUND',
      `cannot open ${path}: ${String((cause as Error).message)}`,
      {
        cause,
      },
    );
  });
  try {
    const first = Buffer.alloc(MAGIC_BYTES);
    const isFile = (await file.stat()).isFile();
    const bytesRead = isFile ? (await file.read(first, 0, first.length, 0)).bytesRead : 0;
    const format =
      options.format ?? (isFile ? formatOfBytes(first.subarray(0, bytesRead)) : undefined);
    if (format === 'zip' && isFile) await run.zip(file.fd);
    else {
      const how = { autoClose: false, highWaterMark: ARCHIVE_LIMITS.readBytes };
      await run.run(file.createReadStream({ ...how, ...(isFile && { start: 0 }) }));
    }
  } finally {
    await file.close();
  }
  return run.counts;
}
