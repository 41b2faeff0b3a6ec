/** Copies from a TreeSource: a directory, a volume, a snapshot or the image of a block volume. */
import { HoldfastError, nameText } from '@holdfast/protocol';
import { ahead } from './ahead.ts';
import type { CopiedEntry, CopySource, OnFilled } from './copy-source.ts';
import { type ByteRange, pathBelow } from './entry.ts';
import type { SinkEntry, SinkFile, TreeSink } from './sink.ts';
import type { SourceEntry, SourceFile, TreeSource } from './source.ts';
import { type CopyCounts, TreeCopier, type TreeCopyOptions } from './tree-copier.ts';

/** Bytes of a file that are read and written at a time. */
const PIECE_BYTES = 1024 * 1024;
/** Pieces of one file that are read before the first of them is written. */
const PIECES_MAX = 4;
/** Bytes that are compared with what is there, and written as a whole if they differ. */
const COMPARED_BYTES = 64 * 1024;
const ZEROS = Buffer.alloc(COMPARED_BYTES);

/** A copy from a {@link TreeSource}. By default it compares the content of files that are there, as `overwrite: 'always'` does. */
export interface TreeRequest extends TreeCopyOptions {
  readonly source: TreeSource;
  /** Told of each entry below the root that is complete in the sink, as the source has listed it. */
  readonly onCopied?: (path: string, entry: SourceEntry) => void;
}

/** One entry of the source, and the name that it gets. */
export interface CopyRequest extends Omit<TreeRequest, 'isExact'> {
  /** Names from the source's root, joined by '/'; '' for the root. */
  readonly path: string;
  /** What the source gave for the path. */
  readonly entry: SourceEntry;
  readonly name: string;
}

/** An entry under the name that it gets, with its place in the source. */
interface Listed extends CopiedEntry {
  readonly path: string;
  readonly original: SourceEntry;
}

function listed(path: string, original: SourceEntry, name = original.name): Listed {
  return { ...original, name, path, original };
}

class TreeReader implements CopySource<Listed> {
  readonly #source: TreeSource;
  readonly #signal: AbortSignal | undefined;
  readonly #onCopied: TreeRequest['onCopied'];

  constructor({ source, signal, onCopied }: TreeRequest) {
    this.#onCopied = onCopied;
    this.#source = source;
    this.#signal = signal;
  }

  async entriesOf(directory: Listed): Promise<AsyncIterable<Listed>> {
    return this.#list(directory);
  }

  async *#list({ path, original }: Listed): AsyncGenerator<Listed> {
    for await (const child of this.#source.list(path, original))
      yield listed(pathBelow(path, child.name), child);
  }

  async attributesOf({ path, original, name }: Listed): Promise<SinkEntry> {
    const xattrs = await this.#source.xattrs(path, original);
    return { ...original, name, xattrs, shownAs: path === '' ? '.' : path };
  }

  copied({ path, original }: Listed): void {
    this.#onCopied?.(path, original);
  }

  /** A file that has grown since it was listed gets the size and time of then, so the next copy finds it changed. CONFLICT if it has shrunk. */
  async fill(to: SinkFile, { path, original, size }: Listed, onFilled: OnFilled): Promise<void> {
    if (size === 0) return;
    const from = await this.#source.open(path, original);
    try {
      if (from.size < size) throw cutOff(path);
      const ranges = (await from.dataRanges()) ?? [{ offset: 0, length: size }];
      // NFS before version 4.2 cannot tell where the holes are.
      const findsHoles = from.isSparse === true && (ranges[0]?.length ?? 0) >= size;
      const read = async (range: ByteRange): Promise<Piece> => {
        this.#signal?.throwIfAborted();
        const [bytes, there] = await Promise.all([
          readPiece(from, range, path),
          readBack(to, range),
        ]);
        return { offset: range.offset, bytes, there };
      };
      let at = 0;
      const punchUpTo = async (end: number): Promise<void> => {
        if (end <= at) return;
        await to.punch({ offset: at, length: end - at });
        onFilled(end - at, 0);
      };
      for await (const piece of ahead(piecesOf(ranges, size), read, PIECES_MAX)) {
        await punchUpTo(piece.offset);
        onFilled(piece.bytes.length, await put(to, piece, findsHoles));
        at = piece.offset + piece.bytes.length;
      }
      await punchUpTo(size);
    } finally {
      await from.close();
    }
  }
}

function cutOff(path: string): HoldfastError {
  return new HoldfastError('CONFLICT', `${nameText(path)} was cut off while it was read`, {
    detail: { isCutOff: true },
  });
}

async function readPiece(from: SourceFile, piece: ByteRange, path: string): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(piece.length);
  if ((await from.read(bytes, piece.offset)) < bytes.length) throw cutOff(path);
  return bytes;
}

/** Bytes of a file, and those that its copy has there. */
interface Piece {
  readonly offset: number;
  readonly bytes: Buffer;
  readonly there: Buffer;
}

/** Cuts ranges into pieces, as far as they lie before `size`. */
function* piecesOf(ranges: readonly ByteRange[], size: number): Generator<ByteRange> {
  for (const { offset, length } of ranges) {
    const end = Math.min(offset + length, size);
    for (let at = offset; at < end; at += PIECE_BYTES)
      yield { offset: at, length: Math.min(PIECE_BYTES, end - at) };
  }
}

async function readBack(to: SinkFile, { offset, length }: ByteRange): Promise<Buffer> {
  const buffer = Buffer.allocUnsafe(to.isNew ? 0 : length);
  return to.isNew ? buffer : buffer.subarray(0, await to.read(buffer, offset));
}

/**
 * Writes the parts that the file does not have yet, so that its snapshots keep sharing the others. Resolves to their bytes.
 * With `findsHoles`, zeros become holes.
 */
async function put(
  to: SinkFile,
  { offset, bytes, there }: Piece,
  findsHoles: boolean,
): Promise<number> {
  const stepAt = (at: number): 'keep' | 'punch' | 'write' => {
    const part = bytes.subarray(at, at + COMPARED_BYTES);
    if (part.equals(there.subarray(at, at + COMPARED_BYTES))) return 'keep';
    return findsHoles && part.equals(ZEROS.subarray(0, part.length)) ? 'punch' : 'write';
  };
  let written = 0;
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    const step = stepAt(start);
    do end += COMPARED_BYTES;
    while (end < bytes.length && stepAt(end) === step);
    const run = bytes.subarray(start, end);
    if (step === 'punch') await to.punch({ offset: offset + start, length: run.length });
    if (step !== 'write') continue;
    await to.write(run, offset + start);
    written += run.length;
  }
  return written;
}

/** Copies one entry, with all below it, into the root of a sink, whose attributes stay. Throws as TreeCopier.copy. */
export async function copyEntry(sink: TreeSink, request: CopyRequest): Promise<CopyCounts> {
  const { path, entry, name } = request;
  const copier = new TreeCopier(new TreeReader(request), { overwrite: 'always', ...request });
  await copier.copy(await sink.root(), [listed(path, entry, name)]);
  return copier.counts;
}

/** Copies a whole tree: the content and the attributes of its root. Throws as TreeCopier.copy. */
export async function copyTree(sink: TreeSink, request: TreeRequest): Promise<CopyCounts> {
  const reader = new TreeReader(request);
  const root = listed('', await request.source.root());
  const [entries, attributes] = [await reader.entriesOf(root), await reader.attributesOf(root)];
  const copier = new TreeCopier(reader, { overwrite: 'always', ...request });
  await copier.copy(await sink.root(), entries, attributes);
  return copier.counts;
}
