/** Reads and writes the contents of files. */
import {
  type Attributes,
  type ChunkId,
  type ExtentWrite,
  type FrozenBytes,
  fenceOf,
  HoldfastError,
  LIMITS,
  type NodeReference,
  type Operation,
  type OperationAnswer,
  type PlacedBytes,
  type RequestContext,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { ExtentCache, type ExtentWindow, WINDOW_BYTES } from '../cache/extent-cache.ts';
import { isBlockClaim } from '../free-space/fallocate.ts';
import { RefusedWrites } from '../free-space/refused-writes.ts';
import { NextFiles, SMALL_FILE_BYTES_MAX } from '../prefetch/next-files.ts';
import { HEADER_BYTES, Readers, type Stretch } from '../prefetch/read-ahead.ts';
import type { Session, VolumeAddress } from '../session/session.ts';
import { leaveRefusal } from '../write-back/outcomes.ts';
import { bringAhead, bytesBetween, type ChunkSource } from './extent-bytes.ts';
import { hasOtherChunks, MovedBytes } from './moved-bytes.ts';

/** Stores bytes as one chunk: durable on enough replicas before a shard hears of it. */
export interface ChunkSink {
  /** The buffer may be reused as soon as there is a promise. */
  write(
    bytes: Uint8Array,
    volume: VolumeRecord,
    signal?: AbortSignal,
  ): Promise<{ chunk: ChunkId; chunkLength: number }>;
  /** A chunk was refused: those made before a second (0: of no matter) are not to be named any more. */
  fenced(before: number): void;
}

/** Times that bytes are written anew whose chunks were given up, and are not merely fenced. */
const ANEW_MAX = 16;

/**
 * Bytes of a write up to which it shares a chunk with the writes that are sent with it. A chunk costs each replica as
 * much as several hundred KiB of its bytes do, and most programs write 64 or 128 KiB at a time.
 */
const GATHERED_BYTES_MAX = 256 * 1024;

/**
 * Bytes of read-ahead from which the extents of a whole window are fetched. A database often reads a few neighbouring
 * pages. Its windows have hundreds of extents, and its next write drops them.
 */
const WORTH_A_WINDOW_BYTES = HEADER_BYTES;

/** Files that may be on their way because a reader will probably want them. */
const FILES_AHEAD_MAX = 64;

/** The options of FileSystem.write. `keepSize`: what lies behind the end of the file is left out. */
export interface WriteOptions {
  readonly append: boolean;
  readonly killPrivileges: boolean;
  readonly mayKeep?: boolean;
  readonly keepSize?: boolean;
  /** See FileSystem.writeBack. */
  readonly hold?: number | undefined;
}

/** How the shard hears of a write. */
interface Committing {
  readonly commit: (operation: Operation, context: RequestContext) => Promise<OperationAnswer>;
  /** An earlier process may have made this write already, so a refused empty write must not stop it. */
  readonly hasRepeats?: boolean;
}

/** What {@link FileData} works with. */
export interface FileDataOptions {
  readonly session: Pick<Session, 'view'>;
  readonly sink: ChunkSink;
  readonly source: ChunkSource;
  /** Bytes that `source` keeps in memory. */
  readonly cacheBytes?: number | undefined;
  /** Whether what was learned of a file may be cached now without asking. */
  readonly isCached: (node: NodeReference) => boolean;
  /** A file's attributes, when they are cached. Without it, no files are read ahead. */
  readonly cachedAttributes?: (node: NodeReference) => Attributes | undefined;
  /** Whether `session` answers questions about a file by itself, without the shard. */
  readonly isHeld?: (node: NodeReference) => boolean;
  /** Whether what is written to a file now is sent later, and the peers have room for it. */
  readonly isWrittenBehind?: (volume: VolumeRecord, node: NodeReference) => boolean;
  /** Where the bytes of a volume are has to be asked of the shard, whoever keeps it elsewhere. */
  readonly refresh?: (volume: VolumeNumber) => Promise<void>;
}

/**
 * Contents of files. When a write resolves, `commit` has told the shard where its bytes belong, or will when they
 * are durable.
 */
export class FileData {
  readonly #session: Pick<Session, 'view'>;
  readonly #sink: ChunkSink;
  readonly #source: ChunkSource;
  readonly #isCached: (node: NodeReference) => boolean;
  readonly #isHeld: FileDataOptions['isHeld'];
  readonly #isWrittenBehind: FileDataOptions['isWrittenBehind'];
  readonly #refresh: FileDataOptions['refresh'];
  readonly #extents = new ExtentCache();
  readonly #readers: Readers;
  readonly #moved = new MovedBytes();
  readonly #nextFiles: NextFiles;
  readonly #refused: RefusedWrites;
  #filesAhead = 0;

  constructor(options: FileDataOptions) {
    this.#session = options.session;
    this.#refused = new RefusedWrites(options.session);
    this.#sink = options.sink;
    this.#source = options.source;
    this.#readers = new Readers(options.cacheBytes);
    this.#isCached = options.isCached;
    this.#isHeld = options.isHeld;
    this.#isWrittenBehind = options.isWrittenBehind;
    this.#refresh = options.refresh;
    this.#nextFiles = new NextFiles((node) => options.cachedAttributes?.(node));
  }

  /** Runs a change of a file's contents that is not a write: truncation, allocation. */
  changing<T>(node: NodeReference, change: () => Promise<T>): Promise<T> {
    return this.#extents.changing(node, change);
  }

  /** Forgets where the bytes of a volume's files are. */
  forget(volume: VolumeNumber): void {
    this.#extents.forget(volume);
  }

  /** Up to `length` bytes from `offset`, in pieces that may be shared; fewer only at the end of file. */
  async read(
    volume: VolumeRecord,
    node: NodeReference,
    offset: number,
    length: number,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]> {
    if (!this.#isCached(node)) {
      const pieces = await this.#readOnce(volume, node, offset, length, context);
      // Reading ahead costs the shard another question. So it is left out at the start of a file and at its end.
      if (offset > 0 && lengthOf(pieces) === length) this.#readAhead(volume, node, offset, length);
      return pieces;
    }
    if (offset === 0) this.#readNextFiles(volume, node);
    const pieces: Uint8Array[] = [];
    let at = offset;
    while (at < offset + length) {
      const end = Math.min(offset + length, windowEnd(at));
      const part = await this.#readWindow(volume, node, at, end - at, context);
      pieces.push(...part);
      at += lengthOf(part);
      if (at < end) break; // the end of the file
    }
    this.#readers.reached(offset, at);
    if (at === offset + length) this.#readAhead(volume, node, offset, length);
    return pieces;
  }

  /** See FreezeBytes. */
  freeze(
    volume: VolumeRecord,
    node: NodeReference,
    offset: number,
    length: number,
  ): Promise<FrozenBytes> {
    return this.#ask(volume, node, { from: offset, to: offset + length });
  }

  /** See ReadFrozen. */
  readFrozen(
    { size, extents }: FrozenBytes,
    offset: number,
    length: number,
  ): Promise<readonly Uint8Array[]> {
    return bytesBetween(this.#source, extents, offset, Math.min(offset + length, size));
  }

  #readAhead(volume: VolumeRecord, node: NodeReference, offset: number, length: number): void {
    const ahead = this.#readers.read(node, offset, length);
    if (ahead === undefined) return;
    void this.#bringAhead(volume, node, ahead);
    // A holder gets its extents many at a time, and its writes drop the windows.
    if (ahead.to - ahead.from >= WINDOW_BYTES && this.#isCached(node) && !this.#isHeld?.(node))
      this.#fetchWindowsAhead(volume, node, ahead, this.#extents.get(node, offset)?.size ?? 0);
  }

  /** Fetches the windows of a stretch and of the next one together, so that chunks do not wait for a round trip to the shard. */
  #fetchWindowsAhead(
    volume: VolumeRecord,
    node: NodeReference,
    { from, to }: Stretch,
    size: number,
  ): void {
    const end = Math.min(size, to + (to - from));
    for (let at = windowEnd(from); at < end; at += WINDOW_BYTES) {
      if (this.#extents.get(node, at) === undefined)
        this.#fetchWindow(volume, node, at).catch(leaveRefusal);
    }
  }

  /** Questions that are sent together cost much less than one after the other: they share a message, and the leader's call to its quorum. */
  #readNextFiles(volume: VolumeRecord, node: NodeReference): void {
    // A holder has the extents, but not the chunks. Its databases read their headers again and again.
    if (!this.#nextFiles.read(node) && this.#isHeld?.(node) === true) return;
    if (this.#extents.has(node)) return;
    const to = this.#readers.wantOnlyHeaders ? HEADER_BYTES : SMALL_FILE_BYTES_MAX;
    // Large files that are read again and again may be databases, whose writes drop their windows.
    const frontBytes = this.#readers.has(node) ? undefined : to;
    for (const next of this.#nextFiles.after(node, frontBytes)) {
      if (this.#filesAhead >= FILES_AHEAD_MAX || this.#extents.has(next)) continue;
      this.#filesAhead += 1;
      void this.#bringAhead(volume, next, { from: 0, to }).finally(() => {
        this.#filesAhead -= 1;
      });
    }
  }

  /** Asks the shard where the bytes are, every time. */
  async #readOnce(
    volume: VolumeRecord,
    node: NodeReference,
    offset: number,
    length: number,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]> {
    const wanted = { from: offset, to: offset + length };
    const found = await this.#ask(volume, node, wanted, context.signal);
    return this.#bytesOf(volume, node, found, wanted, context);
  }

  /** Reads within one window, whose extents are kept. */
  async #readWindow(
    volume: VolumeRecord,
    node: NodeReference,
    offset: number,
    length: number,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]> {
    const known = this.#extents.get(node, offset);
    // A database reads a page and writes another, and each write would cost a whole window.
    if (known === undefined && (this.#isHeld?.(node) === true || this.#extents.skipsWindow(node)))
      return this.#readOnce(volume, node, offset, length, context);
    const found = known ?? (await this.#fetchWindow(volume, node, offset, context.signal));
    return this.#bytesOf(volume, node, found, { from: offset, to: offset + length }, context);
  }

  /** Reads from where the bytes were found, or else from where the shard has them now. */
  #bytesOf(
    volume: VolumeRecord,
    node: NodeReference,
    found: ExtentWindow,
    wanted: Stretch,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]> {
    const read = ({ size, extents }: ExtentWindow): Promise<readonly Uint8Array[]> =>
      bytesBetween(
        this.#source,
        extents,
        wanted.from,
        Math.min(wanted.to, size),
        context.doneReading,
      );
    return this.#moved.read(read(found), async () => {
      await this.#refresh?.(node.volume);
      this.#extents.outdate(node);
      const now = await this.#ask(volume, node, wanted, context.signal);
      // Files are repacked many at a time, and each would have to find that out by itself.
      if (hasOtherChunks(now.extents, found.extents)) this.#extents.forget(node.volume);
      return read(now);
    });
  }

  #fetchWindow(
    volume: VolumeRecord,
    node: NodeReference,
    offset: number,
    signal?: AbortSignal,
  ): Promise<ExtentWindow> {
    const whole = { from: windowEnd(offset) - WINDOW_BYTES, to: windowEnd(offset) };
    const ask = () => this.#ask(volume, node, whole, signal);
    // A recall may have come since the read began.
    return this.#isCached(node) ? this.#extents.fetch(node, offset, ask, signal) : ask();
  }

  async #ask(
    volume: VolumeRecord,
    { ino }: NodeReference,
    { from, to }: Stretch,
    signal?: AbortSignal,
  ): Promise<ExtentWindow> {
    const view = { view: 'extents', ino, offset: from, length: to - from } as const;
    const { extents, attributes } = await this.#session.view(addressOf(volume), view, signal);
    return { size: attributes.size, extents };
  }

  /**
   * Has bytes brought into memory. Whoever reads them later is told of a failure; nobody waits now. Chunks never change, so
   * they may be cached even while the file's extents may not.
   */
  async #bringAhead(
    volume: VolumeRecord,
    node: NodeReference,
    { from, to }: Stretch,
  ): Promise<void> {
    try {
      for (let at = from; at < to; at = windowEnd(at)) {
        const part = { from: at, to: Math.min(to, windowEnd(at)) };
        const known = this.#isCached(node) ? this.#extents.get(node, at) : undefined;
        const { size, extents } =
          known ??
          (this.#isCached(node) && to - from >= WORTH_A_WINDOW_BYTES
            ? await this.#fetchWindow(volume, node, at)
            : await this.#ask(volume, node, part));
        if (at >= size) return;
        bringAhead(this.#source, extents, at, to);
      }
    } catch (error) {
      leaveRefusal(error);
    }
  }

  /**
   * Writes all pieces at their offsets, or (`append`) at those from the end of file on, and has `commit`
   * tell the shard; small ones ride in the log. Resolves with the shard's answer.
   */
  async write(
    volume: VolumeRecord,
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    options: WriteOptions & Committing,
    context: RequestContext,
  ): Promise<OperationAnswer> {
    if (pieces.some(({ offset, bytes }) => offset + bytes.length > LIMITS.fileBytesMax))
      throw new HoldfastError('EFBIG');
    const { commit, append, killPrivileges, keepSize = false, mayKeep = false } = options;
    const plain = { op: 'write-extents', ino: node.ino, append, killPrivileges } as const;
    // A copy that the library makes must take no more room than its original.
    const claimsBlocks = !append && !keepSize && context.requestId !== 0 && isBlockClaim(pieces);
    for (let anew = 0; ; anew++) {
      let extents = this.#withoutChunks(volume, node, pieces, mayKeep);
      if (extents === undefined) {
        if (options.hold !== undefined && this.#refused.isAtQuota(node.volume))
          await this.#refused.checkRoom(addressOf(volume), node, pieces, context);
        // Small stores leave no chunks, and a full disk takes them while it refuses an empty write.
        const needsChunks = pieces.some(({ bytes }) => bytes.length > LIMITS.inlineBytesMax);
        if (needsChunks && options.hasRepeats !== true && this.#refused.isRefusing(node.volume))
          await this.#refused.checkShard(node.volume, () =>
            commit({ ...plain, extents: [] }, { ...context, requestId: 0 }),
          );
        extents = (
          await Promise.all(pieces.map((piece) => this.#store(volume, piece, context)))
        ).flat();
      }
      const operation = {
        ...plain,
        extents,
        ...(keepSize && { keepSize }),
        ...(claimsBlocks && { claimsBlocks }),
      };
      try {
        return await this.#extents.changing(node, () => commit(operation, context));
      } catch (error) {
        if (!(error instanceof HoldfastError)) throw error;
        this.#refused.note(node.volume, error.code, { isMapped: keepSize });
        if (error.code !== 'CHUNK_FREED') throw error;
        // It took long until now: peers may have deleted them, and nothing of this command was done.
        const before = fenceOf(error.detail);
        if (before === 0 && anew >= ANEW_MAX) throw error;
        this.#sink.fenced(before);
      }
    }
  }

  /** The extents of one piece that gets no chunk of its own. */
  #withoutChunks(
    volume: VolumeRecord,
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    mayKeep: boolean,
  ): ExtentWrite[] | undefined {
    const [piece] = pieces;
    if (piece === undefined || pieces.length > 1) return undefined;
    const { length } = piece.bytes;
    const isSmall =
      length <= LIMITS.inlineBytesMax ||
      (length <= GATHERED_BYTES_MAX && this.#isWrittenBehind?.(volume, node) === true);
    return isSmall ? inlineExtents(piece, mayKeep) : undefined;
  }

  async #store(
    volume: VolumeRecord,
    { offset, bytes }: PlacedBytes,
    context: RequestContext,
  ): Promise<ExtentWrite[]> {
    if (bytes.length <= LIMITS.inlineBytesMax) return inlineExtents({ offset, bytes });
    const parts: Promise<ExtentWrite>[] = [];
    for (let at = 0; at < bytes.length; at += LIMITS.chunkBytesMax) {
      parts.push(
        this.#storeChunk(
          volume,
          offset + at,
          bytes.subarray(at, at + LIMITS.chunkBytesMax),
          context,
        ),
      );
    }
    return Promise.all(parts);
  }

  async #storeChunk(
    volume: VolumeRecord,
    offset: number,
    bytes: Uint8Array,
    context: RequestContext,
  ): Promise<ExtentWrite> {
    const { chunk, chunkLength } = await this.#sink.write(bytes, volume, context.signal);
    return {
      offset,
      length: bytes.length,
      source: { kind: 'chunk', chunk, chunkOffset: 0, chunkLength },
    };
  }
}

/** Extents that have their bytes in them. */
function inlineExtents({ offset, bytes }: PlacedBytes, mayKeep = false): ExtentWrite[] {
  // A copy: it may be sent when the caller has its buffer back.
  const own = mayKeep ? bytes : Buffer.from(bytes);
  const extents: ExtentWrite[] = [];
  let at = 0;
  do {
    const part = own.subarray(at, at + LIMITS.inlineBytesMax);
    const source = { kind: 'inline', bytes: part } as const;
    extents.push({ offset: offset + at, length: part.length, source });
    at += part.length;
  } while (at < own.length);
  return extents;
}

/** Where the window of a file ends that holds an offset. */
function windowEnd(offset: number): number {
  return (Math.floor(offset / WINDOW_BYTES) + 1) * WINDOW_BYTES;
}

function lengthOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0);
}

/** Where a volume's metadata is. */
export function addressOf(volume: VolumeRecord): VolumeAddress {
  return { shard: volume.shard, volume: volume.number };
}
