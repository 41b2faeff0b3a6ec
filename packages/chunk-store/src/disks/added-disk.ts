/** A disk beside that of the data directory. It may fail, hang or be absent, and the peer goes on. */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { describeFailure, HoldfastError, isWithheld } from '@holdfast/protocol';
import { type Rounds, Workers } from '@holdfast/runtime';
import { isNoSpace } from '../segment-writer.ts';
import type { ChunkStore } from '../store.ts';
import type { Disk, DiskProblem } from './disk.ts';
import type { DiskRecord } from './disk-list.ts';
import { readMarker, segmentsPath } from './disk-marker.ts';
import type { DISK_LIMITS } from './limits.ts';

/** See DISK_LIMITS. */
export type ProbeLimits = Readonly<
  Record<keyof Pick<typeof DISK_LIMITS, 'probeMs' | 'stallMs' | 'hangMs'>, number>
>;

/** What {@link AddedDisk} works with. */
export interface AddedDiskParts {
  /** `onFailure`: see ChunkStoreOptions. */
  readonly open: (
    record: DiskRecord,
    onFailure: (error: HoldfastError) => void,
  ) => Promise<ChunkStore>;
  /** Told at once when the disk has gone out, has come back, or is out for another reason. */
  readonly onChange: (disk: AddedDisk) => void;
  readonly limits: ProbeLimits;
  readonly workers?: Workers | undefined;
}

interface Operation {
  readonly beganMs: number;
  readonly reject: (error: HoldfastError) => void;
}

/**
 * Probes its disk until it is closed. A disk that was missing or hung comes back by itself. One that has failed stays
 * out, or each new failure would have its copies made again; but it can still be read.
 */
export class AddedDisk implements Disk {
  settings: DiskRecord;
  /** Resolves when the disk is first known to be usable, or out. */
  readonly known: Promise<void>;
  readonly #parts: AddedDiskParts;
  readonly #markKnown: () => void;
  readonly #probes: Rounds;
  /** The oldest first. */
  readonly #operations = new Set<Operation>();
  #store: ChunkStore | undefined;
  #problem: DiskProblem | undefined = { state: 'missing', message: 'it is being opened' };
  /** The store is being opened or closed. */
  #changing: Promise<void> | undefined;
  #isClosed = false;

  constructor(record: DiskRecord, parts: AddedDiskParts) {
    this.settings = record;
    this.#parts = parts;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.known = promise;
    this.#markKnown = resolve;
    const { limits, workers = new Workers() } = parts;
    const probe = (): Promise<number> => this.#look().then(() => limits.probeMs);
    // A disk in order that nobody uses is probed less and less often. `run` ends that.
    const isUnused = (): boolean => this.#problem === undefined && this.#operations.size === 0;
    const use = { onChange: () => () => {}, isWatched: isUnused };
    this.#probes = workers.add('disk-probes', limits.probeMs, probe, use);
    this.#probes.start();
  }

  get path(): string {
    return this.settings.path;
  }

  get store(): ChunkStore | undefined {
    return this.#store;
  }

  get problem(): DiskProblem | undefined {
    return this.#problem;
  }

  get isStalled(): boolean {
    const [oldest] = this.#operations;
    return oldest !== undefined && performance.now() - oldest.beganMs > this.#parts.limits.stallMs;
  }

  run<T>(operation: (store: ChunkStore) => Promise<T>): Promise<T> {
    const store = this.#store;
    if (store === undefined || this.#problem?.state === 'hanging')
      return Promise.reject(this.#refusal());
    this.#probes.keepPace();
    return new Promise((resolve, reject) => {
      const waiting = { beganMs: performance.now(), reject };
      this.#operations.add(waiting);
      operation(store)
        .finally(() => this.#operations.delete(waiting))
        .then(resolve, reject);
    });
  }

  /** Does not wait for a disk that hangs. */
  async close(): Promise<void> {
    this.#isClosed = true;
    void this.#probes.stop();
    const closed = (this.#changing ?? Promise.resolve()).then(() => this.#closeStore());
    if (this.#problem?.state !== 'hanging') await closed;
  }

  /** Never rejects. */
  async #look(): Promise<void> {
    const { hangMs } = this.#parts.limits;
    const message = `it has not answered for ${hangMs / 1000} seconds`;
    const deadline = setTimeout(() => this.#become({ state: 'hanging', message }), hangMs).unref();
    try {
      this.#follow(await this.#probe());
    } catch (error) {
      const state = this.#store === undefined ? 'missing' : 'failed';
      // A shortage of the host says nothing about a disk that is in use.
      if (state === 'missing' || !isWithheld(error))
        this.#follow({ state, message: describeFailure(error) });
    } finally {
      clearTimeout(deadline);
    }
  }

  async #probe(): Promise<DiskProblem | undefined> {
    const marker = await readMarker(this.path);
    if (marker?.id !== this.settings.id) {
      const message = marker === undefined ? 'it is not mounted' : 'another disk is mounted there';
      return { state: 'missing', message };
    }
    // The marker comes from the page cache. Only a flush shows whether the disk is slow or hangs.
    if (this.isStalled || this.#changing !== undefined) await flushProbe(this.path);
    await this.#store?.space();
    return undefined;
  }

  #follow(found: DiskProblem | undefined): void {
    if (this.#isClosed) return;
    if (found?.state === 'missing') {
      this.#become(found);
      if (this.#store !== undefined) this.#change(() => this.#closeStore());
    } else if (found !== undefined) this.#become(found);
    else if (this.#store === undefined) this.#change(() => this.#open());
    // Not sooner: a departure that lands late could remove what has become the only copy.
    else if (this.#problem?.state === 'hanging' && this.#operations.size === 0) {
      const { failure } = this.#store;
      this.#become(failure && { state: 'failed', message: failure.message });
    }
  }

  /** `work` never rejects. The next probe tries again if other work is under way. */
  #change(work: () => Promise<void>): void {
    this.#changing ??= work().finally(() => {
      this.#changing = undefined;
    });
  }

  async #open(): Promise<void> {
    try {
      const store: ChunkStore = await this.#parts.open(this.settings, ({ message }) => {
        if (this.#store === store) this.#become({ state: 'failed', message });
      });
      this.#store = store;
      await store.space();
      this.#become(undefined);
    } catch (error) {
      await this.#closeStore();
      this.#become({ state: 'missing', message: describeFailure(error) });
    }
  }

  /** What fails here is read from the segments at the next opening. */
  async #closeStore(): Promise<void> {
    const store = this.#store;
    this.#store = undefined;
    await store?.close().catch(() => undefined);
  }

  #become(problem: DiskProblem | undefined): void {
    const isSame = problem?.state === this.#problem?.state;
    const isNews =
      !isSame || (problem?.state === 'missing' && problem.message !== this.#problem?.message);
    if (isNews && !this.#isClosed) {
      this.#problem = problem;
      this.#parts.onChange(this);
    }
    this.#markKnown();
    if (problem === undefined || problem.state === 'failed') return;
    for (const { reject } of this.#operations) reject(this.#refusal());
  }

  #refusal(): HoldfastError {
    const message = this.#problem?.message ?? 'it is closed';
    return new HoldfastError('DISK_FAILED', `the disk ${this.path} is out: ${message}`);
  }
}

/** ENOKEY, for which Node has no name. */
const NO_KEY_ERRNO = -126;

/** Writes a byte through to the disk. A refusal for lack of space is an answer too, and so is that of a disk which is still locked. */
async function flushProbe(disk: string): Promise<void> {
  try {
    await using file = await open(join(segmentsPath(disk), 'probe'), 'w', 0o600);
    await file.write('.');
    await file.datasync();
  } catch (error) {
    if (!isNoSpace(error) && (error as NodeJS.ErrnoException).errno !== NO_KEY_ERRNO) throw error;
  }
}
