/** Refuses writes when the disk, or the store's share of it, is nearly full. */
import type { StatsFs } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import { HoldfastError } from '@holdfast/protocol';
import type { HolderFile } from './holder-file.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import type { SegmentFiles } from './segment-files.ts';
import type { SegmentSpace } from './segment-space.ts';
import type { SegmentWriter } from './segment-writer.ts';
import {
  type ReservationClaim,
  type ReservationLimits,
  SpaceReservations,
} from './space-reservations.ts';

/** Bytes of a chunk store: all that it may use, what is free of them, what records take. */
export interface StoreSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly usedBytes: number;
}

/** Bytes of the whole disk of a chunk store. Other files take what is left of `totalBytes`. */
export interface StoreDisk {
  readonly totalBytes: number;
  /** Free for chunks. */
  readonly freeBytes: number;
  /** Unused, but not for chunks: the store's reserve, that of the file system, and what lies beyond the capacity. */
  readonly reserveBytes: number;
  /** Records of the chunks that are here. */
  readonly liveBytes: number;
  /** Records that compaction has yet to remove. */
  readonly deadBytes: number;
  /** What the live records would take more if none were compressed. */
  readonly savedBytes: number;
  /** Likewise if none were archived. */
  readonly archivedBytes: number;
  /** Likewise if none were erasure-coded. */
  readonly codedBytes: number;
}

/** What gives a record more space than others have. */
export interface SpaceUse {
  readonly claim?: ReservationClaim | undefined;
  /** It replaces a damaged copy. */
  readonly isRepair?: boolean;
}

interface Look {
  readonly atMs: number;
  readonly totalBytes: number;
  readonly diskFreeBytes: number;
  /** What the file system keeps free for root. */
  readonly rootBytes: number;
  /** Free on the disk, and set aside for the growing segment. */
  readonly freeBytes: number;
  /** What the writer had appended then. */
  readonly appendedBytes: number;
}

const NO_LOOK: Look = {
  atMs: 0,
  totalBytes: 0,
  diskFreeBytes: 0,
  rootBytes: 0,
  freeBytes: 0,
  appendedBytes: 0,
};

interface FreeSpaceParts {
  readonly files: SegmentFiles;
  readonly space: SegmentSpace;
  readonly writer: SegmentWriter;
  readonly holders: HolderFile;
}

interface Bounds {
  readonly capacityBytes: number;
  readonly reserveBytes: number;
  readonly promises?: Partial<ReservationLimits> | undefined;
}

/**
 * Keeps writes within the disk and the capacity, with a reserve for the log and the metadata, and out of
 * the space that is promised to others.
 */
export class FreeSpace {
  readonly #directory: string;
  readonly #parts: FreeSpaceParts;
  readonly #bounds: Bounds;
  readonly #promised: SpaceReservations;
  #look: Look | undefined;
  /** The last look is not good enough for a refusal. */
  #isDoubted = false;
  #looking: Promise<Look> | undefined;

  constructor(directory: string, parts: FreeSpaceParts, bounds: Bounds) {
    this.#directory = directory;
    this.#parts = parts;
    this.#bounds = bounds;
    this.#promised = new SpaceReservations(
      () => performance.now(),
      bounds.promises,
      parts.holders.found,
    );
  }

  /** What is promised counts as free: it comes and goes with the writers. */
  async space(): Promise<StoreSpace> {
    return this.#spaceBy(await this.#recentLook());
  }

  /** See {@link StoreDisk}. */
  async disk(): Promise<StoreDisk> {
    return this.#diskBy(await this.#recentLook());
  }

  /** As {@link space}, by the last look at the disk and what was written since. All is 0 before the first look. */
  get lastSpace(): StoreSpace {
    return this.#spaceBy(this.#look ?? NO_LOOK);
  }

  /** The same for {@link disk}. */
  get lastDisk(): StoreDisk {
    return this.#diskBy(this.#look ?? NO_LOOK);
  }

  /** Whether space is set aside for a holder now. */
  hasShare(holder: string): boolean {
    return this.#promised.has(holder);
  }

  #diskBy(look: Look): StoreDisk {
    const { space } = this.#parts;
    const { freeBytes } = this.#spaceBy(look);
    const liveBytes = Math.max(0, space.liveBytes - space.markerBytes);
    return {
      totalBytes: look.totalBytes,
      freeBytes,
      reserveBytes: Math.max(0, this.#onDiskBy(look) + look.rootBytes - freeBytes),
      liveBytes,
      deadBytes: space.totalBytes - liveBytes,
      savedBytes: space.savedBytes,
      archivedBytes: space.archivedBytes,
      codedBytes: space.codedBytes,
    };
  }

  /** As {@link space}, but what is promised does not count as free. */
  async unpromised(): Promise<StoreSpace> {
    const space = await this.space();
    return { ...space, freeBytes: Math.max(0, space.freeBytes - this.#promised.bytes) };
  }

  /** See SpaceReservations.grant. True only when the share outlives a restart. */
  async grant(holder: string | undefined): Promise<boolean> {
    const { freeBytes } = this.#spaceBy(await this.#recentLook());
    if (!this.#promised.grant(freeBytes, holder)) return false;
    return (
      holder === undefined || this.#parts.holders.include(holder, () => this.#promised.holders)
    );
  }

  /** A segment was deleted: there is more space than the last look says. */
  freed(): void {
    this.#isDoubted = true;
  }

  /** Has the next start set nothing aside for those whose share has lapsed. Never rejects. */
  async forgetLapsed(): Promise<void> {
    await this.#parts.holders.keep(this.#promised.holders);
  }

  #spaceBy(look: Look): StoreSpace {
    const { capacityBytes } = this.#bounds;
    return {
      totalBytes: capacityBytes === 0 ? look.totalBytes : Math.min(capacityBytes, look.totalBytes),
      freeBytes: Math.max(0, this.#freeBy(look)),
      usedBytes: this.#parts.space.totalBytes,
    };
  }

  /** Below 0 when some of the reserve is taken. */
  #freeBy(look: Look): number {
    const { writer, space } = this.#parts;
    const { capacityBytes, reserveBytes } = this.#bounds;
    const onDisk = this.#onDiskBy(look) - reserveBytes;
    if (capacityBytes === 0) return onDisk;
    return Math.min(onDisk, capacityBytes - space.totalBytes - writer.pendingBytes);
  }

  /** Free on the disk, the reserve included. */
  #onDiskBy(look: Look): number {
    const { appendedBytes, pendingBytes } = this.#parts.writer;
    return look.freeBytes - (appendedBytes - look.appendedBytes + pendingBytes);
  }

  /** What is free for chunks. Where the shares lack space, as when compaction has borrowed it, half of the reserve stands in. */
  #writableBy(look: Look): number {
    const free = this.#freeBy(look);
    const lacking = Math.max(0, this.#promised.bytes - free);
    return free + Math.min(lacking, this.#bounds.reserveBytes / 2);
  }

  /** A repair may borrow a little of the reserve: a full disk would keep its damage, and compaction cannot move that. */
  #fitsAsRepair(look: Look, bytes: number): boolean {
    const borrowed = this.#bounds.reserveBytes * CHUNK_STORE_LIMITS.repairFraction;
    return this.#freeBy(look) + borrowed >= this.#promised.bytes + bytes;
  }

  /** Throws ENOSPC when a record of so many bytes has no space. */
  async check(bytes: number, { claim, isRepair }: SpaceUse = {}): Promise<void> {
    const fits = (look: Look): boolean =>
      this.#promised.fits(this.#writableBy(look), bytes, claim) ||
      (isRepair === true && this.#fitsAsRepair(look, bytes));
    if (fits(await this.#recentLook())) return;
    // There may be space again since: nothing is refused on an old look.
    this.#isDoubted = true;
    if (fits(await this.#recentLook())) return;
    throw this.#noSpace();
  }

  /**
   * To be called after {@link check}, with no await before the record is appended: records that were checked
   * together have all seen the same space. Throws ENOSPC when this one would take what is promised, or more
   * than repairs may borrow.
   */
  take(bytes: number, { claim, isRepair }: SpaceUse): void {
    if (this.#look === undefined) return;
    if (isRepair === true ? this.#fitsAsRepair(this.#look, bytes) : this.#promised.bytes === 0)
      return;
    if (!this.#promised.take(this.#writableBy(this.#look), bytes, claim)) throw this.#noSpace();
  }

  /** Bytes that compaction may copy before it deletes a segment. It may use the reserve, except for the part that removals need. */
  async movableBytes(): Promise<number> {
    const bytes = this.#onDiskBy(await this.#recentLook()) - 2 * this.#floorBytes;
    return Math.max(CHUNK_STORE_LIMITS.movableBytesMin, bytes);
  }

  /**
   * Throws ENOSPC when compaction must not copy so many bytes now. Compaction gives space back, so it may borrow
   * from the shares: at most half as many bytes as the reserve has.
   */
  async checkMove(bytes: number): Promise<void> {
    if (bytes > (await this.movableBytes())) throw this.#noSpace();
    const promised = this.#promised.bytes;
    if (promised === 0 || bytes === 0) return;
    const free = this.#freeBy(await this.#recentLook());
    if (free + this.#bounds.reserveBytes / 2 < promised + bytes) throw this.#noSpace();
  }

  #noSpace(): HoldfastError {
    return new HoldfastError(
      'ENOSPC',
      `the chunk store in ${this.#directory} has no space left; add a disk or a peer, or delete data`,
    );
  }

  /**
   * Throws ENOSPC when others have filled the disk so far that nothing must be written at all, not
   * even what gives space back: the index has to grow by it.
   */
  async checkFloor(): Promise<void> {
    const floor = this.#floorBytes;
    if ((await this.#recentLook()).diskFreeBytes >= floor) return;
    this.#isDoubted = true;
    if ((await this.#recentLook()).diskFreeBytes >= floor) return;
    throw new HoldfastError('ENOSPC', `the disk of ${this.#directory} is full; free some of it`);
  }

  get #floorBytes(): number {
    const { floorFraction, floorBytesMax } = CHUNK_STORE_LIMITS;
    return Math.min(floorBytesMax, this.#bounds.reserveBytes * floorFraction);
  }

  async #recentLook(): Promise<Look> {
    const now = performance.now();
    const look = this.#isDoubted ? undefined : this.#look;
    if (look !== undefined && now - look.atMs <= CHUNK_STORE_LIMITS.spaceValidMs) return look;
    this.#looking ??= this.#lookAgain(now).finally(() => {
      this.#looking = undefined;
    });
    return this.#looking;
  }

  async #lookAgain(atMs: number): Promise<Look> {
    const { writer } = this.#parts;
    const { disk, segment, setAside } = await this.#ask();
    const { bavail, bfree, blocks, bsize } = disk;
    // No await from here: the writer's figures belong together.
    const ahead = segment === writer.segment ? Math.max(0, setAside - writer.offset) : 0;
    this.#isDoubted = false;
    this.#look = {
      atMs,
      totalBytes: blocks * bsize,
      diskFreeBytes: bavail * bsize,
      rootBytes: (bfree - bavail) * bsize,
      freeBytes: bavail * bsize + ahead,
      appendedBytes: writer.appendedBytes,
    };
    return this.#look;
  }

  /** Throws DISK_FAILED when the directory is gone: what is written to its open files would be lost. */
  async #ask(): Promise<{ disk: StatsFs; segment: number; setAside: number }> {
    const { files, writer } = this.#parts;
    const { segment } = writer;
    try {
      const disk = await statfs(this.#directory);
      const setAside = writer.isAbandoned ? 0 : (await stat(files.path(segment))).blocks * 512;
      return { disk, segment, setAside };
    } catch (error) {
      // One that grows no more may be removed.
      if (segment !== writer.segment) return this.#ask();
      throw writer.failed(error);
    }
  }
}
