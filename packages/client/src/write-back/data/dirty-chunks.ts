/** Stores chunks in the background, once their bytes are journaled on this host. */

import { type ChunkWriter, type CopyPolicy, rewritePolicy } from '@holdfast/chunks';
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
import { Semaphore } from '@holdfast/runtime';
import { BodyBuffers } from '@holdfast/wire';
import type { ChunkSource } from '../../file-system/extent-bytes.ts';
import type { ChunkSink } from '../../file-system/file-data.ts';
import { ChunkFiles } from '../journal/chunk-files.ts';
import { type ChunkNote, checksumOf, GrowingChecksums } from './chunk-checksums.ts';
import { WriteThrottle } from './throttle.ts';

/** Limit on chunks being stored at once. A peer receives more while it flushes several together. */
const STORING_MAX = 16;

/** Size of a chunk that several writes fill. Larger ones cost the peers no less for each byte. */
export const GROWN_BYTES_MAX = 2 ** 20;

/** A chunk that is filled gradually. It is readable at once, and stored when it is closed. */
export interface GrowingChunk {
  readonly chunk: ChunkId;
  /** Journals consecutive parts at an offset. If false, the write must not be acknowledged. */
  put(offset: number, parts: readonly Uint8Array[]): boolean;
  /** Call once. The chunk keeps its first `length` bytes, and is discarded if that is 0. */
  close(length: number): void;
}

/** A chunk whose bytes this host keeps until they are stored. */
interface DirtyChunk {
  readonly bytes: Uint8Array;
  /** See blockChecksums. */
  readonly checksums: readonly number[];
  readonly policy: CopyPolicy;
  /** Whether the write was acknowledged. If not, its program waits until the chunk is stored. */
  readonly usesReservation: boolean;
  /** Resolves with the id under which it is stored. */
  stored: Promise<ChunkId>;
  hasFailed: boolean;
  /**
   * Counts the users of `bytes`: the map of dirty chunks, and connections that are sending them.
   */
  readers: number;
}

/** What {@link DirtyChunks} works with. */
export interface DirtyChunksOptions {
  /** Where bytes are journaled, best on tmpfs. Without it, each write waits until it is stored. */
  readonly directory: string | undefined;
  readonly writer: Pick<
    ChunkWriter,
    'write' | 'store' | 'newChunk' | 'hasAmpleSpace' | 'isShort' | 'fenced'
  >;
  /** Reads chunks that are already stored. */
  readonly source: ChunkSource;
  /** Told of each read of a stored chunk, but not of what is fetched ahead. */
  readonly onRead?: ((chunk: ChunkId) => void) | undefined;
  /** Whether a volume uses write-back. If not, its bytes are stored at once. */
  readonly isWriteBack: (volume: VolumeRecord) => boolean;
  /** As Volumes.policyOf. Returns a promise only if the policy has to be fetched. */
  readonly policyOf: (volume: VolumeNumber) => CopyPolicy | Promise<CopyPolicy>;
  /** ChangeLog.chunkNotes of an earlier process. */
  readonly notes: ReadonlyMap<ChunkId, ChunkNote>;
  /** Milliseconds of a clock that never goes back; by default that of the process. */
  readonly nowMs?: () => number;
}

/**
 * Write-back of file contents. A write returns once its bytes are journaled on this host, and they
 * go to the replicas several chunks at a time. No shard learns of a chunk before it is durable; see
 * {@link durable}.
 */
export class DirtyChunks implements ChunkSink, ChunkSource {
  /** The path of a corrupt chunk that an earlier process has left. If set, no step may be sent. */
  readonly damage: string | undefined;
  readonly #options: DirtyChunksOptions;
  readonly #dirty = new Map<ChunkId, DirtyChunk>();
  readonly #growing = new Map<ChunkId, { memory: Uint8Array; checksums: GrowingChecksums }>();
  readonly #files: ChunkFiles | undefined;
  readonly #buffers = new BodyBuffers();
  readonly #storing = new Semaphore(STORING_MAX, LIMITS.dirtyBytesMax);
  /**
   * One throttle for each `minReplicas`, so chunks that lack peers do not block those needing
   * fewer.
   */
  readonly #windows = new Map<number, WriteThrottle>();
  #dirtyBytes = 0;
  /** Throttled writers, each with the `minReplicas` of its chunk. */
  readonly #waiting = new Map<PromiseWithResolvers<void>, number>();

  /** Resumes storing the chunks that an earlier process has journaled. */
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
      // No step refers to this chunk, so nothing else would drop it.
      const drop = (): void => this.#drop(chunk);
      if (!options.notes.has(chunk)) stored.then(drop, drop);
    }
  }

  /** Bytes that are not stored yet. */
  get dirtyBytes(): number {
    return this.#dirtyBytes;
  }

  /** Whether a write may be acknowledged now, before any peer has its bytes. */
  usesWriteBack(volume: VolumeRecord, policy: CopyPolicy = volume.policy): boolean {
    const { writer, isWriteBack } = this.#options;
    return isWriteBack(volume) && writer.hasAmpleSpace(policy);
  }

  /**
   * Like {@link ChunkSink.write}, but under write-back it resolves once the bytes are journaled.
   */
  async write(
    bytes: Uint8Array,
    volume: VolumeRecord,
    signal?: AbortSignal,
  ): Promise<{ chunk: ChunkId; chunkLength: number }> {
    // The policy in the record may be out of date.
    const policy = this.#options.policyOf(volume.number);
    if (!(policy instanceof Promise)) return this.#write(bytes, volume, policy, signal);
    // Copy, since the caller may reuse its buffer. If the volume is gone, its shard will say so.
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
    if (this.#files === undefined || !this.usesWriteBack(volume, policy))
      return writer.write(bytes, policy, signal);
    // Copy before any wait, because the caller may reuse its buffer once it has the promise.
    const own = this.#buffers.copyOf(bytes);
    const chunk = writer.newChunk(policy);
    await this.#waitForMemory(own.length, policy, signal);
    // Check again: the space reservation covers the dirty chunks, not all writers queued after
    // them.
    const isNoted = writer.hasAmpleSpace(policy) && this.#files.add({ chunk, bytes: own, policy });
    const { stored } = this.#add(chunk, own, policy, isNoted);
    if (isNoted) return { chunk, chunkLength: own.length };
    try {
      return { chunk: await stored, chunkLength: own.length };
    } finally {
      this.#drop(chunk);
    }
  }

  /**
   * Begins a chunk once {@link GROWN_BYTES_MAX} more bytes may be dirty. Returns undefined if no
   * write can be acknowledged early now. Throws the error that keeps other chunks from being
   * stored, and EINTR.
   */
  async grow(volume: VolumeNumber, signal?: AbortSignal): Promise<GrowingChunk | undefined> {
    const { writer, policyOf } = this.#options;
    const policy = await policyOf(volume);
    if (this.#files === undefined || !writer.hasAmpleSpace(policy)) return undefined;
    const chunk = writer.newChunk(policy);
    await this.#waitForMemory(GROWN_BYTES_MAX, policy, signal);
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
      return writer.hasAmpleSpace(policy) && file.write(memory.subarray(offset, end), offset);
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
    // Copy, because the memory may be reused for another chunk before the reader is done.
    if (bytes !== undefined)
      return [Uint8Array.prototype.slice.call(bytes, offset, offset + length)];
    this.#options.onRead?.(chunk);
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

  /** The change log's notes for the dirty chunks that a step refers to. */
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
   * Waits until all chunks of an operation are durable, and returns the operation to send. A chunk
   * has another id in it if peers were down or full and it went elsewhere. Throws ENOSPC, and
   * outages, after which the call can be retried.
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

  /** Whether peers' disks may be nearly full, so that acknowledged writes should avoid chunks. */
  get isShort(): boolean {
    return this.#options.writer.isShort;
  }

  /** Makes acknowledged bytes durable as one chunk. If they `areSynced`, it gets two copies or is refused with CONFLICT. */
  async store(bytes: Uint8Array, volume: VolumeNumber, areSynced = false): Promise<ChunkId> {
    const { writer, policyOf } = this.#options;
    const policy = await policyOf(volume);
    return writer.store(bytes, areSynced ? rewritePolicy(policy) : policy, {
      usesReservation: true,
      isUrgent: true,
    });
  }

  /** Drops the chunks of an operation that the shard has applied, or never will. */
  forget(operation: Operation): void {
    for (const chunk of chunksIn(operation)) this.#drop(chunk);
  }

  #add(
    chunk: ChunkId,
    bytes: Uint8Array,
    policy: CopyPolicy,
    usesReservation: boolean,
    checksums: readonly number[] = blockChecksums(bytes),
  ): DirtyChunk {
    const stored = Promise.resolve(chunk);
    const dirty: DirtyChunk = {
      bytes,
      checksums,
      policy,
      usesReservation,
      stored,
      hasFailed: false,
      readers: 1,
    };
    this.#dirty.set(chunk, dirty);
    this.#begin(chunk, dirty);
    return dirty;
  }

  #begin(chunk: ChunkId, dirty: DirtyChunk): void {
    const { bytes, checksums, policy, usesReservation } = dirty;
    const { writer } = this.#options;
    dirty.hasFailed = false;
    dirty.readers += 1;
    // This is never called after a failure, because a connection may still be using the bytes.
    const onTaken = (): void => this.#unread(dirty);
    const storing = this.#storing.run(
      () => writer.store(bytes, policy, { chunk, checksums, usesReservation, onTaken }),
      { bytes: bytes.length },
    );
    dirty.stored = this.#windowOf(policy).count(bytes.length, storing);
    dirty.stored.then(
      (id) => {
        // A chunk stored under another id is still read by its first one, until it is committed.
        if (id === chunk) this.#drop(chunk);
        this.#wake();
      },
      (error: unknown) => {
        dirty.hasFailed = true;
        this.#fail(policy, error);
      },
    );
  }

  /**
   * Fails the throttled writers. One that needs fewer copies keeps waiting while chunks with its
   * policy are being stored.
   */
  #fail({ minReplicas }: CopyPolicy, error: unknown): void {
    for (const [{ reject }, needed] of this.#waiting)
      if (needed >= minReplicas || this.#windows.get(needed)?.isEmpty !== false) reject(error);
  }

  #windowOf({ minReplicas }: CopyPolicy): WriteThrottle {
    return this.#windows.getOrInsertComputed(
      minReplicas,
      () => new WriteThrottle(this.#options.nowMs),
    );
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

  /**
   * Waits until `bytes` more may be dirty, and counts them. Throws the error that keeps other
   * chunks from being stored, and EINTR.
   */
  async #waitForMemory(
    bytes: number,
    policy: CopyPolicy,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    while (this.#windowOf(policy).isFull || this.#dirtyBytes + bytes > LIMITS.dirtyBytesMax) {
      for (const [chunk, dirty] of this.#dirty) if (dirty.hasFailed) this.#begin(chunk, dirty);
      const freed = Promise.withResolvers<void>();
      const interrupt = (): void => freed.reject(new HoldfastError('EINTR'));
      this.#waiting.set(freed, policy.minReplicas);
      signal?.addEventListener('abort', interrupt, { once: true });
      try {
        await freed.promise;
      } finally {
        this.#waiting.delete(freed);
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
