/** Keeps warm copies on SSDs and plain, and cold ones on HDDs and compressed. */
import type { ChunkId, DiskClass, TierBytes } from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';
import type { CopyPlaces } from '../disks/copy-places.ts';
import { type OpenDisk, reportOf } from '../disks/disk.ts';
import type { Disks } from '../disks/disks.ts';
import { archivedBytes, codedBytes, recordSize, savedBytes } from '../record.ts';
import { afterRead, type CopyNotes, type TierPolicy } from './heat.ts';
import { TIER_LIMITS } from './limits.ts';
import type { Pace } from './pace.ts';
import {
  byWarmth,
  exchange,
  type Fill,
  isCrowded,
  type PlacedCopy,
  type TierTask,
  taskOf,
} from './plan.ts';

/** See TIER_LIMITS for the times. */
export interface TieringOptions {
  readonly warmAfterMs?: number;
  readonly compressAfterMs?: number;
  /** Milliseconds since the epoch. */
  readonly nowMs?: () => number;
  /** False while the cluster's feature level allows no notes and no compressed records. Default: true. */
  readonly isAllowed?: () => boolean;
}

interface DiskCopy extends PlacedCopy {
  readonly disk: OpenDisk;
}

/** Finds its work in three ways: reads and policies name chunks, full SSDs are searched, and all copies are surveyed slowly. */
export class Tiering {
  readonly #disks: Disks;
  readonly #places: CopyPlaces;
  readonly #pace: Pace;
  readonly #options: Required<TieringOptions>;
  readonly #due = new Set<ChunkId>();
  #searchFromMs = 0;
  #survey: AsyncIterator<readonly DiskCopy[], void> | undefined;
  /** When the last survey began, in milliseconds since the epoch. */
  #surveyedMs = 0;

  constructor(disks: Disks, places: CopyPlaces, pace: Pace, options: TieringOptions) {
    this.#disks = disks;
    this.#places = places;
    this.#pace = pace;
    this.#options = { ...TIER_LIMITS, nowMs: Date.now, isAllowed: () => true, ...options };
  }

  /** Whether the peer has disks of both classes that take data. */
  get isTiered(): boolean {
    return this.#taking('ssd').length > 0 && this.#taking('hdd').length > 0;
  }

  /** A mount has read these chunks, perhaps from its cache or from another peer. Those not here are passed over. */
  used(chunks: readonly ChunkId[]): Promise<void> {
    const { nowMs, warmAfterMs } = this.#options;
    const now = Math.floor(nowMs() / 1000);
    return this.#note(chunks, (notes) => afterRead(notes, now, warmAfterMs / 1000));
  }

  /** The volume of these chunks asks for this, and no longer for what it asked before. Fields that `policy` lacks stay. */
  setPolicy(chunks: readonly ChunkId[], policy: TierPolicy): Promise<void> {
    const fields = Object.keys(policy) as (keyof TierPolicy)[];
    return this.#note(chunks, (notes) =>
      fields.every((field) => notes[field] === policy[field]) ? notes : { ...notes, ...policy },
    );
  }

  /** What the copies of these chunks take here. */
  bytesOf(chunks: readonly ChunkId[]): TierBytes {
    const sum = { ssd: 0, hdd: 0, saved: 0, coded: 0, archived: 0 };
    for (const { place, on } of chunks.flatMap((chunk) => this.#copyOf(chunk) ?? [])) {
      sum[on] += recordSize(place);
      sum.saved += savedBytes(place);
      sum.coded += codedBytes(place);
      sum.archived += archivedBytes(place);
    }
    return { ...sum, coded: Math.max(0, sum.coded) };
  }

  /** Moves what is due between the classes. Throws as CopyPlaces.move. */
  async balance(): Promise<void> {
    if (!this.#options.isAllowed()) return;
    const due = [...this.#due].flatMap((chunk) => this.#copyOf(chunk) ?? []);
    this.#due.clear();
    const tasks = Map.groupBy(due, this.#taskNow());
    await this.#pace.each(tasks.get('down') ?? [], (copy) => this.#moveTo('hdd', copy));
    if (this.isTiered) await this.#exchange(tasks.get('up') ?? []);
    await this.#pace.each(tasks.get('decompress') ?? [], async ({ chunk, disk }) => {
      const { usedBytes, roomBytes } = fillOf([disk]);
      const hasSpace = usedBytes < roomBytes * TIER_LIMITS.lowShare;
      return hasSpace ? this.#places.move(chunk, disk, disk, 'plain') : 0;
    });
  }

  /** Goes on with the survey for a while, or begins one if it is time. Throws as CopyPlaces.move. */
  async survey(): Promise<void> {
    const { nowMs, compressAfterMs, isAllowed } = this.#options;
    const { surveyMs, surveySliceMs } = TIER_LIMITS;
    const isTime = Math.abs(nowMs() - this.#surveyedMs) >= Math.min(surveyMs, compressAfterMs / 2);
    if (this.#survey === undefined && isTime && isAllowed()) {
      this.#survey = this.#pagesOf(this.#disks.members);
      this.#surveyedMs = nowMs();
    }
    const untilMs = performance.now() + surveySliceMs;
    while (this.#survey !== undefined && performance.now() < untilMs) {
      const { done, value } = await this.#survey.next();
      if (done === true) this.#survey = undefined;
      else await this.#compressOrQueue(value);
    }
  }

  async #compressOrQueue(copies: readonly DiskCopy[]): Promise<void> {
    const tasks = Map.groupBy(copies, this.#taskNow());
    for (const [task, some] of tasks)
      if (task !== undefined && task !== 'compress') this.#remember(some);
    await this.#pace.each(tasks.get('compress') ?? [], async ({ chunk, disk }) => {
      // The old record takes its space until compaction comes, which is slower. What is passed over waits for the next survey.
      const { freeBytes, totalBytes } = disk.store.lastSpace;
      const mayGrow = !disk.settings.isDraining && freeBytes >= totalBytes * TIER_LIMITS.spareShare;
      return mayGrow ? this.#places.move(chunk, disk, disk, 'compressed') : 0;
    });
    await pause(TIER_LIMITS.surveyRestMs, this.#pace.signal);
  }

  async #exchange(rising: readonly DiskCopy[]): Promise<void> {
    const fill = fillOf(this.#taking('ssd'));
    const needsSearch = isCrowded(fill, rising);
    if (needsSearch && this.#options.nowMs() < this.#searchFromMs) return this.#remember(rising);
    const { down, up } = exchange(fill, needsSearch ? await this.#coldest() : [], rising);
    await this.#pace.each(down, (copy) => this.#moveTo('hdd', copy));
    // The space of those that went down comes with compaction. Until then, these wait.
    await this.#pace
      .each(up, (copy) => this.#moveTo('ssd', copy))
      .finally(() =>
        this.#remember(up.filter(({ chunk, disk }) => disk.store?.length(chunk) !== undefined)),
      );
  }

  async #coldest(): Promise<DiskCopy[]> {
    const { coldestMax, searchRestFactor } = TIER_LIMITS;
    const beganMs = this.#options.nowMs();
    let coldest: DiskCopy[] = [];
    for await (const page of this.#pagesOf(this.#taking('ssd'))) {
      coldest.push(...page.filter(({ place }) => place.notes?.class !== 'ssd' && !place.isStub));
      if (coldest.length >= 2 * coldestMax) coldest = coldest.sort(byWarmth).slice(0, coldestMax);
    }
    const nowMs = this.#options.nowMs();
    this.#searchFromMs =
      nowMs + Math.min(TIER_LIMITS.surveyMs, searchRestFactor * (nowMs - beganMs));
    return coldest.sort(byWarmth).slice(0, coldestMax);
  }

  async #moveTo(wanted: DiskClass, { chunk, place, disk }: DiskCopy): Promise<number> {
    const [to] = this.#places.targets(wanted, place.length);
    if (to?.settings.class !== wanted || disk.problem !== undefined) return 0;
    return this.#places.move(chunk, disk, to, wanted === 'hdd' ? 'compressed' : 'plain');
  }

  async #note(chunks: readonly ChunkId[], change: (notes: CopyNotes) => CopyNotes): Promise<void> {
    if (!this.#options.isAllowed()) return;
    const task = this.#taskNow();
    for (const disk of this.#disks.members) {
      const on = disk.settings.class;
      const places = await disk.store.note(chunks, change);
      const copies = places.map(([chunk, place]) => ({ chunk, place, on }));
      this.#remember(copies.filter((copy) => task(copy) !== undefined));
    }
  }

  #remember(copies: readonly PlacedCopy[]): void {
    for (const { chunk } of copies) if (this.#due.size < TIER_LIMITS.dueMax) this.#due.add(chunk);
  }

  #taskNow(): (copy: PlacedCopy) => TierTask | undefined {
    const { nowMs, compressAfterMs } = this.#options;
    const [now, compressAfterSeconds] = [nowMs() / 1000, compressAfterMs / 1000];
    const { isTiered } = this;
    return (copy) => taskOf(copy, { now, compressAfterSeconds, isTiered });
  }

  #copyOf(chunk: ChunkId): DiskCopy | undefined {
    const disk = this.#places.holderOf(chunk);
    const place = disk?.store.entry(chunk);
    return disk && place && { chunk, place, disk, on: disk.settings.class };
  }

  async *#pagesOf(disks: readonly OpenDisk[]): AsyncGenerator<DiskCopy[], void> {
    const isIn = (disk: OpenDisk) =>
      this.#disks.members.includes(disk) && !this.#pace.signal.aborted;
    for (const disk of disks) {
      for await (const page of isIn(disk) ? disk.store.pages() : []) {
        yield page.map(([chunk, place]) => ({ chunk, place, disk, on: disk.settings.class }));
        if (!isIn(disk)) break;
      }
    }
  }

  #taking(wanted: DiskClass): OpenDisk[] {
    return this.#disks.members.filter(
      ({ settings }) => settings.class === wanted && !settings.isDraining,
    );
  }
}

function fillOf(disks: readonly OpenDisk[]): Fill {
  const reports = disks.map(reportOf);
  const usedBytes = reports.reduce((sum, one) => sum + one.usedBytes, 0);
  return { usedBytes, roomBytes: reports.reduce((sum, one) => sum + one.freeBytes, usedBytes) };
}
