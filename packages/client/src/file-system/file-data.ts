/** Reads and writes the contents of files. */
import {
  type Attributes,
  type ChunkId,
  type ExtentWrite,
  type FrozenBytes,
  gcWatermarkOf,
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
import type { WriteExtents } from '../write-back/steps.ts';
import { bringAhead, bytesBetween, type ChunkSource } from './extent-bytes.ts';
import { hasOtherChunks, MovedBytes } from './moved-bytes.ts';

/** Stores bytes as one chunk, which is durable on enough replicas before a shard refers to it. */
export interface ChunkSink {
  /** The caller may reuse the buffer as soon as the call has returned its promise. */
  write(
    bytes: Uint8Array,
    volume: VolumeRecord,
    signal?: AbortSignal,
  ): Promise<{ chunk: ChunkId; chunkLength: number }>;
  /**
   * The shard refused a chunk. `before` is the GC watermark in seconds, or 0 if that was not the
   * reason. Chunks created before it must no longer be referred to.
   */
  fenced(before: number): void;
}

/** Limit on rewrites of bytes whose chunks were freed for a reason other than the GC watermark. */
const REWRITES_MAX = 16;

/**
 * Writes of up to this many bytes share a chunk with the others in their batch. A chunk's overhead
 * on each replica equals that of several hundred KiB of data, and most programs write 64 or 128 KiB
 * at a time.
 */
const GATHERED_BYTES_MAX = 256 * 1024;

/**
 * A prefetch of at least this many bytes fetches the extents of a whole window. Smaller ones do
 * not, because a database often reads a few neighbouring pages, its windows have hundreds of
 * extents, and its next write drops them.
 */
const WORTH_A_WINDOW_BYTES = HEADER_BYTES;

/** Shorter writes are never worth a chunk of their own. */
const PAGE_BYTES = 4_096;

/** Limit on files that are being prefetched at once. */
const FILES_AHEAD_MAX = 64;

/**
 * The options of FileSystem.write. With `keepSize`, bytes beyond the end of the file are dropped.
 */
export interface WriteOptions {
  readonly append: boolean;
  readonly killPrivileges: boolean;
  readonly mayKeep?: boolean;
  readonly mayAppend?: () => Promise<boolean>;
  readonly keepSize?: boolean;
  /** See FileSystem.writeBack. */
  readonly delegationEpoch?: number | undefined;
}

/** How a write is committed to the shard. */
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
  /** Whether a file's metadata may be cached now. */
  readonly isCached: (node: NodeReference) => boolean;
  /**
   * A file's attributes, if they are cached. Without this option, no other files are prefetched.
   */
  readonly cachedAttributes?: (node: NodeReference) => Attributes | undefined;
  /** Whether `session` answers queries about a file locally, under a write delegation. */
  readonly isDelegated?: (node: NodeReference) => boolean;
  /** Whether a write to the file would use write-back now, and the peers have free space for it. */
  readonly usesWriteBack?: (volume: VolumeRecord, node: NodeReference) => boolean;
  /** Whether whole pages should go into chunks, because the shard's log is short of space and nothing moves them out of it. */
  readonly sparesLog?: (volume: VolumeRecord) => boolean;
  /** Drops a volume's extents from other caches, so that the next query goes to the shard. */
  readonly refresh?: (volume: VolumeNumber) => Promise<void>;
}

/**
 * Contents of files. When a write resolves, `commit` has sent its extents to the shard, or will
 * send them once the bytes are durable.
 */
export class FileData {
  readonly #session: Pick<Session, 'view'>;
  readonly #sink: ChunkSink;
  readonly #source: ChunkSource;
  readonly #isCached: (node: NodeReference) => boolean;
  readonly #isDelegated: FileDataOptions['isDelegated'];
  readonly #usesWriteBack: FileDataOptions['usesWriteBack'];
  readonly #sparesLog: FileDataOptions['sparesLog'];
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
    this.#isDelegated = options.isDelegated;
    this.#usesWriteBack = options.usesWriteBack;
    this.#sparesLog = options.sparesLog;
    this.#refresh = options.refresh;
    this.#nextFiles = new NextFiles((node) => options.cachedAttributes?.(node));
  }

  /** Runs a change of a file's contents that is not a write: truncation, allocation. */
  changing<T>(node: NodeReference, change: () => Promise<T>): Promise<T> {
    return this.#extents.changing(node, change);
  }

  /** Drops all cached extents. */
  emptyCache(): void {
    this.#extents.empty();
  }

  /** Drops the cached extents of a volume's files. */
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
      // A prefetch costs the shard another query, so skip it at the start and the end of a file.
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
    // Under a write delegation, extents arrive in bulk anyway, and writes drop the windows.
    if (ahead.to - ahead.from >= WINDOW_BYTES && this.#isCached(node) && !this.#isDelegated?.(node))
      this.#fetchWindowsAhead(volume, node, ahead, this.#extents.get(node, offset)?.size ?? 0);
  }

  /**
   * Fetches the windows of this range and the next together, so that chunk reads do not wait for a
   * round trip to the shard.
   */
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

  /**
   * Prefetches the files that will probably be read next. Concurrent queries cost much less than
   * consecutive ones, because they share a message and the leader's quorum check.
   */
  #readNextFiles(volume: VolumeRecord, node: NodeReference): void {
    // A write delegation has the extents, but not the chunks. Skip repeated reads under one,
    // because databases keep rereading their headers.
    if (!this.#nextFiles.read(node) && this.#isDelegated?.(node) === true) return;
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

  /** Reads with extents that are queried each time and not cached. */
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

  /** Reads within one window, whose extents are cached. */
  async #readWindow(
    volume: VolumeRecord,
    node: NodeReference,
    offset: number,
    length: number,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]> {
    const known = this.#extents.get(node, offset);
    // A database reads a page and writes another, and each write would cost a whole window.
    if (
      known === undefined &&
      (this.#isDelegated?.(node) === true || this.#extents.skipsWindow(node))
    )
      return this.#readOnce(volume, node, offset, length, context);
    const found = known ?? (await this.#fetchWindow(volume, node, offset, context.signal));
    return this.#bytesOf(volume, node, found, { from: offset, to: offset + length }, context);
  }

  /** Reads from the extents that were found. If the bytes have moved, queries the shard again. */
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
      // Files are repacked many at a time, so the volume's other cached extents may be old too.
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
   * Prefetches a range. Failures are ignored, because a later read reports them. Chunks never
   * change, so they may be cached even while the file's extents may not.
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
   * Writes the pieces at their offsets, which with `append` count from the end of the file, and
   * commits them. Small pieces go inline through the shard's log. Resolves with the shard's reply.
   */
  async write(
    volume: VolumeRecord,
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    options: WriteOptions & Committing,
    context: RequestContext,
  ): Promise<OperationAnswer> {
    refuseTooLong(pieces);
    const { commit, keepSize = false, mayKeep = false } = options;
    const writeOf = (extents: readonly ExtentWrite[]): WriteExtents =>
      operationOf(node, pieces, extents, options, context);
    for (let rewrites = 0; ; rewrites++) {
      let extents = this.#withoutChunks(volume, node, pieces, mayKeep);
      if (extents === undefined) {
        if (options.delegationEpoch !== undefined && this.#refused.isAtQuota(node.volume))
          await this.#refused.checkSpace(addressOf(volume), node, pieces, context);
        // Small stores leave no chunks, and a full disk takes them while it refuses an empty write.
        const needsChunks = pieces.some(({ bytes }) => bytes.length > LIMITS.inlineBytesMax);
        if (needsChunks && options.hasRepeats !== true && this.#refused.isRefusing(node.volume))
          await this.#refused.checkShard(node.volume, () =>
            commit(writeOf([]), { ...context, requestId: 0 }),
          );
        extents = (
          await Promise.all(pieces.map((piece) => this.#store(volume, piece, context)))
        ).flat();
      }
      const operation = writeOf(extents);
      try {
        return await this.#extents.changing(node, () => commit(operation, context));
      } catch (error) {
        if (!(error instanceof HoldfastError)) throw error;
        this.#refused.note(node.volume, error.code, { isMapped: keepSize });
        if (error.code !== 'CHUNK_FREED') throw error;
        // The commit came so late that peers may have deleted the chunks. It had no effect.
        const before = gcWatermarkOf(error.detail);
        if (before === 0 && rewrites >= REWRITES_MAX) throw error;
        this.#sink.fenced(before);
      }
    }
  }

  /**
   * Like {@link write}, for one small piece and a `commit` that does not wait. Returns undefined, and has done nothing, if the
   * piece needs a chunk or `commit` declines.
   */
  writeAtOnce<T>(
    volume: VolumeRecord,
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    options: WriteOptions,
    context: RequestContext,
    commit: (operation: WriteExtents) => T | undefined,
  ): T | undefined {
    refuseTooLong(pieces);
    const extents = this.#withoutChunks(volume, node, pieces, options.mayKeep === true);
    const answer = extents && commit(operationOf(node, pieces, extents, options, context));
    if (answer !== undefined) this.#extents.outdate(node);
    return answer;
  }

  /** Inline extents for a single piece that is too small for a chunk of its own; else undefined. */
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
      this.#goesIntoLog(volume, length) ||
      (length <= GATHERED_BYTES_MAX && this.#usesWriteBack?.(volume, node) === true);
    return isSmall ? inlineExtents(piece, mayKeep) : undefined;
  }

  #goesIntoLog(volume: VolumeRecord, length: number): boolean {
    if (length < PAGE_BYTES) return true;
    return length <= LIMITS.inlineBytesMax && this.#sparesLog?.(volume) !== true;
  }

  async #store(
    volume: VolumeRecord,
    { offset, bytes }: PlacedBytes,
    context: RequestContext,
  ): Promise<ExtentWrite[]> {
    if (this.#goesIntoLog(volume, bytes.length)) return inlineExtents({ offset, bytes });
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

function refuseTooLong(pieces: readonly PlacedBytes[]): void {
  if (pieces.some(({ offset, bytes }) => offset + bytes.length > LIMITS.fileBytesMax))
    throw new HoldfastError('EFBIG');
}

function operationOf(
  { ino }: NodeReference,
  pieces: readonly PlacedBytes[],
  extents: readonly ExtentWrite[],
  { append, killPrivileges, keepSize }: WriteOptions,
  { requestId }: RequestContext,
): WriteExtents {
  const write: WriteExtents = { op: 'write-extents', ino, append, killPrivileges, extents };
  if (extents.length === 0) return write;
  if (keepSize === true) return { ...write, keepSize };
  // A copy that the library makes must take no more space than its original.
  const claimsBlocks = !append && requestId !== 0 && isBlockClaim(pieces);
  return claimsBlocks ? { ...write, claimsBlocks } : write;
}

/** The same write, but at the end of the file. */
export function asAppend(write: Operation): Operation {
  if (write.op !== 'write-extents') return write;
  const { claimsBlocks: _claimsBlocks, ...plain } = write;
  const start = write.extents[0]?.offset ?? 0;
  const extents = write.extents.map((extent) => ({ ...extent, offset: extent.offset - start }));
  return { ...plain, append: true, extents };
}

/** Extents that contain their bytes. */
function inlineExtents({ offset, bytes }: PlacedBytes, mayKeep = false): ExtentWrite[] {
  // Copy the bytes, because they may be sent after the caller has reused its buffer.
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

/** The end of the window that contains a file offset. */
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
