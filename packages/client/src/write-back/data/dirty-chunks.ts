/** Stores chunks in the background, after their bytes were noted on this host. */

import type { ChunkWriter, CopyPolicy } from '@holdfast/chunks';
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import {
  type ChunkId,
  type ExtentWrite,
  HoldfastError,
  LIMITS,
  type Operation,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { Semaphore } from '@holdfast/waiting';
import { BodyBuffers } from '@holdfast/wire';
import type { ChunkSource } from '../../file-system/extent-bytes.ts';
import type { ChunkSink } from '../../file-system/file-data.ts';
import { ChunkFiles } from '../journal/chunk-files.ts';
import { type ChunkNote, checksumOf, GrowingChecksums } from './chunk-checksums.ts';
import { WriteThrottle } from './throttle.ts';

/** Chunks that are being stored at a time: a peer receives the next ones while it flushes several together. */
const STORING_MAX = 16;

/** Bytes of a chunk that is filled by several writes. Larger ones cost the peers no less for each byte. */
export const GROWN_BYTES_MAX = 2 ** 20;

/** A chunk that gets its bytes by and by. It can be read at once, and is stored when it is closed. */
export interface GrowingChunk {
  readonly chunk: ChunkId;
  /** Notes parts one behind the other, from an offset on. False: programs may not be told that they are written. */
  put(offset: number, parts: readonly Uint8Array[]): boolean;
  /** To be called once. It keeps its first `length` bytes; with 0 there is no such chunk. */
  close(length: number): void;
}

/** A chunk that programs were told is written. */
interface DirtyChunk {
  readonly bytes: Uint8Array;
  /** See blockChecksums. */
  readonly checksums: readonly number[];
  readonly policy: CopyPolicy;
  /** False: its program waits until it is stored after all. */
  readonly isPromised: boolean;
  /** Resolves with the id under which it is stored. */
  stored: Promise<ChunkId>;
  hasFailed: boolean;
  /** Who may still read `bytes`: this map, and connections on which they are sent. Zero: nobody. */
  readers: number;
}

/** What {@link DirtyChunks} works with. */
export interface DirtyChunksOptions {
  /** Where bytes are noted before programs are told, best on tmpfs; without it all are stored first. */
  readonly directory: string | undefined;
  readonly writer: Pick<
    ChunkWriter,
    'write' | 'store' | 'newChunk' | 'hasAmpleRoom' | 'isShort' | 'fenced'
  >;
  /** For chunks that are stored. */
  readonly source: ChunkSource;
  /** Whether changes of a volume are sent later: else the bytes might as well be stored at once. */
  readonly isBehind: (volume: VolumeRecord) => boolean;
  /** As Volumes.policyOf; a promise only when it has to be asked for. */
  readonly policyOf: (volume: VolumeNumber) => CopyPolicy | Promise<CopyPolicy>;
  /** ChangeLog.chunkNotes of an earlier process. */
  readonly notes: ReadonlyMap<ChunkId, ChunkNote>;
  /** Milliseconds of a clock that never goes back; by default that of the process. */
  readonly nowMs?: () => number;
}

/**
 * Contents that are written behind: a program goes on when its bytes are noted on this host, and they travel to
 * the replicas several chunks at a time. No shard hears of a chunk before it is durable: {@link durable}.
 */
export class DirtyChunks implements ChunkSink, ChunkSource {
  /** The path of a chunk that an earlier process has left, and that is not what programs wrote. No step may be sent then. */
  readonly damage: string | undefined;
  readonly #options: DirtyChunksOptions;
  readonly #dirty = new Map<ChunkId, DirtyChunk>();
  readonly #growing = new Map<ChunkId, { memory: Uint8Array; checksums: GrowingChecksums }>();
  readonly #files: ChunkFiles | undefined;
  readonly #buffers = new BodyBuffers();
  readonly #storing = new Semaphore(STORING_MAX, LIMITS.dirtyBytesMax);
  /** By `minReplicas`: chunks that lack peers must not stop those that need fewer. */
  readonly #windows = new Map<number, WriteThrottle>();
  #dirtyBytes = 0;
  /** Programs that wait for room, with the `minReplicas` of what they write. */
  readonly #waiting = new Map<PromiseWithResolvers<void>, number>();

  /** Goes on with what an earlier process has noted and not stored. */
  constructor(options: DirtyChunksOptions) {
    this.#options = options;
    const { directory } = options;
    this.#files = directory === undefined ? undefined : new ChunkFiles(directory);
    for (const found of this.#files?.found(options.notes) ?? []) {
      if ('damaged' in found) {
        this.damage = found.damaged;
        continue;
      }
      const { chunk, bytes, policy } = found;
      this.#dirtyBytes += bytes.length;
      const { stored } = this.#add(chunk, bytes, policy, true);
      // No step names it, so nobody will say that it can be forgotten.
      const drop = (): void => this.#drop(chunk);
      if (!options.notes.has(chunk)) stored.then(drop, drop);
    }
  }

  /** Bytes that are not stored yet. */
  get dirtyBytes(): number {
    return this.#dirtyBytes;
  }

  /** Whether a program may be told now that bytes are written which no peer has yet. */
  isWrittenBehind(volume: VolumeRecord, policy: CopyPolicy = volume.policy): boolean {
    const { writer, isBehind } = this.#options;
    return this.#files !== undefined && isBehind(volume) && writer.hasAmpleRoom(policy);
  }

  /** As {@link ChunkSink.write}: but the bytes need only be noted here, while the volume's changes are sent later. */
  async write(
    bytes: Uint8Array,
    volume: VolumeRecord,
    signal?: AbortSignal,
  ): Promise<{ chunk: ChunkId; chunkLength: number }> {
    // Not that of the record, which may be of any age.
    const policy = this.#options.policyOf(volume.number);
    if (!(policy instanceof Promise)) return this.#write(bytes, volume, policy, signal);
    // The caller may use its buffer again meanwhile. That a volume is gone is for its shard to say.
    const own = Uint8Array.prototype.slice.call(bytes);
    return this.#write(own, volume, await policy.catch(() => volume.policy), signal);
  }

  async #write(
    bytes: Uint8Array,
    volume: VolumeRecord,
    policy: CopyPolicy,
    signal: AbortSignal | undefined,
  ): Promise<{ chunk: ChunkId; chunkLength: number }> {
    const { writer } = this.#options;
    if (this.#files === undefined || !this.isWrittenBehind(volume, policy))
      return writer.write(bytes, policy, signal);
    // Before anything is waited for: the caller may use its buffer again as soon as it has the promise.
    const own = this.#buffers.copyOf(bytes);
    const chunk = writer.newChunk(policy);
    await this.#room(own.length, policy, signal);
    // Asked again: what peers have set aside is for the dirty chunks, and not for all who waited behind them.
    const isNoted = writer.hasAmpleRoom(policy) && this.#files.add({ chunk, bytes: own, policy });
    const { stored } = this.#add(chunk, own, policy, isNoted);
    if (isNoted) return { chunk, chunkLength: own.length };
    try {
      return { chunk: await stored, chunkLength: own.length };
    } finally {
      this.#drop(chunk);
    }
  }

  /**
   * Begins a chunk, when {@link GROWN_BYTES_MAX} more bytes may be dirty. Undefined: nothing can be promised now. Throws what
   * keeps other chunks from being stored, and EINTR.
   */
  async grow(volume: VolumeNumber, signal?: AbortSignal): Promise<GrowingChunk | undefined> {
    const { writer, policyOf } = this.#options;
    const policy = await policyOf(volume);
    if (this.#files === undefined || !writer.hasAmpleRoom(policy)) return undefined;
    const chunk = writer.newChunk(policy);
    await this.#room(GROWN_BYTES_MAX, policy, signal);
    const file = this.#files.grow(chunk, policy);
    if (file === undefined) {
      this.#freed(GROWN_BYTES_MAX);
      return undefined;
    }
    const memory = this.#buffers.take(GROWN_BYTES_MAX);
    const checksums = new GrowingChecksums();
    this.#growing.set(chunk, { memory, checksums });
    const put = (offset: number, parts: readonly Uint8Array[]): boolean => {
      let end = offset;
      for (const part of parts) {
        memory.set(part, end);
        end += part.length;
      }
      return writer.hasAmpleRoom(policy) && file.write(memory.subarray(offset, end), offset);
    };
    const close = (length: number): void => {
      const bytes = this.#buffers.shortened(memory, length);
      file.close(bytes);
      this.#growing.delete(chunk);
      if (length > 0) this.#add(chunk, bytes, policy, true, checksums.of(bytes));
      this.#freed(GROWN_BYTES_MAX - length);
    };
    return { chunk, put, close };
  }

  /** As {@link ChunkSink.fenced}. */
  fenced(before: number): void {
    this.#options.writer.fenced(before);
  }

  /** As {@link ChunkSource.read}. */
  async read(
    chunk: ChunkId,
    chunkLength: number,
    offset: number,
    length: number,
    done?: Promise<void>,
  ): Promise<readonly Uint8Array[]> {
    const bytes = this.#bytesOf(chunk);
    // A copy: the memory may serve another chunk before the reader is done.
    if (bytes !== undefined)
      return [Uint8Array.prototype.slice.call(bytes, offset, offset + length)];
    return this.#options.source.read(chunk, chunkLength, offset, length, done);
  }

  /** As {@link ChunkSource.ahead}. */
  ahead(chunk: ChunkId, chunkLength: number, offset: number, length: number): void {
    if (this.#bytesOf(chunk) === undefined)
      this.#options.source.ahead(chunk, chunkLength, offset, length);
  }

  #bytesOf(chunk: ChunkId): Uint8Array | undefined {
    return this.#dirty.get(chunk)?.bytes ?? this.#growing.get(chunk)?.memory;
  }

  /** For the change log: of the chunks that a step names, those that wait here. */
  notesOf(operation: Operation): readonly ChunkNote[] {
    if (operation.op !== 'write-extents') return [];
    return operation.extents.flatMap(({ source }) => {
      if (source.kind !== 'chunk') return [];
      const { chunk, chunkLength: length } = source;
      const growing = this.#growing.get(chunk);
      const blocks =
        growing?.checksums.of(growing.memory.subarray(0, length)) ??
        this.#dirty.get(chunk)?.checksums;
      return blocks === undefined ? [] : [{ chunk, length, checksum: checksumOf(blocks) }];
    });
  }

  /**
   * Resolves when all chunks that an operation names are durable, with the operation as the shard is to hear it:
   * peers may have been down or full, so that a chunk went elsewhere under another id. Throws outages, after which
   * it can be tried again, and ENOSPC.
   */
  async durable(operation: Operation): Promise<Operation> {
    const ids = new Map<ChunkId, ChunkId>();
    for (const chunk of chunksIn(operation)) {
      if (this.#growing.has(chunk)) throw new HoldfastError('INTERNAL', 'the chunk is not closed');
      const dirty = this.#dirty.get(chunk);
      if (dirty === undefined) continue;
      if (dirty.hasFailed) this.#begin(chunk, dirty);
      const id = await dirty.stored;
      if (id !== chunk) ids.set(chunk, id);
    }
    return ids.size === 0 ? operation : renamed(operation, ids);
  }

  /** Whether the disks of peers may be nearly full: what a program was told of had better need no chunk. */
  get isShort(): boolean {
    return this.#options.writer.isShort;
  }

  /** Makes bytes durable that programs were told of. */
  async store(bytes: Uint8Array, volume: VolumeNumber): Promise<ChunkId> {
    const { writer, policyOf } = this.#options;
    return writer.store(bytes, await policyOf(volume), { isPromised: true });
  }

  /** The shard knows of an operation, or never will: nothing is kept for it. */
  forget(operation: Operation): void {
    for (const chunk of chunksIn(operation)) this.#drop(chunk);
  }

  #add(
    chunk: ChunkId,
    bytes: Uint8Array,
    policy: CopyPolicy,
    isPromised: boolean,
    checksums: readonly number[] = blockChecksums(bytes),
  ): DirtyChunk {
    const stored = Promise.resolve(chunk);
    const dirty: DirtyChunk = {
      bytes,
      checksums,
      policy,
      isPromised,
      stored,
      hasFailed: false,
      readers: 1,
    };
    this.#dirty.set(chunk, dirty);
    this.#begin(chunk, dirty);
    return dirty;
  }

  #begin(chunk: ChunkId, dirty: DirtyChunk): void {
    const { bytes, checksums, policy, isPromised } = dirty;
    const { writer } = this.#options;
    dirty.hasFailed = false;
    dirty.readers += 1;
    // After a failure this is never called: a connection may hold on to the bytes.
    const onTaken = (): void => this.#unread(dirty);
    const storing = this.#storing.run(
      () => writer.store(bytes, policy, { chunk, checksums, isPromised, onTaken }),
      { bytes: bytes.length },
    );
    dirty.stored = this.#windowOf(policy).count(bytes.length, storing);
    dirty.stored.then(
      (id) => {
        // Under another id it is still asked for by the first one, until the shard knows better.
        if (id === chunk) this.#drop(chunk);
        this.#wake();
      },
      (error: unknown) => {
        dirty.hasFailed = true;
        this.#fail(policy, error);
      },
    );
  }

  /** Fails the writers that wait for room. One that needs fewer copies waits on while chunks of its kind are being stored. */
  #fail({ minReplicas }: CopyPolicy, error: unknown): void {
    for (const [{ reject }, needed] of this.#waiting)
      if (needed >= minReplicas || this.#windows.get(needed)?.isEmpty !== false) reject(error);
  }

  #windowOf({ minReplicas }: CopyPolicy): WriteThrottle {
    const window = this.#windows.get(minReplicas) ?? new WriteThrottle(this.#options.nowMs);
    this.#windows.set(minReplicas, window);
    return window;
  }

  #drop(chunk: ChunkId): void {
    const dirty = this.#dirty.get(chunk);
    if (dirty === undefined) return;
    this.#dirty.delete(chunk);
    this.#files?.remove({ chunk, bytes: dirty.bytes, policy: dirty.policy });
    this.#unread(dirty);
    this.#freed(dirty.bytes.length);
  }

  #freed(bytes: number): void {
    this.#dirtyBytes -= bytes;
    this.#wake();
  }

  #wake(): void {
    for (const { resolve } of this.#waiting.keys()) resolve();
  }

  #unread(dirty: DirtyChunk): void {
    dirty.readers -= 1;
    if (dirty.readers === 0) this.#buffers.release(dirty.bytes);
  }

  /** Resolves when so many more bytes may be dirty, and counts them. Throws what keeps the others from being stored, and EINTR. */
  async #room(bytes: number, policy: CopyPolicy, signal: AbortSignal | undefined): Promise<void> {
    while (this.#windowOf(policy).isFull || this.#dirtyBytes + bytes > LIMITS.dirtyBytesMax) {
      for (const [chunk, dirty] of this.#dirty) if (dirty.hasFailed) this.#begin(chunk, dirty);
      const room = Promise.withResolvers<void>();
      const interrupt = (): void => room.reject(new HoldfastError('EINTR'));
      this.#waiting.set(room, policy.minReplicas);
      signal?.addEventListener('abort', interrupt, { once: true });
      try {
        await room.promise;
      } finally {
        this.#waiting.delete(room);
        signal?.removeEventListener('abort', interrupt);
      }
    }
    this.#dirtyBytes += bytes;
  }
}

function* chunksIn(operation: Operation): Generator<ChunkId> {
  if (operation.op === 'batch') for (const step of operation.steps) yield* chunksIn(step.operation);
  if (operation.op !== 'write-extents') return;
  for (const { source } of operation.extents) if (source.kind === 'chunk') yield source.chunk;
}

function renamed(operation: Operation, ids: ReadonlyMap<ChunkId, ChunkId>): Operation {
  if (operation.op === 'batch') {
    const steps = operation.steps.map((step) => {
      return { ...step, operation: renamed(step.operation, ids) as typeof step.operation };
    });
    return { ...operation, steps };
  }
  if (operation.op !== 'write-extents') return operation;
  const extents = operation.extents.map((extent): ExtentWrite => {
    const { source } = extent;
    const chunk = source.kind === 'chunk' ? ids.get(source.chunk) : undefined;
    return source.kind === 'chunk' && chunk !== undefined
      ? { ...extent, source: { ...source, chunk } }
      : extent;
  });
  return { ...operation, extents };
}
