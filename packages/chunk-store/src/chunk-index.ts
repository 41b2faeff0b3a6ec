/**
 * The index of a store: where each chunk's record is, and which chunks were deleted. A LevelDB database, which is
 * made anew from the segments when it is lost.
 */
import { join } from 'node:path';
import {
  atOneMoment,
  CheckedScan,
  findDamagedTable,
  openDurableLevel,
  reopenLevel,
  seal,
  sealOf,
  unseal,
} from '@holdfast/durable';
import {
  type ChunkId,
  decode,
  encode,
  HoldfastError,
  isShortage,
  type PartitionId,
} from '@holdfast/protocol';
import type { Level, Iterator as LevelIterator } from 'level';
import {
  hasIndexSpace,
  indexFailure,
  isIndexDamage,
  isNoIndexSpace,
  meaningOfFailure,
  noIndexSpace,
} from './index-failure.ts';
import type { RecordForm } from './record.ts';
import type { CopyNotes } from './tiers/heat.ts';

/** Where a chunk's record is. */
export interface ChunkPlace extends RecordForm {
  readonly segment: number;
  /** Of the record's head in the segment. */
  readonly offset: number;
  /** Copies that the chunk is to have; 0: one on every replica of its partition. */
  readonly copies: number;
  /** Since feature level 2. */
  readonly notes?: CopyNotes;
}

/** A chunk as a listing shows it. `copies` 0: one on every replica of its partition. */
export interface ListedChunk {
  readonly chunk: ChunkId;
  readonly length: number;
  readonly copies: number;
  readonly isPart?: true;
}

/** A chunk that was here and must not come back from an older segment. */
export interface DeletionMarker {
  /** tombstone: freed in the whole cluster; migration: other peers keep it now. */
  readonly kind: 'tombstone' | 'migration';
  /** Where the record that says so is. */
  readonly segment: number;
  /** Where the chunk's own record was; 0 when it was not here. */
  readonly originalSegment: number;
  /** Of a tombstone: when it was written, in seconds since the epoch. */
  readonly freedAt?: number;
  /** Of a tombstone: the chunk's own record, which is there as long as its segment is. */
  readonly place?: ChunkPlace;
}

/** One chunk's new state; neither place nor marker: it is forgotten. */
export interface IndexChange {
  readonly chunk: ChunkId;
  readonly place?: ChunkPlace;
  readonly marker?: DeletionMarker;
}

/** What a flushed batch of records changes, and where in which segment it ends. */
export interface IndexedBatch {
  readonly changes: readonly IndexChange[];
  readonly segment: number;
  readonly end: number;
}

/** Is shown all that an index has. What it has seen counts only when the reading has ended without an error. */
export interface IndexVisitor {
  place(chunk: ChunkId, place: ChunkPlace): void;
  marker(chunk: ChunkId, marker: DeletionMarker): void;
}

/** Places that are read at a time. */
const PAGE = 256;
/** The most that is read at a time when all is read. */
const BULK = { entries: 2_048, highWaterMarkBytes: 256 * 1024 };

const CHUNK = 'c/';
const MARKER = 'g/';
const SCANNED = 's/';
const FLUSHED = 'f/';
const TALLY = 'tally';
const SCRUBBED = 'scrubbed';
/** Written where nothing else is: level passes over an empty batch, and would not flush. */
const MARK: Change = { type: 'put', key: 'flushed', value: new Uint8Array(0) };

interface Range {
  readonly gt: string;
  readonly lt: string;
  readonly limit?: number;
}

/** What all places and markers amount to: another one when any is missing, changed or too much. */
interface Tally {
  readonly count: number;
  /** XOR of their seals. */
  readonly seals: number;
}

const NOTHING: Tally = { count: 0, seals: 0 };

type Change =
  | { readonly type: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: string; readonly value?: undefined };

/**
 * Chunk id to place, in `level`; a mirror of the segments that can be made anew from them. Throws
 * ENOSPC while the disk is full, DISK_FAILED when it cannot be read or written: see isIndexFailure.
 *
 * Level checks little of what it reads, and passes over damaged records of its log. So each value has a
 * seal, and each change carries the tally of all that is stored after it.
 */
export class ChunkIndex {
  /** A file on the disk of the segments: see unlessBadSector. */
  readonly witness: string;
  readonly #directory: string;
  readonly #level: Level<string, Uint8Array>;
  /** A change failed. Level takes no more until it is opened again, which needs space. */
  #isBroken = false;
  /** What level could not take for lack of space, by key; reads see it all the same. */
  readonly #owed = new Map<string, Change>();
  /** Changes are made one after the other, so that one may depend on what it finds. */
  #last: Promise<unknown> = Promise.resolve();
  /** Told of damage that was found when something was read. */
  onDamage: (failure: HoldfastError) => void = () => {};
  #isReopening = false;
  #isClosed = false;

  private constructor(directory: string, level: Level<string, Uint8Array>, witness: string) {
    this.witness = witness;
    this.#directory = directory;
    this.#level = level;
  }

  /** Throws DIRECTORY_IN_USE too. */
  static async open(directory: string, witness = join(directory, 'CURRENT')): Promise<ChunkIndex> {
    const problem = await findDamagedTable(directory);
    if (problem !== undefined) throw indexFailure(new Error(problem));
    try {
      const level = await openDurableLevel<string, Uint8Array>(directory, {
        valueEncoding: 'view',
      });
      return new ChunkIndex(directory, level, witness);
    } catch (cause) {
      throw cause instanceof HoldfastError ? cause : await meaningOfFailure(directory, cause);
    }
  }

  /** Throws OVERLOADED while it is opened again. */
  get(chunk: ChunkId): ChunkPlace | undefined {
    return this.#read<ChunkPlace>(CHUNK + chunk);
  }

  marker(chunk: ChunkId): DeletionMarker | undefined {
    return this.#read<DeletionMarker>(MARKER + chunk);
  }

  #read<T>(key: string): T | undefined {
    try {
      const owed = this.#owed.get(key);
      const value = owed === undefined ? this.#level.getSync(key) : owed.value;
      return value === undefined ? undefined : opened<T>(key, value);
    } catch (cause) {
      throw this.#unreadable(cause);
    }
  }

  #unreadable(cause: unknown): HoldfastError {
    if (!this.#isBroken) {
      const failure = indexFailure(cause);
      if (!this.#isClosed && isIndexDamage(cause)) this.onDamage(failure);
      return failure;
    }
    // It may be closed, and nobody may come to write.
    if (!this.#isReopening) void this.#reopenSoon();
    return new HoldfastError('OVERLOADED', 'the chunk index is being opened again', { cause });
  }

  async #reopenSoon(): Promise<void> {
    this.#isReopening = true;
    try {
      await this.#inTurn(() => this.#batch([]));
    } catch {
      // Whoever writes next is told.
    } finally {
      this.#isReopening = false;
    }
  }

  /**
   * Writes changes as one, in order; `sync` makes them durable. A power cut can still take earlier ones, from a log
   * that LevelDB has just left. Then the tally is wrong, and the next start makes the index anew.
   */
  async write(
    changes: readonly IndexChange[],
    options: { scanned?: ReadonlyMap<number, number>; sync?: boolean } = {},
  ): Promise<void> {
    const batch = changesOf(changes);
    for (const [segment, offset] of options.scanned ?? []) {
      batch.push(put(SCANNED + segment, offset));
    }
    const sync = options.sync ?? false;
    if (batch.length === 0 && sync) batch.push(MARK);
    await this.#inTurn(() => this.#batch(batch, sync));
  }

  /**
   * Writes what durable records have changed already: what `changesNow` answers, called when the index
   * can be read and nothing else changes it. What cannot be written now is kept in memory, and found
   * there: nothing more may be entered until `settle` has succeeded.
   */
  async enter(changesNow: () => IndexedBatch): Promise<void> {
    await this.#inTurn(async () => {
      const { changes, segment, end } = changesNow();
      const batch = changesOf(changes);
      batch.push(put(FLUSHED + segment, end));
      try {
        await this.#batch(batch);
      } catch (error) {
        if (!isNoIndexSpace(error) && !isShortage(error)) throw error;
        for (const change of batch) this.#owed.set(change.key, change);
      }
    });
  }

  /** Notes another number of copies for chunks that are here; returns the numbers that they had. */
  setCopies(chunks: readonly ChunkId[], copies: number): Promise<ReadonlyMap<ChunkId, number>> {
    return this.#inTurn(async () => {
      const before = new Map<ChunkId, number>();
      const changes: IndexChange[] = [];
      for (const chunk of chunks) {
        const place = this.get(chunk);
        // The number of a part is the width of its code.
        if (place === undefined || place.part !== undefined) continue;
        before.set(chunk, place.copies);
        changes.push({ chunk, place: { ...place, copies } });
      }
      await this.#batch(changesOf(changes));
      return before;
    });
  }

  /** Changes the notes of chunks that are here, not durably; returns these with their places. `change` returns its argument to change nothing. */
  note(
    chunks: readonly ChunkId[],
    change: (notes: CopyNotes) => CopyNotes,
  ): Promise<[ChunkId, ChunkPlace][]> {
    return this.#inTurn(async () => {
      const found: [ChunkId, ChunkPlace][] = [];
      const batch: Change[] = [];
      for (const chunk of chunks) {
        const place = this.get(chunk);
        if (place === undefined) continue;
        const before = place.notes ?? {};
        const noted = { ...place, notes: change(before) };
        if (noted.notes !== before) batch.push(put(CHUNK + chunk, noted));
        found.push([chunk, noted]);
      }
      if (batch.length > 0) await this.#batch(batch);
      return found;
    });
  }

  /** Writes what there was no space for. Throws ENOSPC while there is none. */
  async settle(): Promise<void> {
    if (this.#owed.size > 0 || this.#isBroken) await this.#inTurn(() => this.#batch([]));
  }

  async #batch(batch: readonly Change[], sync = false): Promise<void> {
    if (this.#isClosed) throw new HoldfastError('SHUTTING_DOWN'); // level would open itself again
    if (this.#isBroken) await this.#reopen();
    const all = [...this.#owed.values(), ...batch];
    try {
      await this.#level.batch(this.#tallied(all), { sync });
    } catch (cause) {
      this.#isBroken = true;
      // There may be space again by now: it is the disk's failure only if it fails twice.
      await this.#reopen(cause);
      try {
        await this.#level.batch(this.#tallied(all), { sync });
      } catch (again) {
        this.#isBroken = true;
        throw await meaningOfFailure(this.#directory, again);
      }
    }
    this.#owed.clear();
  }

  /** The changes, the last one of each key, and the tally after them. */
  #tallied(changes: readonly Change[]): Change[] {
    const last = new Map(changes.map((change) => [change.key, change]));
    const stored = this.#level.getSync(TALLY);
    let tally = stored === undefined ? NOTHING : opened<Tally>(TALLY, stored);
    for (const [key, { value }] of last) {
      if (!(key.startsWith(CHUNK) || key.startsWith(MARKER))) continue;
      const before = this.#level.getSync(key);
      if (before !== undefined) tally = counted(tally, before, -1);
      if (value !== undefined) tally = counted(tally, value, 1);
    }
    return [...last.values(), put(TALLY, tally)];
  }

  /** Reads all that is stored. Throws an index failure when it is not what was written. */
  async verify(visitor?: IndexVisitor): Promise<void> {
    const { highWaterMarkBytes } = BULK;
    const iterators: LevelIterator<unknown, string, Uint8Array>[] = [];
    try {
      const stored = atOneMoment(this.#level, (snapshot) => {
        for (const prefix of [CHUNK, MARKER])
          iterators.push(
            this.#level.iterator({ gt: prefix, lt: `${prefix}g`, snapshot, highWaterMarkBytes }),
          );
        return this.#level.getSync(TALLY, { snapshot });
      });
      const tally = stored === undefined ? NOTHING : opened<Tally>(TALLY, stored);
      let found = NOTHING;
      for (const entries of iterators) {
        const nextPage = () => entries.nextv(BULK.entries);
        for (let page = await nextPage(); page.length > 0; page = await nextPage()) {
          for (const [key, sealed] of page) {
            const value = unseal(key, sealed);
            found = counted(found, sealed, 1);
            if (key.startsWith(CHUNK))
              visitor?.place(key.slice(CHUNK.length) as ChunkId, decode(value));
            else visitor?.marker(key.slice(MARKER.length) as ChunkId, decode(value));
          }
        }
      }
      if (found.count !== tally.count || found.seals !== tally.seals) {
        const text = `${found.count} records are there, and not the ${tally.count} that were written`;
        throw new HoldfastError('CORRUPT', text);
      }
    } catch (cause) {
      if (this.#isClosed || this.#isBroken) return;
      throw this.#unreadable(cause);
    } finally {
      for (const iterator of iterators) await iterator.close();
    }
  }

  /** Looks at the tables on the disk, also at what `verify` does not read. Throws as it does. */
  async verifyTables(): Promise<void> {
    const problem = await findDamagedTable(this.#directory);
    if (problem === undefined || this.#isClosed) return;
    throw this.#unreadable(new HoldfastError('CORRUPT', problem));
  }

  /** The last chunk that was read and checked in this round; '' at its beginning. */
  get scrubbed(): ChunkId | '' {
    return this.#read<ChunkId | ''>(SCRUBBED) ?? '';
  }

  async noteScrubbed(chunk: ChunkId | ''): Promise<void> {
    await this.#inTurn(() => this.#batch([put(SCRUBBED, chunk)]));
  }

  /** Nothing is lost by it: what level took before is in its log, and what it did not take is written again. */
  async #reopen(cause?: unknown): Promise<void> {
    if (!(await hasIndexSpace(this.#directory))) throw noIndexSpace(cause);
    try {
      await reopenLevel(this.#level);
    } catch (error) {
      throw await meaningOfFailure(this.#directory, error);
    }
    this.#isBroken = false;
  }

  /** Forgets the markers of these chunks that still lie in a segment; answers them. */
  forgetMarkers(segment: number, chunks: Iterable<ChunkId>): Promise<DeletionMarker[]> {
    return this.#inTurn(async () => {
      const found: DeletionMarker[] = [];
      const batch: Change[] = [];
      for (const chunk of new Set(chunks)) {
        const marker = this.marker(chunk);
        if (marker?.segment !== segment) continue;
        found.push(marker);
        batch.push({ type: 'del', key: MARKER + chunk });
      }
      await this.#batch(batch);
      return found;
    });
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#last.then(work);
    this.#last = turn.catch(() => undefined);
    return turn;
  }

  /** Up to which offset of a segment the index knows its records. */
  scannedUpTo(segment: number): number {
    return this.#read<number>(SCANNED + segment) ?? 0;
  }

  /** Up to which offset of a segment all had been flushed when it was entered. */
  flushedUpTo(segment: number): number {
    return this.#read<number>(FLUSHED + segment) ?? 0;
  }

  /** Forgets a segment that is no more. */
  async forgetSegment(segment: number): Promise<void> {
    const keys = [SCANNED + segment, FLUSHED + segment];
    await this.#inTurn(() => this.#batch(keys.map((key) => ({ type: 'del', key }))));
  }

  /** Chunks of a partition, or of all, after an id ('' from the start), in order. */
  async list(
    partition: PartitionId | 'all',
    after: ChunkId | '',
    count: number,
  ): Promise<ListedChunk[]> {
    const prefix = CHUNK + (partition === 'all' ? '' : partition.toString(16).padStart(4, '0'));
    const range = { gt: after === '' ? prefix : CHUNK + after, lt: `${prefix}g`, limit: count };
    const listed: ListedChunk[] = [];
    for await (const [chunk, { length, copies, part }] of this.#entries<ChunkPlace>(CHUNK, range)) {
      if (listed.length === count) break;
      listed.push({ chunk, length, copies, ...(part && { isPart: true }) });
    }
    return listed;
  }

  /** Every chunk and its place. */
  all(): AsyncIterable<[ChunkId, ChunkPlace]> {
    return this.#entries(CHUNK, { gt: CHUNK, lt: `${CHUNK}g` });
  }

  /** Up to about `count` chunks after an id ('' from the start), in order, and their places. */
  async after(chunk: ChunkId | '', count: number): Promise<[ChunkId, ChunkPlace][]> {
    const range = { gt: CHUNK + chunk, lt: `${CHUNK}g`, limit: count };
    const found: [ChunkId, ChunkPlace][] = [];
    for await (const entry of this.#entries<ChunkPlace>(CHUNK, range)) found.push(entry);
    return found;
  }

  /** All chunks after an id, a page at a time: an iterator of level would keep all that is deleted meanwhile. */
  async *pages(after: ChunkId | '' = ''): AsyncGenerator<readonly [ChunkId, ChunkPlace][]> {
    let page = await this.after(after, PAGE);
    while (page.length > 0) {
      yield page;
      page = await this.after(page.at(-1)?.[0] ?? '', PAGE);
    }
  }

  /** Every marker. */
  markers(): AsyncIterable<[ChunkId, DeletionMarker]> {
    return this.#entries(MARKER, { gt: MARKER, lt: `${MARKER}g` });
  }

  async *#entries<T>(prefix: string, range: Range): AsyncIterable<[ChunkId, T]> {
    const owed = [...this.#owed.values()]
      .filter(({ key }) => key > range.gt && key < range.lt)
      .sort((a, b) => (a.key < b.key ? -1 : 1));
    const { gt, lt, limit = Number.POSITIVE_INFINITY } = range;
    try {
      const stored = new CheckedScan(this.#level, { gt, lt }, limit + owed.length);
      for await (const [key, value] of merged(stored, owed))
        yield [key.slice(prefix.length) as ChunkId, opened<T>(key, value)];
    } catch (cause) {
      throw this.#unreadable(cause);
    }
  }

  close(): Promise<void> {
    return this.#inTurn(() => {
      this.#isClosed = true;
      return this.#level.close();
    });
  }
}

/** What is stored, as it is after the changes (in order of their keys). */
async function* merged(
  stored: AsyncIterable<[string, Uint8Array]>,
  changes: readonly Change[],
): AsyncIterable<[string, Uint8Array]> {
  let at = 0;
  for await (const [key, value] of stored) {
    for (; at < changes.length; at++) {
      const change = changes[at];
      if (change === undefined || change.key >= key) break;
      if (change.type === 'put') yield [change.key, change.value];
    }
    // A change of this key comes out before the next one, or behind the last.
    if (changes[at]?.key !== key) yield [key, value];
  }
  for (const change of changes.slice(at))
    if (change.type === 'put') yield [change.key, change.value];
}

function changesOf(changes: readonly IndexChange[]): Change[] {
  return changes.flatMap(({ chunk, place, marker }) => [
    change(CHUNK + chunk, place),
    change(MARKER + chunk, marker),
  ]);
}

function change(key: string, value: ChunkPlace | DeletionMarker | undefined): Change {
  return value === undefined ? { type: 'del', key } : put(key, value);
}

function put(key: string, value: unknown): Change {
  return { type: 'put', key, value: seal(key, encode(value)) };
}

/** Throws CORRUPT when the value is not what was put under the key. */
function opened<T>(key: string, sealed: Uint8Array): T {
  return decode<T>(unseal(key, sealed));
}

function counted({ count, seals }: Tally, sealed: Uint8Array, by: 1 | -1): Tally {
  return { count: count + by, seals: (seals ^ sealOf(sealed)) >>> 0 };
}
