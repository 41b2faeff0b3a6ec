/** Gives space back: copies the live records of a segment to the end of the log, then deletes the segment. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ChunkId, HoldfastError } from '@holdfast/protocol';
import { pause, type Rounds, type Workers } from '@holdfast/runtime';
import type { ChunkIndex } from './chunk-index.ts';
import type { NoteDamage } from './damaged-chunks.ts';
import type { FreeSpace } from './free-space.ts';
import type { Retention } from './freed-chunk-retention.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import { recordSize } from './record.ts';
import { type FoundRecord, scanSegment } from './scan.ts';
import type { SegmentFiles } from './segment-files.ts';
import { compactionCandidate, type SegmentSpace } from './segment-space.ts';
import { migrationMarker, type SegmentWriter, tombstone } from './segment-writer.ts';
import { readStored } from './stored-bytes.ts';

/** What {@link Compaction} works with. */
export interface CompactionParts {
  readonly files: SegmentFiles;
  readonly index: ChunkIndex;
  readonly space: SegmentSpace;
  readonly writer: SegmentWriter;
  readonly segmentBytes: number;
  readonly retention: Retention;
  readonly freeSpace: Pick<FreeSpace, 'unpromised' | 'movableBytes' | 'checkMove' | 'freed'>;
  /**
   * Asked before the bytes of freed chunks go for good; those that are needed after all are brought back
   * when it resolves. Rejects when that cannot be known now.
   */
  readonly beforeLoss: (chunks: readonly ChunkId[]) => Promise<unknown>;
  readonly noteDamage: NoteDamage;
  /** Told of a segment that cannot be read. */
  readonly onError: (error: unknown) => void;
  readonly workers: Workers;
  /** Bytes per second that are moved. */
  readonly bytesPerSecond: number;
}

/** Gives back the space of dead records: what still lives in a segment is written anew, then it is deleted. */
export class Compaction {
  readonly #parts: CompactionParts;
  /** Segments that damage keeps, and their live bytes then: tried again when those have changed. */
  readonly #kept = new Map<number, number>();
  /** Segments that could not be opened, or whose freed chunks may be needed, and when to try again. */
  readonly #unsure = new Map<number, number>();
  /** Segments that were ended before they were full. Their tombstones are young: copies may still be on their way. */
  readonly #endedEarly = new Set<number>();
  readonly #stop = new AbortController();
  #last: Promise<unknown> = Promise.resolve();
  readonly #rounds: Rounds;

  constructor(parts: CompactionParts) {
    this.#parts = parts;
    const { compactionLookMs } = CHUNK_STORE_LIMITS;
    this.#rounds = parts.workers.add('compaction', compactionLookMs, async (signal) => {
      while (!signal.aborted && (await this.#onceOrWait()));
      return compactionLookMs;
    });
  }

  /** From now on it looks for dead segments by itself. */
  start(): void {
    this.#rounds.start(CHUNK_STORE_LIMITS.compactionLookMs);
  }

  /** Compacts in the background whatever is dead enough. */
  soon(): void {
    this.#rounds.wake();
  }

  /** When writers fill the queue of the disk, it is their turn; when others fill the disk, theirs to go. */
  async #onceOrWait(): Promise<boolean> {
    try {
      return await this.once();
    } catch (error) {
      const { code } = error as Partial<HoldfastError>;
      if (code !== 'OVERLOADED' && code !== 'ENOSPC') throw error;
      await pause(CHUNK_STORE_LIMITS.compactionRetryMs, this.#stop.signal);
      return true;
    }
  }

  /** Compacts the deadest segment; false when none is dead enough. One at a time. */
  once(): Promise<boolean> {
    const run = this.#last.then(() => this.#compact());
    this.#last = run.catch(() => undefined);
    return run;
  }

  /** Ends after the records under way. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#rounds.stop();
    await this.#last;
  }

  /** The segment to compact next, if any. When space is short that may be the growing one, which is ended for it. */
  async #next(): Promise<number | undefined> {
    const { space, writer, retention, freeSpace, segmentBytes } = this.#parts;
    const { deadFraction, deadFractionShort, shortFraction } = CHUNK_STORE_LIMITS;
    const isHeld = await retention.held();
    const { freeBytes, totalBytes } = await freeSpace.unpromised();
    // Live records are copied before their segment is deleted. Stopping halfway would leave no space even for tombstones.
    const movableBytes = await freeSpace.movableBytes();
    const now = performance.now();
    const isEligible = (number: number, live: number): boolean =>
      live <= movableBytes &&
      this.#kept.get(number) !== live &&
      !isHeld(number) &&
      (this.#unsure.get(number) ?? 0) <= now;
    const deadest = compactionCandidate(space, writer.segment, deadFraction, isEligible);
    if (deadest !== undefined || freeBytes >= totalBytes * shortFraction) return deadest;
    const growing = writer.segment;
    const closed = compactionCandidate(space, growing, deadFractionShort, isEligible);
    // Only freed chunks count here: tombstones would be moved from one new segment to the next for ever.
    if (closed !== undefined || space.retainedIn(growing) <= segmentBytes * deadFractionShort)
      return closed;
    if (!isEligible(growing, space.of(growing).live) || !(await writer.rollIfIdle()))
      return undefined;
    this.#endedEarly.add(growing);
    return growing;
  }

  async #compact(): Promise<boolean> {
    const { files, index, space, freeSpace, retention } = this.#parts;
    const segment = await this.#next();
    if (segment === undefined) return false;
    const records = await this.#scan(segment);
    const asked = new Set<ChunkId>();
    if (records === undefined || !(await this.#isLossAllowed(segment, records, asked)))
      return this.#putOff(segment);
    await this.#moveAll(segment, records);
    if (this.#stop.signal.aborted) return false;
    await this.#forgetMarkers(segment, records);
    if (space.of(segment).live > 0) await this.#handleUnreadable(segment);
    // Damaged records cannot be moved: they stay until repair has written their chunks anew.
    const { live } = space.of(segment);
    if (live > 0 || (await this.#holdsChunks(segment, records))) {
      this.#kept.set(segment, live);
      return true;
    }
    // Chunks may have been freed before their turn to be moved.
    if ((await retention.held())(segment)) return true;
    if (!(await this.#isLossAllowed(segment, records, asked))) return this.#putOff(segment);
    await index.write([], { sync: true });
    await files.remove(segment);
    space.forget(segment);
    this.#kept.delete(segment);
    this.#unsure.delete(segment);
    this.#endedEarly.delete(segment);
    freeSpace.freed();
    await index.forgetSegment(segment);
    return true;
  }

  #putOff(segment: number): true {
    this.#unsure.set(segment, performance.now() + CHUNK_STORE_LIMITS.compactionLookMs);
    return true;
  }

  async #holdsChunks(segment: number, records: readonly FoundRecord[]): Promise<boolean> {
    const { index } = this.#parts;
    for await (const { head } of oneByOne(records))
      if (index.get(head.chunk)?.segment === segment) return true;
    return false;
  }

  /** The records of a segment: none if its file has vanished, undefined if it cannot be read now. */
  async #scan(segment: number): Promise<FoundRecord[] | undefined> {
    const { files, index, onError } = this.#parts;
    try {
      const options = { witness: index.witness };
      return (await files.use(segment, (file) => scanSegment(file, 0, () => {}, options))).records;
    } catch (error) {
      onError(error);
      return (error as NodeJS.ErrnoException).code === 'ENOENT' ? [] : undefined;
    }
  }

  /** What the index still has in a segment could not be read. Repair replaces such chunks; markers are written anew from the index. */
  async #handleUnreadable(segment: number): Promise<void> {
    const { index, noteDamage } = this.#parts;
    const { signal } = this.#stop;
    for await (const [chunk, place] of index.all()) {
      if (signal.aborted) return;
      if (place.segment === segment) noteDamage(chunk, place);
    }
    const records: FoundRecord[] = [];
    for await (const [chunk, marker] of index.markers()) {
      if (marker.segment !== segment) continue;
      const { head } =
        marker.kind === 'migration'
          ? migrationMarker(chunk)
          : tombstone(chunk, marker.freedAt ?? 0);
      records.push({ head: { ...head, isFirst: false }, offset: 0, isWhole: true });
    }
    await this.#moveAll(segment, records);
    if (!signal.aborted) await this.#forgetMarkers(segment, records);
  }

  /** Whether the freed chunks of a segment may go for good. Passes over those in `asked`, and adds the others. */
  async #isLossAllowed(
    segment: number,
    records: readonly FoundRecord[],
    asked: Set<ChunkId>,
  ): Promise<boolean> {
    const { index, beforeLoss } = this.#parts;
    const freed: ChunkId[] = [];
    for await (const { head, offset } of oneByOne(records)) {
      const place = index.marker(head.chunk)?.place;
      if (place?.segment !== segment || place.offset !== offset || asked.has(head.chunk)) continue;
      asked.add(head.chunk);
      freed.push(head.chunk);
    }
    if (freed.length === 0) return true;
    try {
      await beforeLoss(freed);
      return true;
    } catch {
      return false;
    }
  }

  async #moveAll(segment: number, records: readonly FoundRecord[]): Promise<void> {
    let group: FoundRecord[] = [];
    let bytes = 0;
    for await (const record of oneByOne(records)) {
      if (!this.#isNeeded(segment, record)) continue;
      group.push(record);
      bytes += recordSize(record.head);
      if (bytes < CHUNK_STORE_LIMITS.moveBytes && group.length < CHUNK_STORE_LIMITS.moveRecords)
        continue;
      await this.#move(segment, group);
      await this.#breathe(bytes);
      if (this.#stop.signal.aborted) return;
      group = [];
      bytes = 0;
    }
    await this.#move(segment, group);
  }

  async #move(segment: number, records: readonly FoundRecord[]): Promise<void> {
    const { files, index, writer, freeSpace } = this.#parts;
    await freeSpace.checkMove(records.reduce((sum, { head }) => sum + recordSize(head), 0));
    await Promise.all(
      records.map(async ({ head, offset }) => {
        const bytes =
          head.length === 0
            ? new Uint8Array()
            : await files.read(segment, (file) => readStored(file, { ...head, offset }));
        if (bytes === undefined) return; // rotted since the scan: it stays, and keeps its segment
        const copies = index.get(head.chunk)?.copies ?? head.copies;
        await writer.append({ head: { ...head, copies }, bytes, movedFrom: segment });
      }),
    );
  }

  /** A tombstone matters as long as an older segment may hold the chunk's record, and while it is young. */
  #isNeeded(segment: number, { head, offset, isWhole }: FoundRecord): boolean {
    const { index, space } = this.#parts;
    if (head.kind === 'chunk') {
      const place = index.get(head.chunk);
      return isWhole && place?.segment === segment && place.offset === offset;
    }
    const marker = index.marker(head.chunk);
    if (marker?.segment !== segment || marker.kind !== head.kind) return false;
    return (
      this.#endedEarly.has(segment) ||
      (marker.originalSegment !== segment && space.has(marker.originalSegment))
    );
  }

  /** Of tombstones that were not moved. */
  async #forgetMarkers(segment: number, records: readonly FoundRecord[]): Promise<void> {
    const { index, space } = this.#parts;
    for await (const part of inParts(records)) {
      const chunks = part.filter(({ head }) => head.kind !== 'chunk').map(({ head }) => head.chunk);
      if (chunks.length === 0) continue;
      for (const marker of await index.forgetMarkers(segment, chunks)) space.removeMarker(marker);
    }
  }

  async #breathe(bytes: number): Promise<void> {
    await pause((bytes / this.#parts.bytesPerSecond) * 1000, this.#stop.signal);
  }
}

/** Lets other work run between the parts: lookups in the index block the event loop. */
async function* inParts(records: readonly FoundRecord[]): AsyncGenerator<readonly FoundRecord[]> {
  const { lookupRecords } = CHUNK_STORE_LIMITS;
  for (let at = 0; at < records.length; at += lookupRecords) {
    if (at > 0) await nextTurn();
    yield records.slice(at, at + lookupRecords);
  }
}

/** With the pauses of {@link inParts}. */
async function* oneByOne(records: readonly FoundRecord[]): AsyncGenerator<FoundRecord> {
  for await (const part of inParts(records)) yield* part;
}
