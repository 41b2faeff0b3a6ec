/** Keeps writes to the same bytes of a file in order. */
import { type NodeReference, nodeKey, type PlacedBytes } from '@holdfast/protocol';

/** Bytes of a file from `start` up to `end`. */
export interface ByteSpan {
  readonly start: number;
  readonly end: number;
}

/** The whole of any file. */
export const WHOLE_FILE: ByteSpan = { start: 0, end: Number.MAX_SAFE_INTEGER };

export const NO_BYTES: ByteSpan = { start: 0, end: 0 };

/** What {@link WriteOrder} works with. */
export interface WriteOrderOptions {
  /** Has the kernel write back and drop the pages that it may have of a part of a file. */
  readonly dropPages: (node: NodeReference, range: ByteSpan) => Promise<void>;
}

interface BusyFile {
  /** Direct writes under way. Each resolves when it is committed, with what it changed; undefined: it failed. */
  readonly writes: Set<Promise<ByteSpan | undefined>>;
  /** Write-backs under way. */
  readonly writeBacks: Set<Promise<void>>;
}

/**
 * Keeps what programs write and what the kernel writes back of mapped pages (mmap(2)) from undoing each
 * other. Writes go past the page cache, and the kernel writes back whole pages: one that it read just
 * before a write would put the old bytes over the new ones. So each waits for those of the other kind
 * that came before it; what is written back leaves out the bytes written meanwhile; and a write is
 * answered when the kernel has no page from before it any more, so that a mapping shows it too.
 */
export class WriteOrder {
  readonly #options: WriteOrderOptions;
  readonly #busy = new Map<string, BusyFile>();

  constructor(options: WriteOrderOptions) {
    this.#options = options;
  }

  /** Runs a change of a file's bytes, which says what it changed: write(2), O_TRUNC, a hole. */
  async write<T>(
    node: NodeReference,
    change: () => Promise<T>,
    rangeOf: (result: T) => ByteSpan,
  ): Promise<T> {
    const key = nodeKey(node);
    const file = this.#fileOf(key);
    const committed = Promise.withResolvers<ByteSpan | undefined>();
    file.writes.add(committed.promise);
    try {
      if (file.writeBacks.size > 0) await Promise.allSettled(file.writeBacks);
      const result = await change();
      const range = rangeOf(result);
      committed.resolve(range);
      if (range.end > range.start) await this.#options.dropPages(node, range);
      return result;
    } catch (error) {
      // Not in `finally`: V8 reports to Node.js each promise that is resolved twice, which is slow.
      committed.resolve(undefined);
      throw error;
    } finally {
      file.writes.delete(committed.promise);
      this.#forgetIdle(key, file);
    }
  }

  /** Runs a write-back of mapped pages. It has to leave out what was `written` in the meantime: see {@link without}. */
  async writeBack(
    node: NodeReference,
    write: (written: readonly ByteSpan[]) => Promise<void>,
  ): Promise<void> {
    const key = nodeKey(node);
    const file = this.#fileOf(key);
    const work = Promise.all(file.writes).then((ranges) =>
      write(ranges.filter((range) => range !== undefined)),
    );
    file.writeBacks.add(work);
    try {
      await work;
    } finally {
      file.writeBacks.delete(work);
      this.#forgetIdle(key, file);
    }
  }

  /** Whether a change of the file's bytes is under way, or the drop of pages after it. */
  isWriting(node: NodeReference): boolean {
    return (this.#busy.get(nodeKey(node))?.writes.size ?? 0) > 0;
  }

  #fileOf(key: string): BusyFile {
    let file = this.#busy.get(key);
    if (file === undefined) {
      file = { writes: new Set(), writeBacks: new Set() };
      this.#busy.set(key, file);
    }
    return file;
  }

  #forgetIdle(key: string, file: BusyFile): void {
    if (file.writes.size === 0 && file.writeBacks.size === 0) this.#busy.delete(key);
  }
}

/** What is left of bytes without some ranges of the file. */
export function without(
  stored: readonly PlacedBytes[],
  ranges: readonly ByteSpan[],
): readonly PlacedBytes[] {
  return ranges.reduce((pieces, range) => pieces.flatMap((piece) => outside(piece, range)), stored);
}

function outside({ offset, bytes }: PlacedBytes, { start, end }: ByteSpan): PlacedBytes[] {
  const from = Math.max(start - offset, 0);
  const to = Math.min(end - offset, bytes.length);
  if (from >= to) return [{ offset, bytes }];
  const before = { offset, bytes: bytes.subarray(0, from) };
  const after = { offset: offset + to, bytes: bytes.subarray(to) };
  return [before, after].filter((piece) => piece.bytes.length > 0);
}
