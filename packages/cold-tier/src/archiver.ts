/** Moves this peer's unused copies to the bucket, and brings them back. */

import { type ArchiveTask, type DiskSet, stubIn } from '@holdfast/chunk-store';
import { type ChunkId, codeOf, type PeerNumber } from '@holdfast/protocol';
import { forEachOf, type OnFailure } from '@holdfast/runtime';
import type { ChunkBucket } from './objects/chunk-bucket.ts';

/** Chunks that travel at a time. Reads need the other connections. */
const CHUNKS_IN_FLIGHT = 4;

/** What {@link Archiver} works with. */
export interface ArchiverParts {
  readonly self: PeerNumber;
  readonly store: Pick<DiskSet, 'archiving' | 'read' | 'entry'>;
  /** The running peers that a chunk belongs on, in the order of the map. */
  readonly replicasOf: (chunk: ChunkId) => readonly PeerNumber[];
  /** The first bytes of a chunk from another peer. Throws as `chunk.read`. */
  readonly readFrom: (peer: PeerNumber, chunk: ChunkId, length: number) => Promise<Uint8Array>;
  /** Throws unless the bucket of the pass is still that of the cluster. */
  readonly confirmBucket: () => Promise<void>;
  /** Gives an erasure-coded chunk its copies again. */
  readonly toCopies: (chunk: ChunkId) => Promise<void>;
  /** Told of a chunk that could not be moved. */
  readonly failed: OnFailure;
}

type ArchiveBucket = Pick<ChunkBucket, 'keep' | 'has' | 'read'>;

/**
 * Bytes are replaced by a stub only after some peer has read the object back, and this one has seen that it is there. Nothing is
 * recorded: after a crash the copy is due again, and each step can be repeated.
 */
export class Archiver {
  readonly #parts: ArchiverParts;
  /** A chunk has found no space, so this pass downloads no more. */
  #isFull = false;
  /** The bucket may not be the cluster's any more, so this pass uploads no more. */
  #isUnconfirmed = false;

  constructor(parts: ArchiverParts) {
    this.#parts = parts;
  }

  /**
   * Goes once through all copies, and resolves to the milliseconds that it took to find what is due. A chunk that fails waits for
   * the next pass. Throws BUCKET_FAILED, which all would meet. Unless `mayArchive`, it only brings chunks back.
   */
  async pass(
    bucket: ArchiveBucket,
    { nowMs, mayArchive }: { readonly nowMs: number; readonly mayArchive: boolean },
    signal: AbortSignal,
  ): Promise<number> {
    this.#isFull = false;
    this.#isUnconfirmed = false;
    let [searchMs, fromMs] = [0, performance.now()];
    for await (const tasks of this.#parts.store.archiving.due(nowMs / 1000)) {
      searchMs += performance.now() - fromMs;
      if (signal.aborted) break;
      await this.#moveAll(
        tasks.filter(({ task }) => mayArchive || task !== 'archive'),
        bucket,
        signal,
      );
      fromMs = performance.now();
    }
    return searchMs;
  }

  async #moveAll(
    tasks: readonly ArchiveTask[],
    bucket: ArchiveBucket,
    signal: AbortSignal,
  ): Promise<void> {
    let obstacle: unknown;
    const move = (due: ArchiveTask): Promise<void> =>
      (due.task === 'archive' ? this.#archive(due, bucket) : this.#bringBack(due, bucket)).catch(
        (error: unknown) => {
          if (codeOf(error) === 'BUCKET_FAILED') obstacle = error;
          if (codeOf(error) === 'ENOSPC') this.#isFull = true;
          if (!signal.aborted) this.#parts.failed(error);
        },
      );
    await forEachOf(tasks, CHUNKS_IN_FLIGHT, move, () => obstacle !== undefined || signal.aborted);
    if (obstacle !== undefined) throw obstacle;
  }

  /** Only the first replica uploads and reads back, since a bucket charges for each download. The others follow its stub. */
  async #archive({ chunk, length }: ArchiveTask, bucket: ArchiveBucket): Promise<void> {
    const { self, store, replicasOf, readFrom, confirmBucket, toCopies } = this.#parts;
    if (this.#isUnconfirmed) return;
    const [first = self] = replicasOf(chunk);
    const isLed = first !== self;
    if (isLed && (await readFrom(first, chunk, 0).then(() => undefined, stubIn)) === undefined)
      return;
    // As many stubs are left as there are copies, and that many copies come back.
    if (!isLed && store.entry(chunk)?.part !== undefined) await toCopies(chunk);
    if (!isLed || !(await bucket.has(chunk)))
      await bucket.keep(chunk, (await store.read(chunk, 0, length)).bytes);
    // A peer that was cut off, or an upload that took long, must leave no stub for a bucket that its owner now empties.
    await confirmBucket().catch((error: unknown) => {
      this.#isUnconfirmed = true;
      throw error;
    });
    await store.archiving.dropBytes(chunk);
  }

  async #bringBack({ chunk, length }: ArchiveTask, bucket: ArchiveBucket): Promise<void> {
    const { self, store, replicasOf, readFrom } = this.#parts;
    if (this.#isFull) return;
    let bytes: Uint8Array | undefined;
    for (const peer of replicasOf(chunk))
      if (peer !== self) bytes ??= await readFrom(peer, chunk, length).catch(() => undefined);
    await store.archiving.takeBytes(chunk, bytes ?? (await bucket.read(chunk)));
  }
}
