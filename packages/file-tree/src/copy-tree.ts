/** Copies from a TreeSource: a directory, a volume, a snapshot or the image of a block volume. */
import { HoldfastError, nameText } from '@holdfast/protocol';
import type { CopiedEntry, CopySource, OnFilled } from './copy-source.ts';
import type { ByteRange } from './entry.ts';
import type { SinkEntry, SinkFile, TreeSink } from './sink.ts';
import type { SourceEntry, SourceFile, TreeSource } from './source.ts';
import { type CopyCounts, TreeCopier, type TreeCopyOptions } from './tree-copier.ts';

/** Bytes of a file that are read and written at a time. */
const PIECE_BYTES = 1024 * 1024;
/** Bytes that are compared with what is there, and written as a whole if they differ. */
const COMPARED_BYTES = 64 * 1024;

/** A copy from a {@link TreeSource}. By default it compares the content of files that are there, as `overwrite: 'always'` does. */
export interface TreeRequest extends TreeCopyOptions {
  readonly source: TreeSource;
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

  constructor({ source, signal }: TreeRequest) {
    this.#source = source;
    this.#signal = signal;
  }

  async entriesOf(directory: Listed): Promise<AsyncIterable<Listed>> {
    return this.#list(directory);
  }

  async *#list({ path, original }: Listed): AsyncGenerator<Listed> {
    for await (const child of this.#source.list(path, original))
      yield listed(path === '' ? child.name : `${path}/${child.name}`, child);
  }

  async attributesOf({ path, original, name }: Listed): Promise<SinkEntry> {
    return { ...original, name, xattrs: await this.#source.xattrs(path, original) };
  }

  /** A file that has grown since it was listed gets the size and time of then, so the next copy finds it changed. CONFLICT if it has shrunk. */
  async fill(to: SinkFile, { path, original, size }: Listed, onFilled: OnFilled): Promise<void> {
    if (size === 0) return;
    const from = await this.#source.open(path, original);
    try {
      if (from.size < size) throw cutOff(path);
      const ranges = (await from.dataRanges()) ?? [{ offset: 0, length: size }];
      let at = 0;
      for (const { offset, length } of [...ranges, { offset: size, length: 0 }]) {
        const [start, end] = [Math.min(offset, size), Math.min(offset + length, size)];
        if (start > at) {
          await to.punch({ offset: at, length: start - at });
          onFilled(start - at, 0);
        }
        for (at = start; at < end;) {
          this.#signal?.throwIfAborted();
          const piece = { offset: at, length: Math.min(PIECE_BYTES, end - at) };
          onFilled(piece.length, await put(to, await readPiece(from, piece, path), at));
          at += piece.length;
        }
      }
    } finally {
      await from.close();
    }
  }
}

function cutOff(path: string): HoldfastError {
  return new HoldfastError('CONFLICT', `${nameText(path)} was cut off while it was read`);
}

async function readPiece(from: SourceFile, piece: ByteRange, path: string): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(piece.length);
  if ((await from.read(bytes, piece.offset)) < bytes.length) throw cutOff(path);
  return bytes;
}

/** Writes the parts that the file does not have yet, so that its snapshots keep sharing the others. Resolves to their bytes. */
async function put(to: SinkFile, bytes: Buffer, offset: number): Promise<number> {
  if (to.isNew) return to.write(bytes, offset).then(() => bytes.length);
  const buffer = Buffer.allocUnsafe(bytes.length);
  const there = buffer.subarray(0, await to.read(buffer, offset));
  const differsAt = (at: number): boolean =>
    !bytes.subarray(at, at + COMPARED_BYTES).equals(there.subarray(at, at + COMPARED_BYTES));
  let written = 0;
  for (let start = 0; start < bytes.length; start += COMPARED_BYTES) {
    let end = start;
    while (end < bytes.length && differsAt(end)) end += COMPARED_BYTES;
    if (end === start) continue;
    const run = bytes.subarray(start, end);
    await to.write(run, offset + start);
    written += run.length;
    start = end;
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
