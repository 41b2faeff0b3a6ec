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
  /** Makes the kernel write back and drop any pages that it has in a range of a file. */
  readonly dropPages: (node: NodeReference, range: ByteSpan) => Promise<void>;
}

interface BusyFile {
  /** Direct writes in flight. Each resolves to the range that it changed once it is committed, or to undefined if it failed. */
  readonly writes: Set<Promise<ByteSpan | undefined>>;
  /** Write-backs under way. */
  readonly writeBacks: Set<Promise<void>>;
}

interface PageCall extends ByteSpan {
  readonly key: string;
}

/**
 * Keeps the writes of programs and the kernel's write-backs of mapped pages (mmap(2)) from undoing each other. Writes bypass
 * the page cache, and the kernel writes back whole pages, so a page that it read just before a write would put old bytes over
 * the new ones. Three rules prevent that. Each kind waits for earlier calls of the other kind. A write-back leaves out the
 * bytes that were written meanwhile. And a write gets its reply only when the kernel has dropped the older pages, so that
 * mappings show it too.
 */
export class WriteOrder {
  readonly #options: WriteOrderOptions;
  readonly #busy = new Map<string, BusyFile>();
  /** Writes through the kernel's pages that are under way. */
  readonly #pageWrites = new Map<PageCall, Promise<unknown>>();
  /** Page reads in flight that no such write has overlapped. */
  readonly #pageReads = new Set<PageCall>();

  constructor(options: WriteOrderOptions) {
    this.#options = options;
  }

  /** Runs a change of a file's bytes: write(2), O_TRUNC or a punched hole. `rangeOf` returns the range that it changed. */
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

  /**
   * Runs a write that the kernel has copied into its pages. Drops no page, because the kernel may keep one locked until the
   * reply.
   */
  async writePages<T>(node: NodeReference, range: ByteSpan, change: () => Promise<T>): Promise<T> {
    const call = { key: nodeKey(node), ...range };
    for (const read of this.#pageReads) if (overlap(read, call)) this.#pageReads.delete(read);
    const work = this.write(node, change, () => NO_BYTES);
    this.#pageWrites.set(call, work);
    try {
      return await work;
    } finally {
      this.#pageWrites.delete(call);
    }
  }

  /**
   * Reads pages so that they have the bytes of each {@link writePages} that has begun. The kernel unlocks most pages before it
   * sends the write (fuse_fill_write_pages), so it can drop one and read it again meanwhile. Further writes wait for the read.
   */
  async readPages<T>(node: NodeReference, range: ByteSpan, read: () => Promise<T>): Promise<T> {
    const call = { key: nodeKey(node), ...range };
    try {
      for (;;) {
        this.#pageReads.add(call);
        const writes = [...this.#pageWrites].filter(([write]) => overlap(write, call));
        if (writes.length > 0) await Promise.allSettled(writes.map(([, work]) => work));
        const result = await read();
        if (this.#pageReads.has(call)) return result;
      }
    } finally {
      this.#pageReads.delete(call);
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
    return this.#busy.getOrInsertComputed(key, () => ({
      writes: new Set(),
      writeBacks: new Set(),
    }));
  }

  #forgetIdle(key: string, file: BusyFile): void {
    if (file.writes.size === 0 && file.writeBacks.size === 0) this.#busy.delete(key);
  }
}

function overlap(one: PageCall, other: PageCall): boolean {
  return one.key === other.key && one.start < other.end && other.start < one.end;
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
