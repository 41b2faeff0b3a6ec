/** Remembers where the bytes of files are stored. */
import { budgeted } from '@holdfast/memory/budget';
import { type Extent, type NodeReference, ownBytes, type VolumeNumber } from '@holdfast/protocol';
import { unlessAborted } from '@holdfast/runtime';
import { LRUCache } from 'lru-cache';

/**
 * Bytes of a file whose extents are fetched and cached together. They fit into one reply, even
 * inline.
 */
export const WINDOW_BYTES = 2 * 2 ** 20;
/** Limit on files with cached extents. The least recently used is evicted first. */
const FILES_MAX = 32_768;
/** Bytes of memory for extents, with their inline bytes. */
const BYTES_MAX = budgeted(64 * 2 ** 20);
/** Approximate overhead of an extent or a window, without inline bytes. */
const OVERHEAD_BYTES = 250;
/** This many extents cost the shard about as much as one more query. */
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

/** A window that is being fetched. It is not cached if the file changes meanwhile. */
interface Fetch {
  isStale: boolean;
  readonly index: number;
  /**
   * Lets other readers share the fetch. Undefined if it is interruptible, or they could get EINTR.
   */
  readonly arrival: Promise<ExtentWindow> | undefined;
}

/**
 * Caches the extents of files. Use it only under the volume's read delegation. Nothing of a file is
 * cached from the start of a change until its end.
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

  /** Forgets all extents. They are fetched again when they are needed. */
  empty(): void {
    this.#files.clear();
  }

  /** The window of a file that holds an offset. */
  get(node: NodeReference, offset: number): ExtentWindow | undefined {
    return this.#files.get(keyOf(node))?.windows.get(Math.floor(offset / WINDOW_BYTES));
  }

  /**
   * Records a cache miss. Returns true if the read should query only its own bytes. In a full cache
   * a window may never be used again, and a database's window has hundreds of extents. So the
   * larger the last one was, the more misses pass before the next is fetched. Windows that are read
   * often still get cached soon.
   */
  skipsWindow(node: NodeReference): boolean {
    const file = this.#files.peek(keyOf(node));
    if (!file?.skips) return false;
    file.skips -= 1;
    return true;
  }

  /** Whether any window of a file is cached or being fetched. */
  has(node: NodeReference): boolean {
    const key = keyOf(node);
    return (this.#files.peek(key)?.windows.size ?? 0) > 0 || this.#fetching.has(key);
  }

  /**
   * Fetches a window and caches it, unless the file changed meanwhile. `signal` is the one that
   * aborts `ask`. If the window is being prefetched, this waits for that instead.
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

  /** Runs a change of a file's contents, and drops all that was fetched before or during it. */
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

  /** Drops a file's windows, including those being fetched. */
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
    this.#makeSpace();
  }

  /** Evicts single windows, or a file that is slightly too large would keep losing all of them. */
  #makeSpace(): void {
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
    // Deleting lru-cache's last entry wipes arrays of FILES_MAX slots, so empty that entry instead.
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

/** Copies inline bytes, which would otherwise keep their whole reply in memory. */
function ownExtent(extent: Extent): Extent {
  const { source } = extent;
  if (source.kind !== 'inline') return extent;
  return { ...extent, source: { ...source, bytes: ownBytes(source.bytes) } };
}

function keyOf(node: NodeReference): string {
  return `${node.volume}/${node.ino}`;
}
