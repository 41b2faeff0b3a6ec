/** The load of all hosts and volumes over time: a file for each, and in memory only what was added since the last save. */
import { createHash } from 'node:crypto';
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Log, Semaphore } from '@holdfast/runtime';
import { HISTORY_LIMITS } from '../limits.ts';
import { type Amounts, added, coveredSeconds } from './amounts.ts';
import {
  createRingFile,
  RingFile,
  type RingSubject,
  type Slots,
  subjectOfFile,
} from './ring-file.ts';
import { type SlotRange, slotsOf, TIERS, type Tier } from './tiers.ts';

/** Slots of one tier that wait for the disk. Only a disk that hangs lets them become so many. */
const UNSAVED_MAX = 120;
/** Seconds by which another peer's slot must be more complete to replace ours. The same reports arrive a little apart. */
const MORE_SECONDS = 1;
const KEPT_MS = TIERS[2].stepMs * TIERS[2].slots;

interface Ring {
  hasFile: boolean;
  /** When something was last added, in milliseconds since 1970. */
  changedMs: number;
  unsaved: Map<Tier, Slots>;
}

/** Options of {@link Rings}. */
export interface RingsOptions {
  readonly directory: string;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly log: Log;
}

/** The rings of one peer. Its asynchronous methods throw what the file system does. */
export class Rings {
  readonly #options: RingsOptions;
  readonly #rings = new Map<RingSubject, Ring>();
  /** One user of the files at a time: a read must not see an amount both saved and unsaved. */
  readonly #files = new Semaphore(1);

  constructor(options: RingsOptions) {
    this.#options = options;
  }

  /** Finds the files, before any other call. One with a damaged header, or of another version, is removed. */
  async load(): Promise<void> {
    const { directory, log } = this.#options;
    for (const name of await readdir(directory)) {
      if (!name.endsWith('.ring')) continue;
      const path = join(directory, name);
      const subject = await subjectOfFile(path).catch(() => undefined);
      if (subject !== undefined && this.#pathOf(subject) === path) {
        const { mtimeMs } = await stat(path);
        this.#rings.set(subject, { hasFile: true, changedMs: mtimeMs, unsaved: new Map() });
      } else {
        log.warn({ event: 'history.damaged', path });
        await rm(path, { force: true });
      }
    }
  }

  /** When anything was last added, in milliseconds since 1970; 0 if nothing ever was. */
  get changedMs(): number {
    return this.#rings.values().reduce((last, { changedMs }) => Math.max(last, changedMs), 0);
  }

  /** Whether the load of some volume waits for the next save. */
  get hasUnsavedTraffic(): boolean {
    return this.#rings
      .entries()
      .some(([name, ring]) => name.startsWith('volume/') && ring.unsaved.size > 0);
  }

  /** Whether nothing of a subject is on disk, as after damage. */
  isNew(subject: RingSubject): boolean {
    return this.#rings.get(subject)?.hasFile !== true;
  }

  /** The hosts or volumes to which something was added since a time. */
  subjects(kind: 'host' | 'volume', sinceMs = 0): RingSubject[] {
    return [...this.#rings]
      .filter(([subject, { changedMs }]) => subject.startsWith(kind) && changedMs >= sinceMs)
      .map(([subject]) => subject);
  }

  /** Adds amounts that were counted in the last `ms` milliseconds. Each slot gets its share of that time. */
  add(subject: RingSubject, amounts: Amounts, ms: number): void {
    const nowMs = this.#options.now();
    const ring = this.#ringOf(subject);
    if (ring === undefined) return;
    for (const tier of TIERS) {
      const slots: Slots = ring.unsaved.get(tier) ?? new Map();
      ring.unsaved.set(tier, slots);
      const { first, last } = slotsOf(tier, nowMs - ms, nowMs, nowMs);
      for (let slot = first; slot <= last && slots.size < UNSAVED_MAX; slot++) {
        const from = Math.max(nowMs - ms, slot * tier.stepMs);
        const until = Math.min(nowMs, (slot + 1) * tier.stepMs);
        slots.set(slot, added(slots.get(slot), amounts, (until - from) / ms));
      }
    }
  }

  /** Undefined while there are far too many. The next save makes space. */
  #ringOf(subject: RingSubject): Ring | undefined {
    const isFull = this.#rings.size >= 2 * HISTORY_LIMITS.volumesMax;
    if (isFull && !this.#rings.has(subject)) return undefined;
    const ring = this.#rings.get(subject) ?? { hasFile: false, changedMs: 0, unsaved: new Map() };
    ring.changedMs = this.#options.now();
    this.#rings.set(subject, ring);
    return ring;
  }

  /** The slots of a range that have reports, saved or not. */
  read(subject: RingSubject, tier: Tier, range: SlotRange): Promise<Slots> {
    return this.#files.run(async () => {
      const ring = this.#rings.get(subject);
      await using file = ring?.hasFile ? await this.#open(subject, ring, 'r') : undefined;
      const slots: Slots = (await file?.read(tier, range)) ?? new Map();
      for (const [slot, amounts] of ring?.unsaved.get(tier) ?? [])
        if (slot >= range.first && slot <= range.last)
          slots.set(slot, added(slots.get(slot), amounts));
      return slots;
    });
  }

  /** Takes those of another peer's slots for which it has had more reports. Resolves to whether there were any. */
  async adopt(subject: RingSubject, tier: Tier, theirs: Slots): Promise<boolean> {
    const nowMs = this.#options.now();
    const numbers = [...theirs.keys()];
    const [since, until] = [Math.min(...numbers), Math.max(...numbers) + 1];
    const range = slotsOf(tier, since * tier.stepMs, until * tier.stepMs, nowMs);
    const ours = await this.read(subject, tier, range);
    const better = [...theirs].filter(
      ([slot, amounts]) =>
        slot >= range.first &&
        slot <= range.last &&
        (!ours.has(slot) ||
          coveredSeconds(amounts) > coveredSeconds(ours.get(slot)) + MORE_SECONDS),
    );
    const ring = better.length === 0 ? undefined : this.#ringOf(subject);
    if (ring === undefined) return false;
    for (const [slot] of better) ring.unsaved.get(tier)?.delete(slot);
    await this.#files.run(async () => {
      await using file = await this.#open(subject, ring, 'r+');
      await file.write(tier, new Map(better));
    });
    return true;
  }

  /** Removes the rings that are too old or too many, and writes what was added. What cannot be written is lost. */
  async save(): Promise<void> {
    await this.#prune('host', HISTORY_LIMITS.hostsMax);
    await this.#prune('volume', HISTORY_LIMITS.volumesMax);
    for (const [subject, ring] of this.#rings)
      if (ring.unsaved.size > 0) await this.#files.run(() => this.#saveRing(subject, ring));
  }

  async #saveRing(subject: RingSubject, ring: Ring): Promise<void> {
    const { unsaved } = ring;
    ring.unsaved = new Map();
    await using file = await this.#open(subject, ring, 'r+');
    for (const [tier, slots] of unsaved) {
      const last = Math.max(...slots.keys());
      const first = Math.max(Math.min(...slots.keys()), last - tier.slots + 1);
      const saved = await file.read(tier, { first, last });
      const sums = [...slots].map(([slot, row]) => [slot, added(saved.get(slot), row)] as const);
      await file.write(tier, new Map(sums));
    }
  }

  async #prune(kind: 'host' | 'volume', countMax: number): Promise<void> {
    const changedMs = (subject: RingSubject): number => this.#rings.get(subject)?.changedMs ?? 0;
    const newestFirst = this.subjects(kind).sort((a, b) => changedMs(b) - changedMs(a));
    for (const [rank, subject] of newestFirst.entries()) {
      if (rank < countMax && changedMs(subject) > this.#options.now() - KEPT_MS) continue;
      this.#rings.delete(subject);
      await this.#files.run(() => rm(this.#pathOf(subject), { force: true }));
    }
  }

  async #open(subject: RingSubject, ring: Ring, flags: 'r' | 'r+'): Promise<RingFile> {
    const path = this.#pathOf(subject);
    if (!ring.hasFile) await createRingFile(path, subject);
    ring.hasFile = true;
    return RingFile.open(path, subject, flags).catch((error: NodeJS.ErrnoException) => {
      // Somebody has deleted it. It begins anew.
      if (error.code === 'ENOENT') ring.hasFile = false;
      throw error;
    });
  }

  /** A name may be as long as that of a file, and comes from another host. */
  #pathOf(subject: RingSubject): string {
    const digest = createHash('sha256').update(subject).digest('hex');
    return join(this.#options.directory, `${digest.slice(0, 32)}.ring`);
  }
}
