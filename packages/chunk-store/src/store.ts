/** The chunk store: puts together segments, index, compaction and checks, and is what the rest of a peer sees. */
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { diskReserve } from '@holdfast/durable';
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import {
  type ChunkId,
  type ChunkPart,
  type ChunkStub,
  type CopyOnDisk,
  HoldfastError,
  isChunkId,
  LIMITS,
  type PartitionId,
  type PartOnDisk,
  strideOf,
} from '@holdfast/protocol';
import { type Rounds, Workers } from '@holdfast/runtime';
import { ChunkIndex, type ChunkPlace, type ListedChunk } from './chunk-index.ts';
import { Compaction } from './compaction.ts';
import { CopyCheck } from './copy-check.ts';
import { damageNoter, type NoteDamage } from './damaged-chunks.ts';
import type { PartitionDigests } from './digests.ts';
import { FreeSpace, type SpaceUse, type StoreDisk, type StoreSpace } from './free-space.ts';
import { Retention } from './freed-chunk-retention.ts';
import { FreedChunks } from './freed-chunks.ts';
import { HolderFile } from './holder-file.ts';
import { isIndexFailure } from './index-failure.ts';
import { Ledger } from './ledger.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import { type ChunkFigures, ChunkMetrics } from './metrics.ts';
import { partRecord } from './parts/part-records.ts';
import { formOf, ownBytesOf, RECORD_ALIGNMENT, recordBytes } from './record.ts';
import { type ChunkBytes, RecordReader } from './record-reader.ts';
import { recover } from './recovery.ts';
import { Scrub } from './scrub.ts';
import { SegmentFiles, suitableSegmentBytes } from './segment-files.ts';
import type { SegmentSpace } from './segment-space.ts';
import {
  type Appended,
  isNoSpace,
  migrationMarker,
  type NewRecord,
  SegmentWriter,
  tombstone,
} from './segment-writer.ts';
import type { ReservationClaim } from './space-reservations.ts';
import type { ChunkStoreOptions } from './store-options.ts';
import { stubRecord } from './stubs.ts';
import type { CopyNotes } from './tiers/heat.ts';
import { WantedCopies } from './wanted-copies.ts';

const INDEX_NAME = 'index';

type SizedOptions = ChunkStoreOptions & Record<'segmentBytes' | 'reserveBytes', number>;

interface Parts {
  readonly directory: string;
  readonly options: SizedOptions;
  readonly files: SegmentFiles;
  readonly index: ChunkIndex;
  readonly space: SegmentSpace;
  readonly digests: PartitionDigests;
  readonly damaged: Set<ChunkId>;
  readonly holders: HolderFile;
  readonly segment: number;
  readonly offset: number;
}

/** The chunks on one disk: durable when written, verified when read. */
export class ChunkStore {
  /** What each partition holds, as of the last durable change. */
  readonly digests: PartitionDigests;
  readonly wantedCopies: WantedCopies;
  readonly check: CopyCheck;
  readonly figures: ChunkFigures;
  readonly #parts: Parts;
  readonly #metrics: ChunkMetrics;
  readonly #writer: SegmentWriter;
  readonly #ledger: Ledger;
  readonly #freeSpace: FreeSpace;
  readonly #compaction: Compaction;
  readonly #reader: RecordReader;
  readonly #freed: FreedChunks;
  readonly #scrub: Scrub;
  readonly #noteDamage: NoteDamage;
  readonly #looking: Rounds;
  readonly #nowMs: () => number;
  /** Writes under way, so that a repeated one waits for the first. */
  readonly #writing = new Map<ChunkId, Promise<void>>();
  /** Deletions under way: a copy on its way must not be written behind them. */
  readonly #deleting = new Map<ChunkId, number>();
  #sinceCheckpoint = 0;
  /** How far the index knew the segments at the last checkpoint, or at the start. */
  #scanned: ReadonlyMap<number, number>;

  private constructor(parts: Parts) {
    this.#parts = parts;
    this.digests = parts.digests;
    this.#nowMs = parts.options.nowMs ?? Date.now;
    const { directory, options, files, index, space, segment, offset } = parts;
    this.figures = {
      storedChunks: () => parts.digests.total,
      liveBytes: () => space.liveBytes,
      deadBytes: () => space.totalBytes - space.liveBytes,
      retainedBytes: () => space.retainedBytes,
      damagedChunks: () => parts.damaged.size,
      pendingBytes: () => this.#writer.pendingBytes,
      isFailed: () => this.failure !== undefined,
    };
    this.#metrics = options.metrics ?? new ChunkMetrics(options.registry, this.figures);
    this.#noteDamage = damageNoter(parts, this.#metrics);
    this.#ledger = new Ledger(parts);
    this.#writer = new SegmentWriter({
      files,
      segmentBytes: options.segmentBytes,
      segment,
      offset,
      ready: () => this.#ready(),
      isCurrent: (append) => this.#isCurrent(append),
      onDurable: (batch) => this.#durable(batch),
      onFlush: (seconds) => this.#metrics.flushSeconds.observe(seconds),
      onFailure: (error) => options.onFailure?.(error),
    });
    this.#scanned = this.#ends();
    const { capacityBytes = 0 } = options;
    this.#freeSpace = new FreeSpace(
      directory,
      { files, space, writer: this.#writer, holders: parts.holders },
      { ...options, capacityBytes },
    );
    const { workers = new Workers() } = options;
    this.#compaction = this.#compactor(parts, workers);
    this.#compaction.start();
    this.#reader = new RecordReader(files);
    this.wantedCopies = new WantedCopies(index, this.digests, this.#reader, this.#noteDamage);
    const access = { reader: this.#reader, writer: this.#writer };
    this.check = new CopyCheck({ ...parts, ...access, noteDamage: this.#noteDamage });
    this.#freed = new FreedChunks({
      index,
      ...access,
      checkSpace: (length) => this.#checkSpace(length),
      onRead: (chunk) => options.onFreedRead?.(chunk),
      onUndeleted: () => this.#metrics.undeletedChunks.inc(),
    });
    this.#scrub = this.#scrubber(parts, workers);
    index.onDamage = (error) => options.onIndexDamage?.(error);
    const { compactionLookMs } = CHUNK_STORE_LIMITS;
    this.#looking = workers.add('reservations', compactionLookMs, () =>
      this.#freeSpace.forgetLapsed().then(() => compactionLookMs),
    );
    this.#looking.start(compactionLookMs);
  }

  #compactor({ files, index, space, options }: Parts, workers: Workers): Compaction {
    const { retentionMs = CHUNK_STORE_LIMITS.retentionMs } = options;
    return new Compaction({
      files,
      index,
      space,
      writer: this.#writer,
      freeSpace: this.#freeSpace,
      segmentBytes: options.segmentBytes,
      retention: new Retention({
        space,
        freeSpace: this.#freeSpace,
        retentionMs,
        nowMs: this.#nowMs,
      }),
      beforeLoss: options.beforeLoss ?? (async () => {}),
      bytesPerSecond: options.moveBytesPerSecond ?? CHUNK_STORE_LIMITS.moveBytesPerSecond,
      noteDamage: this.#noteDamage,
      onError: (error) => options.onDamage?.({ error, during: 'compaction' }),
      workers,
    });
  }

  #scrubber({ index, space }: Parts, workers: Workers): Scrub {
    const scrub = new Scrub({
      index,
      space,
      reader: this.#reader,
      onDamage: this.#noteDamage,
      onRead: (bytes) => this.#metrics.scrubbedBytes.inc(bytes),
      workers,
      periodMs: CHUNK_STORE_LIMITS.scrubPeriodMs,
    });
    scrub.start();
    return scrub;
  }

  /**
   * Opens or makes a store: `segment-*` files and an index, which is made anew from the segments
   * where it is missing, behind or damaged. Throws DISK_FAILED when the directory cannot be used,
   * ENOSPC, DIRECTORY_IN_USE.
   */
  static async open(directory: string, options: ChunkStoreOptions): Promise<ChunkStore> {
    try {
      const state = options.added?.stateDirectory ?? directory;
      await mkdir(state, { recursive: true, mode: 0o700 });
      const suitable = await suitableSegmentBytes(directory, options.capacityBytes);
      const { reserveBytes = (await diskReserve(directory)).forChunks } = options;
      const sized = { ...options, reserveBytes, segmentBytes: options.segmentBytes ?? suitable };
      try {
        return await ChunkStore.#recovered(directory, sized);
      } catch (error) {
        if (!isIndexFailure(error)) throw error;
        const aside = join(state, `${INDEX_NAME}-damaged`);
        options.onDamage?.({ error, during: 'opening the index, which is rebuilt', aside });
        await rm(aside, { recursive: true, force: true });
        await rename(join(state, INDEX_NAME), aside);
      }
      return await ChunkStore.#recovered(directory, sized);
    } catch (cause) {
      if (cause instanceof HoldfastError) throw cause;
      if (isNoSpace(cause))
        throw new HoldfastError('ENOSPC', `the disk of ${directory} is full; free some of it`, {
          cause,
        });
      throw new HoldfastError(
        'DISK_FAILED',
        `the chunk store in ${directory} cannot be opened: ${String(cause)}`,
        { cause },
      );
    }
  }

  static async #recovered(directory: string, options: SizedOptions): Promise<ChunkStore> {
    const { reserveBytes, segmentBytes, onDamage = () => {}, added } = options;
    const state = added?.stateDirectory ?? directory;
    const parts = {
      files: new SegmentFiles(
        directory,
        CHUNK_STORE_LIMITS.openFilesMax,
        reserveBytes,
        added?.readThreads,
      ),
      index: await ChunkIndex.open(join(state, INDEX_NAME), added?.witness),
      damaged: new Set<ChunkId>(),
      holders: await HolderFile.open(state, onDamage),
    };
    try {
      const recovered = await recover({ ...parts, segmentBytes, onDamage });
      return new ChunkStore({ directory, options, ...parts, ...recovered });
    } catch (error) {
      await parts.files.close();
      await parts.index.close();
      throw error;
    }
  }

  /**
   * Stores a chunk (1 … LIMITS.chunkBytesMax bytes, which must not change meanwhile); durable when it
   * resolves. Again with the same bytes: success. `copies`: how many the chunk is to have, 0: one on
   * every replica of its partition. `blocks`: the checksum of each block, when bytes and checksums are known to
   * belong together. `claim`: it may take space that {@link grantReservation} has set aside. `notes`: its first ones.
   * Throws CORRUPT for other bytes under a known id, CHUNK_FREED for one that was deleted, ENOSPC, OVERLOADED, DISK_FAILED, BAD_REQUEST.
   */
  async write(
    chunk: ChunkId,
    bytes: Uint8Array,
    copies = 0,
    blocks: readonly number[] = blockChecksums(bytes),
    claim?: ReservationClaim,
    notes?: CopyNotes,
  ): Promise<void> {
    if (!isChunkId(chunk) || bytes.length === 0 || bytes.length > LIMITS.chunkBytesMax) {
      throw new HoldfastError(
        'BAD_REQUEST',
        `a chunk has an id and 1 to ${LIMITS.chunkBytesMax} bytes`,
      );
    }
    if (!(Number.isInteger(copies) && copies >= 0 && copies <= 255))
      throw new HoldfastError('BAD_REQUEST', 'a chunk has 0 to 255 copies');
    const head = { kind: 'chunk' as const, chunk, length: bytes.length, copies, blocks };
    await this.#writeInOrder({ head, bytes, notes }, claim);
  }

  /** As {@link write}, for the stub of an archived chunk that another peer has. A sound copy that is here stays. */
  writeStub(chunk: ChunkId, stub: ChunkStub): Promise<void> {
    return this.#writeInOrder(stubRecord(chunk, stub));
  }

  /** Likewise for a part. */
  async writePart(chunk: ChunkId, part: ChunkPart, bytes: Uint8Array): Promise<void> {
    await this.#writeInOrder(partRecord(chunk, part, bytes));
  }

  async #writeInOrder(record: NewRecord, claim?: ReservationClaim): Promise<void> {
    const { chunk } = record.head;
    const earlier = this.#writing.get(chunk) ?? Promise.resolve();
    const write = earlier.catch(() => undefined).then(() => this.#write(record, claim));
    this.#writing.set(chunk, write);
    try {
      await write;
    } finally {
      if (this.#writing.get(chunk) === write) this.#writing.delete(chunk);
    }
  }

  async #write(record: NewRecord, claim: ReservationClaim | undefined): Promise<void> {
    const { head, bytes } = record;
    const { chunk, blocks } = head;
    const known = this.#parts.index.get(chunk);
    if (known !== undefined) {
      const isSame =
        known.length === head.length && known.blocks.every((crc, index) => crc === blocks[index]);
      if (!isSame)
        throw new HoldfastError('CORRUPT', `chunk ${chunk} is here already with other bytes`);
      // What is stored may have rotted: then the new copy replaces it.
      if ((await this.check.isInFile(known)) && (await this.#reader.isSound(chunk, known))) {
        this.#parts.damaged.delete(chunk);
        return;
      }
    }
    const use = { claim, isRepair: known !== undefined };
    await this.#checkSpace(bytes.length, use);
    // After the last await, so that no deletion comes in between.
    if (this.#deleting.has(chunk) || this.isFreed(chunk))
      throw new HoldfastError('CHUNK_FREED', `chunk ${chunk} was deleted`);
    this.#freeSpace.take(recordBytes(bytes.length), use);
    await this.#writer.append(record);
    this.#metrics.writtenBytes.inc(bytes.length);
  }

  /** What is kept of freed chunks gives way. */
  async #checkSpace(length: number, use?: SpaceUse): Promise<void> {
    try {
      await this.#freeSpace.check(recordBytes(length), use);
    } catch (error) {
      this.#compaction.soon();
      throw error;
    }
  }

  /**
   * Bytes [offset, offset + length) of a chunk, each touched 64 KiB block verified. Throws
   * CHUNK_MISSING, CORRUPT, as RecordReader.range, and BAD_REQUEST when the range lies outside. A freed chunk is read as long as its
   * bytes are here: chunks never change, so it cannot be wrong.
   */
  async read(
    chunk: ChunkId,
    offset: number,
    length: number,
    isStripe = false,
  ): Promise<ChunkBytes> {
    if (!isChunkId(chunk) || !Number.isSafeInteger(offset) || !Number.isSafeInteger(length))
      throw new HoldfastError('BAD_REQUEST', 'a read names a chunk and whole numbers of bytes');
    const range = { offset, length, isStripe };
    for (;;) {
      const place = this.#parts.index.get(chunk);
      if (place === undefined) return this.#freed.read(chunk, range);
      if (!(offset >= 0 && length >= 0 && offset + length <= place.length)) {
        throw new HoldfastError(
          'BAD_REQUEST',
          `bytes ${offset} + ${length} lie outside the ${place.length} of chunk ${chunk}`,
        );
      }
      const found = await this.#reader.range(chunk, place, range);
      if (found !== undefined) {
        this.#metrics.readBytes.inc(found.bytes.length);
        return found;
      }
      // Compaction moves records under readers, and repair replaces them: then look there.
      if (this.#noteDamage(chunk, place))
        throw new HoldfastError('CORRUPT', `chunk ${chunk} does not match its checksum`);
    }
  }

  /**
   * Brings freed chunks back, durably: a volume shows them after all. Those whose bytes are gone here can
   * be written again. Unknown ones are passed over. Throws as {@link write}.
   */
  async undelete(chunks: readonly ChunkId[]): Promise<void> {
    for (const chunk of chunks) await this.#freed.undelete(chunk);
  }

  /** A chunk's record as it is stored, verified, for another store to take in. Undefined when it is not here, or damaged. */
  async copyOf(chunk: ChunkId): Promise<NewRecord | undefined> {
    const { index } = this.#parts;
    for (let place = index.get(chunk); place !== undefined; place = index.get(chunk)) {
      const bytes = await this.#reader.stored(place);
      const { copies, notes } = place;
      if (bytes !== undefined)
        return { head: { kind: 'chunk', chunk, copies, ...formOf(place) }, bytes, notes };
      if (this.#noteDamage(chunk, place)) break;
    }
    return undefined;
  }

  /**
   * Stores what {@link copyOf} gave, durably, in the place of any record or tombstone of its chunk. The caller sees to it
   * that the chunk is not deleted meanwhile. Throws as {@link write}.
   */
  async takeIn(copy: NewRecord): Promise<void> {
    const isReplacement = this.length(copy.head.chunk) !== undefined;
    // A stub or a part in the place of a copy gives space back, so a full disk must take it.
    const use = { isRepair: copy.head.isStub === true || (isReplacement && !!copy.head.part) };
    await this.#checkSpace(copy.bytes.length, use);
    this.#freeSpace.take(recordBytes(copy.bytes.length), use);
    await this.#writer.append(copy);
    if (isReplacement) this.#compaction.soon();
  }

  /** What the index has of a chunk; undefined when it is not here. */
  entry(chunk: ChunkId): ChunkPlace | undefined {
    return this.#parts.index.get(chunk);
  }

  /** See ChunkIndex.note. */
  note(...what: Parameters<ChunkIndex['note']>): ReturnType<ChunkIndex['note']> {
    return this.#parts.index.note(...what);
  }

  /** See ChunkIndex.pages. */
  pages(): AsyncIterable<readonly [ChunkId, ChunkPlace][]> {
    return this.#parts.index.pages();
  }

  /** Has the freed chunks that a volume still shows brought back, before all their bytes go. Throws as `beforeLoss`. */
  async reviewFreed(): Promise<void> {
    const { index, space, options } = this.#parts;
    const freed: ChunkId[] = [];
    for await (const [chunk, { place }] of index.markers())
      if (place !== undefined && space.has(place.segment)) freed.push(chunk);
    if (freed.length > 0) await options.beforeLoss?.(freed);
  }

  /** Whether it has no chunk, and none is being written. */
  get isEmpty(): boolean {
    return this.digests.total === 0 && this.#writing.size === 0 && this.#writer.pendingBytes === 0;
  }

  /** Where the bytes of a chunk lie now, until compaction moves them; undefined when it is not here, or not plain. */
  place(chunk: ChunkId): CopyOnDisk | PartOnDisk | undefined {
    const place = this.#parts.index.get(chunk);
    if (place === undefined || place.packed !== undefined || place.isStub) return undefined;
    const { segment, offset, length, blocks } = ownBytesOf(place);
    const copy = {
      file: this.#parts.files.path(segment),
      offset: offset + RECORD_ALIGNMENT,
      length,
      blocks,
    };
    const { part } = place;
    if (part === undefined) return copy;
    const start = part.index * strideOf({ data: part.data, length: place.length });
    return part.index < part.data ? { ...copy, start } : undefined;
  }

  /** Bytes of a chunk; undefined when it is not here. */
  length(chunk: ChunkId): number | undefined {
    return this.#parts.index.get(chunk)?.length;
  }

  /** Whether the chunk was deleted here not long ago: it must not be brought back. */
  isFreed(chunk: ChunkId): boolean {
    return this.#parts.index.marker(chunk)?.kind === 'tombstone';
  }

  /**
   * Forgets chunks that the cluster has freed, durably, and for as long as their tombstones last
   * refuses them; those not here, too, as a copy may be on its way.
   */
  async delete(chunks: readonly ChunkId[]): Promise<void> {
    for (const chunk of chunks) this.#deleting.set(chunk, (this.#deleting.get(chunk) ?? 0) + 1);
    try {
      const present = chunks.filter((chunk) => !this.isFreed(chunk));
      const freedAt = Math.floor(this.#nowMs() / 1000);
      await Promise.all(present.map((chunk) => this.#writer.append(tombstone(chunk, freedAt))));
    } finally {
      for (const chunk of chunks) {
        const others = (this.#deleting.get(chunk) ?? 1) - 1;
        if (others === 0) this.#deleting.delete(chunk);
        else this.#deleting.set(chunk, others);
      }
    }
    this.#compaction.soon();
  }

  /**
   * Forgets chunks that other peers keep now, durably; they may come back. Unknown ones are passed over, and those that
   * are no longer `isStray` with the number of copies that they have now.
   */
  async release(
    chunks: readonly ChunkId[],
    isStray: (copies: number) => boolean = () => true,
  ): Promise<void> {
    const known = chunks.filter((chunk) => {
      const place = this.#parts.index.get(chunk);
      return place !== undefined && isStray(place.copies);
    });
    await Promise.all(known.map((chunk) => this.#writer.append(migrationMarker(chunk))));
    this.#compaction.soon();
  }

  /** Up to `count` chunks of a partition, or of all, after an id ('' from the start), in order of their ids. */
  async list(
    partition: PartitionId | 'all',
    after: ChunkId | '',
    count: number,
  ): Promise<{ chunks: ListedChunk[]; end: boolean }> {
    const chunks = await this.#parts.index.list(partition, after, count + 1);
    return { chunks: chunks.slice(0, count), end: chunks.length <= count };
  }

  /** Chunks of which this store's copy is known to be bad, up to a bound. */
  get damaged(): ReadonlySet<ChunkId> {
    return this.#parts.damaged;
  }

  /** Why no chunk is written any more: the disk failed. Undefined while all is well. */
  get failure(): HoldfastError | undefined {
    return this.#writer.failure;
  }

  /** Bytes of the disk that chunks may use in all, that are free, and that records take. */
  space(): Promise<StoreSpace> {
    return this.#freeSpace.space();
  }

  /** What takes the whole disk, as far as the store knows. */
  disk(): Promise<StoreDisk> {
    return this.#freeSpace.disk();
  }

  /** As {@link space}, without asking the disk. */
  get lastSpace(): StoreSpace {
    return this.#freeSpace.lastSpace;
  }

  /** As {@link disk}, without asking the disk. */
  get lastDisk(): StoreDisk {
    return this.#freeSpace.lastDisk;
  }

  /** Whether {@link grantReservation} has space set aside for a holder now. */
  hasShare(holder: string): boolean {
    return this.#freeSpace.hasShare(holder);
  }

  /** Whether there is ample free space. If so, some is set aside for `holder`, until it lapses, also over a restart. */
  grantReservation(holder: string | undefined): Promise<boolean> {
    return this.#freeSpace.grant(holder);
  }

  /** Rewrites the live records of the deadest segment, if one is dead enough; resolves when done. One at a time. */
  compact(): Promise<boolean> {
    return this.#compaction.once();
  }

  async close(): Promise<void> {
    void this.#looking.stop();
    await this.#scrub.close();
    await this.#compaction.close();
    await this.#writer.settled();
    await this.#freeSpace.forgetLapsed();
    try {
      await this.#checkpoint();
    } catch (error) {
      // What the index does not know is read from the segments at the next start.
      this.#parts.options.onDamage?.({ error, during: 'closing' });
    } finally {
      await this.#parts.files.close();
      await this.#parts.index.close();
    }
  }

  #isCurrent({ head, movedFrom }: NewRecord): boolean {
    const { index } = this.#parts;
    const there = head.kind === 'chunk' ? index.get(head.chunk) : index.marker(head.chunk);
    return there?.segment === movedFrom;
  }

  /** What is durable and could not be entered comes first; and nothing, when the disk is full. */
  async #ready(): Promise<void> {
    await this.#parts.index.settle();
    // The floor is for the index, which an added disk does not have. A full one can so be emptied.
    if (this.#parts.options.added === undefined) await this.#freeSpace.checkFloor();
  }

  async #durable(batch: readonly Appended[]): Promise<void> {
    await this.#ledger.enter(batch);
    for (const { append } of batch) this.#sinceCheckpoint += recordBytes(append.bytes.length);
    const { checkpointBytes = CHUNK_STORE_LIMITS.checkpointBytes } = this.#parts.options;
    if (this.#sinceCheckpoint <= checkpointBytes) return;
    // What is kept of freed chunks gives way to what is written.
    this.#compaction.soon();
    try {
      await this.#checkpoint();
    } catch (error) {
      // The batch is durable without it, and in the index: it must not be cut off. The next one tries again.
      if (!(error instanceof HoldfastError) || error.code === 'DISK_FAILED') throw error;
    }
  }

  /**
   * Notes durably how far the index knows the segments, so that opening need not read them again. It
   * claims what was true a checkpoint ago: LevelDB starts new log files without flushing the old, so
   * that a power cut may take changes from before those that a flush has just made durable.
   */
  async #checkpoint(): Promise<void> {
    const { space, index } = this.#parts;
    const claims = [...this.#scanned].filter(([segment]) => space.has(segment));
    const scanned = this.#ends();
    await index.write([], { scanned: new Map(claims), sync: true });
    this.#scanned = scanned;
    this.#sinceCheckpoint = 0;
  }

  #ends(): ReadonlyMap<number, number> {
    const ends = new Map<number, number>();
    for (const segment of this.#parts.space.segments()) ends.set(segment, Number.MAX_SAFE_INTEGER);
    return ends.set(this.#writer.segment, this.#writer.offset);
  }
}
