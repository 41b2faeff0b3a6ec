/** Reads chunks from the disk of this host's peer, instead of receiving them from it. */
import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { type MemoryFor, readChecked } from '@holdfast/durable/checksummed-blocks';
import { readCached } from '@holdfast/linux/page-cache';
import { budgeted } from '@holdfast/memory/budget';
import { type ChunkId, type CopyOnDisk, LIMITS, type PartOnDisk } from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import { LRUCache } from 'lru-cache';
import { CheckedPages } from './checked-pages.ts';
import type { ChunkConnection } from './cluster.ts';

/** Bytes from which reading the disk is cheaper than receiving them from the peer. */
const BYTES_MIN = LIMITS.checksumBlockBytes;
/** Chunks whose place is known; the longest unused is dropped first. */
const PLACES_MAX = 32_768;
/** Bytes of a read up to which the checksums of its pages are kept. Longer reads are seldom followed by small ones. */
const LEARNED_BYTES_MAX = 4 * LIMITS.checksumBlockBytes;
/** Bytes of memory for these checksums, which is enough for 10 GiB of data, and what each chunk takes beside them. */
const PAGES_BYTES_MAX = budgeted(16 * 2 ** 20);
const PAGES_OVERHEAD_BYTES = 512;
/** Milliseconds for the peer to say where a chunk is. */
const PLACE_MS_MAX = 5_000;
/** Milliseconds for the disk. When one of several hangs, the peer soon has the chunk on another, or says that it has not. */
const READ_MS_MAX = 5_000;
/** Milliseconds without a try after a file that the peer has just named could not be opened: the peer may live in another container. */
const PAUSE_MS = 10_000;
/** Milliseconds that a file stays open after its last use: one that was deleted takes its space until then. */
const OPEN_MS = 1_000;
const OPEN_FLAGS = constants.O_RDONLY | constants.O_NOATIME;
/** Threads of libuv's pool that may wait for the disk. One that hangs must leave those that notify a mount's kernel. */
const THREADS_MAX = Math.max(2, Math.floor((Number(process.env['UV_THREADPOOL_SIZE']) || 4) / 3));
/** Milliseconds for which all of these threads may be stuck before no more reads queue for them. */
const STUCK_MS = 1_000;

/** Bytes of a chunk that are wanted. */
export interface Range {
  readonly chunk: ChunkId;
  readonly offset: number;
  readonly length: number;
}

type OnDisk = CopyOnDisk & Partial<PartOnDisk>;

interface OpenFile {
  readonly handle: Promise<FileHandle>;
  /** Set once it is open. */
  descriptor?: number;
  users: number;
  timer?: NodeJS.Timeout;
}

/**
 * Reads the copies that the peer of this host keeps, from its disk: no bytes are encrypted, sent and copied for that.
 * Their checksums are compared all the same. When a copy cannot be read, or is bad, {@link read} gives undefined: the
 * caller then asks the peer, which has a bad copy replaced.
 */
export class CopyOnThisHost {
  readonly #nowMs: () => number;
  readonly #memoryFor: MemoryFor | undefined;
  readonly #places = new LRUCache<ChunkId, Promise<OnDisk | undefined>>({ max: PLACES_MAX });
  readonly #pages = new LRUCache<ChunkId, CheckedPages>({
    maxSize: PAGES_BYTES_MAX,
    sizeCalculation: ({ bytes }) => bytes + PAGES_OVERHEAD_BYTES,
  });
  readonly #open = new Map<string, OpenFile>();
  readonly #threads = new Semaphore(THREADS_MAX);
  #busyThreads = 0;
  #lastBegunAtMs = 0;
  #pausedUntilMs = 0;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs = (): number => performance.now(), memoryFor?: MemoryFor) {
    this.#memoryFor = memoryFor;
    this.#nowMs = nowMs;
  }

  /** Bytes of a chunk; undefined when the peer has to be asked for them. `connection`: to this host's peer. */
  async read(connection: ChunkConnection, range: Range): Promise<Uint8Array | undefined> {
    const { chunk, length } = range;
    if (length < BYTES_MIN || this.#nowMs() < this.#pausedUntilMs) return undefined;
    const wasKnown = this.#places.has(chunk);
    const copy = await this.#placeOf(connection, chunk);
    const offset = range.offset - (copy?.start ?? 0);
    if (copy === undefined || offset < 0 || offset + length > copy.length || this.#isStuck())
      return undefined;
    const isLearned = length <= LEARNED_BYTES_MAX && copy.start === undefined;
    const pages = isLearned ? this.#pagesOf(chunk, copy) : undefined;
    const how = { memoryFor: this.#memoryFor, check: pages?.learn.bind(pages) };
    const read = (file: FileHandle) => readChecked(file, copy, { offset, length }, how);
    const bytes = await unlessLate(this.#inTurn(() => this.#use(copy.file, read))).catch(() => {
      if (!wasKnown) this.#pausedUntilMs = this.#nowMs() + PAUSE_MS;
      return undefined;
    });
    // Compaction may have moved it.
    if (bytes === undefined) this.#places.delete(chunk);
    return bytes;
  }

  /**
   * Bytes of a chunk that {@link read} has checked before and the kernel still has in its cache, as a part of `memory`.
   * Otherwise undefined. They are checked again, page by page. It waits for nothing.
   */
  readNow({ chunk, offset, length }: Range, memory: Uint8Array): Uint8Array | undefined {
    const pages = this.#pages.get(chunk);
    if (pages === undefined) return undefined;
    const span = pages.around(offset, length);
    const file = this.#open.get(pages.copy.file);
    if (span === undefined || file?.descriptor === undefined) return undefined;
    const { from, to } = span;
    if (to - from > memory.length) return undefined;
    const bytes = memory.subarray(0, to - from);
    if (!readCached(file.descriptor, bytes, pages.copy.offset + from)) return undefined;
    if (!pages.matches(bytes, from)) return undefined;
    if (file.users === 0) file.timer?.refresh();
    return bytes.subarray(offset - from, offset - from + length);
  }

  #pagesOf(chunk: ChunkId, copy: CopyOnDisk): CheckedPages {
    const known = this.#pages.get(chunk);
    if (known?.copy === copy) return known;
    const pages = new CheckedPages(copy);
    this.#pages.set(chunk, pages);
    return pages;
  }

  /** Runs `work`, which uses one thread at a time, as soon as it may have one. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    return this.#threads.run(async () => {
      this.#busyThreads += 1;
      this.#lastBegunAtMs = this.#nowMs();
      try {
        return await work();
      } finally {
        this.#busyThreads -= 1;
      }
    });
  }

  #isStuck(): boolean {
    return this.#busyThreads === THREADS_MAX && this.#nowMs() - this.#lastBegunAtMs >= STUCK_MS;
  }

  #placeOf(connection: ChunkConnection, chunk: ChunkId): Promise<OnDisk | undefined> {
    const known = this.#places.get(chunk);
    if (known !== undefined) return known;
    const place = ask(connection, chunk);
    this.#places.set(chunk, place);
    void place.then((copy) => copy ?? this.#places.delete(chunk));
    return place;
  }

  async #use<T>(path: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
    const file: OpenFile = this.#open.get(path) ?? { handle: open(path, OPEN_FLAGS), users: 0 };
    this.#open.set(path, file);
    clearTimeout(file.timer);
    file.users += 1;
    try {
      const handle = await file.handle;
      file.descriptor = handle.fd;
      return await work(handle);
    } finally {
      file.users -= 1;
      if (file.users === 0) file.timer = setTimeout(() => this.#close(path, file), OPEN_MS);
      file.timer?.unref();
    }
  }

  #close(path: string, { handle }: OpenFile): void {
    this.#open.delete(path);
    handle.then(
      (file) => this.#inTurn(() => file.close()),
      () => {}, // it could not be opened
    );
  }
}

/** Undefined after READ_MS_MAX. It costs less than withDeadline, and each read passes here. */
function unlessLate<T>(read: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, READ_MS_MAX, undefined);
    read.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}

async function ask(connection: ChunkConnection, chunk: ChunkId): Promise<OnDisk | undefined> {
  try {
    const options = { deadlineMs: PLACE_MS_MAX };
    const { header } = await connection.call<{ copy?: CopyOnDisk; part?: PartOnDisk }>(
      'chunk.place',
      { chunk },
      options,
    );
    return header.copy ?? header.part;
  } catch {
    return undefined; // the read that follows tells what is wrong
  }
}
