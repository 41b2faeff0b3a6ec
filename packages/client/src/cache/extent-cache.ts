/** Remembers where the bytes of files are stored. */
import { type Extent, type NodeReference, ownBytes, type VolumeNumber } from '@holdfast/protocol';
import { unlessAborted } from '@holdfast/waiting';
import { LRUCache } from 'lru-cache';

/** Bytes of a file whose extents are fetched and kept together; with inline bytes they fit one answer. */
export const WINDOW_BYTES = 2 * 2 ** 20;
/** Files of which extents are kept; the longest unused is dropped first. */
const FILES_MAX = 32_768;
/** Bytes of memory for extents, with their inline bytes. */
const BYTES_MAX = 64 * 2 ** 20;
/** What an extent or a window costs beside inline bytes, about. */
const OVERHEAD_BYTES = 250;
/** So many extents cost the shard about as much as one more question. */
const EXTENTS_PER_QUESTION = 8;

/** The extents of one window of a file, and how long the file is. */
export interface ExtentWindow {
  readonly size: number;
  readonly extents: readonly Extent[];
}

interface CachedFile {
  readonly windows: Map<number, ExtentWindow>;
  bytes: number;
  /** See {@link ExtentCache.skipsWindow}. */
  skips?: number;
}

/** A window that is being fetched; it is not kept when the file changes meanwhile. */
interface Fetch {
  isStale: boolean;
  readonly index: number;
  /** Other readers may wait for this. Undefined when the fetch can be interrupted: they would get that error too. */
  readonly arrival: Promise<ExtentWindow> | undefined;
}

/**
 * Where the bytes of files are, as far as known: only to be used for volumes whose delegation is
 * held, and dropped for a file with each change of it, from before the change until after.
 */
export class ExtentCache {
  readonly #files = new LRUCache<string, CachedFile>({
    max: FILES_MAX,
    dispose: ({ bytes }) => {
      this.#bytes -= bytes;
    },
  });
  readonly #changing = new Map<string, number>();
  readonly #fetching = new Map<string, Set<Fetch>>();
  #bytes = 0;

  /** The window of a file that holds an offset. */
  get(node: NodeReference, offset: number): ExtentWindow | undefined {
    return this.#files.get(keyOf(node))?.windows.get(Math.floor(offset / WINDOW_BYTES));
  }

  /**
   * Notes that a read has missed its window. True: it should ask only for its own bytes. In a full cache a window may never be
   * used again, and one of a database has hundreds of extents. So the larger the last one was, the more misses go by before
   * the next is fetched. Windows that are read often still get their turn soon.
   */
  skipsWindow(node: NodeReference): boolean {
    const file = this.#files.peek(keyOf(node));
    if (!file?.skips) return false;
    file.skips -= 1;
    return true;
  }

  /** Whether anything of a file is kept, or on its way. */
  has(node: NodeReference): boolean {
    const key = keyOf(node);
    return (this.#files.peek(key)?.windows.size ?? 0) > 0 || this.#fetching.has(key);
  }

  /**
   * Fetches a window and keeps it, unless the file was changed meanwhile. `signal` is the one at which `ask` gives up. When
   * the window is being read ahead, this waits for that instead.
   */
  async fetch(
    node: NodeReference,
    offset: number,
    ask: () => Promise<ExtentWindow>,
    signal?: AbortSignal,
  ): Promise<ExtentWindow> {
    const key = keyOf(node);
    const index = Math.floor(offset / WINDOW_BYTES);
    const others = this.#fetching.get(key) ?? new Set();
    for (const other of others) {
      if (other.index === index && !other.isStale && other.arrival !== undefined)
        return (await unlessAborted(other.arrival, signal)) ?? ask();
    }
    const asked = ask();
    const arrival = signal === undefined ? asked : undefined;
    const fetch: Fetch = { isStale: this.#changing.has(key), index, arrival };
    this.#fetching.set(key, others.add(fetch));
    try {
      const window = await asked;
      if (!fetch.isStale) this.#put(node, offset, window);
      return window;
    } finally {
      others.delete(fetch);
      if (others.size === 0) this.#fetching.delete(key);
    }
  }

  /** Runs a change of a file's contents; nothing from before or during it is kept. */
  async changing<T>(node: NodeReference, change: () => Promise<T>): Promise<T> {
    const key = keyOf(node);
    this.#changing.set(key, (this.#changing.get(key) ?? 0) + 1);
    this.#outdate(key);
    try {
      return await change();
    } finally {
      const left = (this.#changing.get(key) ?? 1) - 1;
      if (left === 0) this.#changing.delete(key);
      else this.#changing.set(key, left);
      this.#outdate(key);
    }
  }

  /** Forgets a file; what is being fetched of it is not kept. */
  outdate(node: NodeReference): void {
    this.#outdate(keyOf(node));
  }

  /** Forgets all files of a volume. */
  forget(volume: VolumeNumber): void {
    for (const key of [...this.#files.keys(), ...this.#fetching.keys()]) {
      if (key.startsWith(`${volume}/`)) this.#outdate(key);
    }
  }

  #put(node: NodeReference, offset: number, window: ExtentWindow): void {
    const key = keyOf(node);
    let file = this.#files.get(key);
    if (file === undefined) {
      file = { windows: new Map(), bytes: 0 };
      this.#files.set(key, file);
    }
    const index = Math.floor(offset / WINDOW_BYTES);
    const before = file.windows.get(index);
    const more = bytesOf(window) - (before === undefined ? 0 : bytesOf(before));
    file.windows.set(index, { ...window, extents: window.extents.map(ownExtent) });
    file.bytes += more;
    this.#bytes += more;
    if (this.#bytes > BYTES_MAX)
      file.skips = Math.floor(window.extents.length / EXTENTS_PER_QUESTION);
    this.#makeRoom();
  }

  /** Window by window: a file that is a little too large would otherwise lose all of them, again and again. */
  #makeRoom(): void {
    while (this.#bytes > BYTES_MAX) {
      const oldest = this.#files.rvalues().next().value as CachedFile;
      for (const [index, window] of oldest.windows) {
        if (this.#bytes <= BYTES_MAX) return;
        const bytes = bytesOf(window);
        oldest.windows.delete(index);
        oldest.bytes -= bytes;
        this.#bytes -= bytes;
      }
      this.#files.pop();
    }
  }

  #outdate(key: string): void {
    for (const fetch of this.#fetching.get(key) ?? []) fetch.isStale = true;
    // When its last entry is deleted, lru-cache wipes arrays of FILES_MAX places. So that entry stays, empty.
    if (this.#files.size > 1) this.#files.delete(key);
    else if (this.#files.peek(key)?.bytes) this.#files.set(key, { windows: new Map(), bytes: 0 });
  }
}

function bytesOf({ extents }: ExtentWindow): number {
  return extents.reduce(
    (sum, { source }) =>
      sum + OVERHEAD_BYTES + (source.kind === 'inline' ? source.bytes.length : 0),
    OVERHEAD_BYTES,
  );
}

/** Inline bytes are a part of the answer that they came with. */
function ownExtent(extent: Extent): Extent {
  const { source } = extent;
  if (source.kind !== 'inline') return extent;
  return { ...extent, source: { ...source, bytes: ownBytes(source.bytes) } };
}

function keyOf(node: NodeReference): string {
  return `${node.volume}/${node.ino}`;
}
