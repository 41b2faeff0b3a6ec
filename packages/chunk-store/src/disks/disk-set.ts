/** Makes the disks of a peer look like one chunk store. */
import {
  type ChunkId,
  type ChunkPart,
  type ChunkStub,
  codeOf,
  type DiskClass,
  type DiskReport,
  HoldfastError,
  type PartitionId,
} from '@holdfast/protocol';
import type { ChunkPlace, ListedChunk } from '../chunk-index.ts';
import type { CopyCondition } from '../copy-check.ts';
import type { PartitionDigests } from '../digests.ts';
import type { StoreDisk, StoreSpace } from '../free-space.ts';
import { Conversions } from '../parts/conversions.ts';
import type { PeerStore } from '../peer-store.ts';
import type { ReservationClaim } from '../space-reservations.ts';
import type { ChunkStore } from '../store.ts';
import { Archiving } from '../tiers/archiving.ts';
import type { CopyNotes } from '../tiers/heat.ts';
import { Mover, type MoverOptions } from '../tiers/mover.ts';
import type { Tiering } from '../tiers/tiering.ts';
import { CopyPlaces } from './copy-places.ts';
import { type Disk, reportOf } from './disk.ts';
import { Disks, type DisksOptions } from './disks.ts';

/** Options of {@link DiskSet.open}. */
export type DiskSetOptions = DisksOptions & MoverOptions;

/**
 * The chunks of a peer, each on one of its disks. ChunkStore describes the methods. A disk that is out takes its
 * chunks out of listings and digests, so repair fetches them again.
 */
export class DiskSet implements PeerStore {
  readonly disks: Disks;
  readonly mover: Mover;
  readonly archiving: Archiving;
  readonly conversions: Conversions;
  readonly check: PeerStore['check'] = {
    of: (chunks, readData) => this.#conditions(chunks, readData),
  };
  readonly wantedCopies: PeerStore['wantedCopies'] = {
    set: (chunks, copies) =>
      this.#onEach(chunks, (store) => store.wantedCopies.set(chunks, copies)),
    verified: async (chunk) =>
      this.#places.holderOf(chunk)?.run((store) => store.wantedCopies.verified(chunk)),
  };
  readonly #places: CopyPlaces;
  /** Set when a write has found no space while a disk was out. It lasts until the disks change. */
  #overflow: HoldfastError | undefined;

  private constructor(disks: Disks, options: DiskSetOptions) {
    this.disks = disks;
    this.#places = new CopyPlaces(disks);
    this.mover = new Mover(disks, this.#places, options);
    this.archiving = new Archiving(disks, this.#places);
    this.conversions = new Conversions(disks, this.#places, this);
    disks.onChange = (disk) => {
      this.#overflow = undefined;
      this.mover.diskChanged(disk);
    };
  }

  /** Opens the disks of a data directory. Chunks move from `mover.start` on. Throws as Disks.open. */
  static async open(dataDirectory: string, options: DiskSetOptions): Promise<DiskSet> {
    return new DiskSet(await Disks.open(dataDirectory, options), options);
  }

  get digests(): PartitionDigests {
    return this.disks.digests;
  }

  get hasDiskOut(): boolean {
    return this.disks.members.length < this.disks.all.length;
  }

  get tiering(): Tiering {
    return this.mover.tiering;
  }

  /** A new chunk goes to the SSD with the most space, unless its notes ask for an HDD; or else to any disk that has space. */
  write(
    chunk: ChunkId,
    bytes: Uint8Array,
    copies?: number,
    blocks?: readonly number[],
    claim?: ReservationClaim,
    notes?: CopyNotes,
  ): Promise<void> {
    const write = (store: ChunkStore) => store.write(chunk, bytes, copies, blocks, claim, notes);
    return this.#writeSomewhere(chunk, write, notes?.class ?? 'ssd', bytes.length);
  }

  writeStub(chunk: ChunkId, stub: ChunkStub): Promise<void> {
    return this.#writeSomewhere(chunk, (store) => store.writeStub(chunk, stub), 'ssd', 0);
  }

  writePart(chunk: ChunkId, part: ChunkPart, bytes: Uint8Array): Promise<void> {
    const write = (store: ChunkStore) => store.writePart(chunk, part, bytes);
    return this.#writeSomewhere(chunk, write, 'hdd', bytes.length);
  }

  #writeSomewhere(
    chunk: ChunkId,
    write: (store: ChunkStore) => Promise<void>,
    wanted: DiskClass,
    length: number,
  ): Promise<void> {
    return this.#places.turns.run([chunk], async () => {
      const { all, home } = this.disks;
      if (all.length === 1 && !home.settings.isDraining) return write(home.store);
      const holder = this.#places.holderOf(chunk);
      if (holder !== undefined && (await unlessOut(holder, write))) return;
      if (this.isFreed(chunk)) throw new HoldfastError('CHUNK_FREED', `chunk ${chunk} was deleted`);
      for (const disk of this.#places.targets(wanted, length)) {
        if (await unlessOut(disk, write).catch(unlessFull)) return;
      }
      throw this.#noSpace();
    });
  }

  #noSpace(): HoldfastError {
    const out = this.disks.all.find(({ problem }) => problem !== undefined);
    if (out !== undefined) {
      const message = `${out.path} is out, and the other disks have no space for its copies`;
      this.#overflow ??= new HoldfastError('DISK_FAILED', message);
    }
    return new HoldfastError(
      'ENOSPC',
      'the disks of this peer have no space left; add a disk or a peer, or delete data',
    );
  }

  /** A disk that has failed is asked last: it may have the only copy. */
  async read(...what: Parameters<ChunkStore['read']>): ReturnType<ChunkStore['read']> {
    const [chunk] = what;
    const read = (store: ChunkStore) => store.read(...what);
    if (this.disks.all.length === 1) return read(this.disks.home.store);
    const failures: unknown[] = [];
    const asked = new Set<Disk>();
    for (;;) {
      // Each time anew, since the chunk may have moved.
      const disk = this.#places.sources(chunk).find((one) => !asked.has(one));
      if (disk === undefined)
        throw failures[0] ?? new HoldfastError('CHUNK_MISSING', `chunk ${chunk} is not here`);
      asked.add(disk);
      try {
        return await disk.run(read);
      } catch (error) {
        if (codeOf(error) !== 'CHUNK_MISSING') failures.push(error);
      }
    }
  }

  /** The disk of the data directory gets the tombstones of chunks that no other disk has. */
  delete(chunks: readonly ChunkId[]): Promise<void> {
    return this.#places.turns.run(chunks, async () => {
      const { home, members } = this.disks;
      const deletions = members.map(async (disk) => {
        const held = disk === home ? [] : chunks.filter((chunk) => has(disk.store, chunk));
        if (held.length > 0) await unlessOut(disk, (store) => store.delete(held));
      });
      await settled(deletions);
      const isLeft = (chunk: ChunkId) => has(home.store, chunk) || !this.isFreed(chunk);
      await home.store.delete(members.length === 1 ? chunks : chunks.filter(isLeft));
    });
  }

  async undelete(chunks: readonly ChunkId[]): Promise<void> {
    for (const chunk of chunks) {
      await this.#onEach([chunk], (store) => store.undelete([chunk]));
      await this.#places.keepOne(chunk);
    }
  }

  release(...what: Parameters<ChunkStore['release']>): Promise<void> {
    return this.#onEach(what[0], (store) => store.release(...what));
  }

  entry(chunk: ChunkId): ChunkPlace | undefined {
    return this.#places.holderOf(chunk)?.store.entry(chunk);
  }

  /** Only for a copy on an SSD: a reader keeps the place, and would not follow a copy that moves up. */
  place(chunk: ChunkId): ReturnType<ChunkStore['place']> {
    const { members } = this.disks;
    const disk = members.length === 1 ? members[0] : this.#places.holderOf(chunk);
    const isSlow = disk?.settings.class === 'hdd' && members.length > 1;
    return isSlow || disk?.isStalled === true ? undefined : disk?.store.place(chunk);
  }

  length(chunk: ChunkId): number | undefined {
    for (const { store } of this.disks.members) {
      const length = store.length(chunk);
      if (length !== undefined) return length;
    }
    return undefined;
  }

  /** A copy wins over a tombstone on another disk. If the chunk was freed, the search for orphans frees it again. */
  isFreed(chunk: ChunkId): boolean {
    const hasTombstone = this.disks.members.some(({ store }) => store.isFreed(chunk));
    return hasTombstone && this.length(chunk) === undefined;
  }

  async list(
    partition: PartitionId | 'all',
    after: ChunkId | '',
    count: number,
  ): Promise<{ chunks: ListedChunk[]; end: boolean }> {
    const { members } = this.disks;
    if (members.length === 1) return this.disks.home.store.list(partition, after, count);
    // A chunk that moves meanwhile could be missed on both of its disks.
    const pages = await this.#places.withoutDepartures(() =>
      Promise.all(members.map(({ store }) => store.list(partition, after, count))),
    );
    const byId = new Map(pages.flatMap(({ chunks }) => chunks).map((one) => [one.chunk, one]));
    const chunks = [...byId.values()].sort((a, b) => (a.chunk < b.chunk ? -1 : 1));
    const end = chunks.length <= count && pages.every((page) => page.end);
    return { chunks: chunks.slice(0, count), end };
  }

  get damaged(): ReadonlySet<ChunkId> {
    const sets = this.disks.members
      .map(({ store }) => store.damaged)
      .filter(({ size }) => size > 0);
    return sets.reduce((all, one) => all.union(one), sets.pop() ?? this.disks.home.store.damaged);
  }

  /** Why other peers have to take this one's data: the data directory's disk has failed, or the rest cannot stand in for a disk that is out. */
  get failure(): HoldfastError | undefined {
    return this.disks.home.store.failure ?? this.#overflow;
  }

  /** Of the disks that count. One that is being emptied has no free space. */
  async space(): Promise<StoreSpace> {
    await this.disks.home.store.space();
    return sumOf(
      this.disks.members.map(({ store, settings }) => {
        const { usedBytes } = store.lastSpace;
        return settings.isDraining
          ? { totalBytes: usedBytes, freeBytes: 0, usedBytes }
          : store.lastSpace;
      }),
    );
  }

  /** Of the disks that count. What is unused on one that is being emptied counts as its reserve. */
  async disk(): Promise<StoreDisk> {
    await this.disks.home.store.space();
    return sumOf(
      this.disks.members.map(({ store: { lastDisk }, settings }) =>
        settings.isDraining
          ? { ...lastDisk, freeBytes: 0, reserveBytes: lastDisk.reserveBytes + lastDisk.freeBytes }
          : lastDisk,
      ),
    );
  }

  /** Each disk, that of the data directory first. It waits for no disk. */
  report(): DiskReport[] {
    return this.disks.all.map((disk) => {
      const problem = this.mover.obstacleOf(disk);
      return { ...(problem !== undefined && { problem }), ...reportOf(disk) };
    });
  }

  /** A holder's share lies on one disk: where it is already, or else where most is free. */
  async grantReservation(holder: string | undefined): Promise<boolean> {
    const { all, home } = this.disks;
    if (all.length === 1 && !home.settings.isDraining) return home.store.grantReservation(holder);
    const hasShare = ({ store }: Disk) => Number(holder !== undefined && store?.hasShare(holder));
    const disks = this.#places.targets(undefined, 0).sort((a, b) => hasShare(b) - hasShare(a));
    for (const disk of disks) {
      // The write that this answers is durable, whatever becomes of another disk.
      if (await disk.run((store) => store.grantReservation(holder)).catch(() => false)) return true;
    }
    return false;
  }

  async close(): Promise<void> {
    await this.mover.close();
    await this.disks.close();
  }

  /** Makes a change on every disk, in the turn of its chunks. A disk that goes out meanwhile is passed over. */
  #onEach(chunks: readonly ChunkId[], change: (store: ChunkStore) => Promise<void>): Promise<void> {
    return this.#places.turns.run(chunks, () =>
      settled(this.disks.members.map((disk) => unlessOut(disk, change))),
    );
  }

  async #conditions(chunks: readonly ChunkId[], readData: boolean): Promise<CopyCondition[]> {
    const found = new Map<ChunkId, CopyCondition>();
    for (let open = chunks; open.length > 0;) {
      for (const [disk, held] of Map.groupBy(open, (chunk) => this.#places.holderOf(chunk))) {
        const conditions = (await disk?.run((store) => store.check.of(held, readData))) ?? [];
        for (const [at, chunk] of held.entries())
          found.set(chunk, conditions[at] ?? { condition: 'missing' });
      }
      // These have moved to another disk meanwhile.
      open = open.filter(
        (chunk) => found.get(chunk)?.condition === 'missing' && this.length(chunk) !== undefined,
      );
    }
    return chunks.map((chunk) => found.get(chunk) ?? { condition: 'missing' });
  }
}

function has(store: ChunkStore, chunk: ChunkId): boolean {
  return store.length(chunk) !== undefined;
}

/** False if the operation failed because its disk has gone out. */
async function unlessOut(
  disk: Disk,
  operation: (store: ChunkStore) => Promise<void>,
): Promise<boolean> {
  try {
    await disk.run(operation);
    return true;
  } catch (error) {
    if (disk.problem === undefined && disk.store !== undefined) throw error;
    return false;
  }
}

function unlessFull(error: unknown): false {
  if (codeOf(error) !== 'ENOSPC') throw error;
  return false;
}

/** Throws the first failure only when all have ended, so that a turn lasts as long as its work. */
async function settled(work: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(work);
  await Promise.all(work);
}

/** Adds up figures field by field. There is at least one. */
function sumOf<T extends Record<keyof T, number>>(figures: readonly T[]): T {
  return figures.reduce((sum, one) => {
    const keys = Object.keys(sum) as (keyof T)[];
    return Object.fromEntries(keys.map((key) => [key, sum[key] + one[key]])) as T;
  });
}
