/** Moves copies between the disks of a peer, in the background. No read waits for it. */
import { type ChunkId, describeFailure, HoldfastError } from '@holdfast/protocol';
import { type BulkGate, type OnFailure, type Rounds, Workers } from '@holdfast/runtime';
import type { CopyPlaces } from '../disks/copy-places.ts';
import type { Disk } from '../disks/disk.ts';
import type { Disks } from '../disks/disks.ts';
import { CHUNK_STORE_LIMITS } from '../limits.ts';
import type { ChunkStoreOptions } from '../store-options.ts';
import { TIER_LIMITS } from './limits.ts';
import { Pace } from './pace.ts';
import { Tiering, type TieringOptions } from './tiering.ts';

/** What the mover is told. */
export interface MoverOptions
  extends TieringOptions,
    Pick<ChunkStoreOptions, 'moveBytesPerSecond'> {
  /** Makes moves give way to synced writes. */
  readonly bulk?: BulkGate;
  /** Default: failed moves are told to nobody. */
  readonly workers?: Workers;
}

/** Works in rounds, at the rate of compaction. It keeps no record: after a restart it finds its work again. */
export class Mover {
  readonly tiering: Tiering;
  readonly #disks: Disks;
  readonly #pace: Pace;
  readonly #places: CopyPlaces;
  readonly #stop = new AbortController();
  /** Disks that were opened or have failed since the last round. */
  readonly #unchecked: Set<Disk>;
  readonly #obstacles = new WeakMap<Disk, string>();
  readonly #rounds: Rounds;

  constructor(disks: Disks, places: CopyPlaces, options: MoverOptions) {
    this.#disks = disks;
    this.#places = places;
    const { moveBytesPerSecond = CHUNK_STORE_LIMITS.moveBytesPerSecond } = options;
    this.#pace = new Pace(moveBytesPerSecond, this.#stop.signal, options.bulk);
    this.tiering = new Tiering(disks, places, this.#pace, options);
    this.#unchecked = new Set(disks.all.slice(1));
    const { workers = new Workers() } = options;
    this.#rounds = workers.add('disk-moves', TIER_LIMITS.lookMs, (_, failed) =>
      this.round(failed).then(() => TIER_LIMITS.lookMs),
    );
  }

  /** Goes round until it is closed. */
  start(): void {
    this.#rounds.start();
  }

  /** Ends after the moves under way. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#rounds.stop();
  }

  /** See Disks.onChange. */
  diskChanged(disk: Disk): void {
    this.#unchecked.add(disk);
    this.#obstacles.delete(disk);
    this.#rounds.wake();
  }

  /** Why the last round has not emptied a disk that is draining, for people. */
  obstacleOf(disk: Disk): string | undefined {
    return this.#obstacles.get(disk);
  }

  /** Does what is due now. Never rejects. */
  async round(failed: OnFailure = () => {}): Promise<void> {
    await this.#endMoves().catch(failed);
    const unchecked = [...this.#unchecked];
    this.#unchecked.clear();
    for (const disk of unchecked) {
      await this.#check(disk).catch((error: unknown) => {
        this.#unchecked.add(disk);
        failed(error);
      });
    }
    for (const disk of this.#disks.members.filter(({ settings }) => settings.isDraining)) {
      await this.#drain(disk).catch((error: unknown) => {
        this.#obstacles.set(disk, describeFailure(error));
        failed(error);
      });
    }
    await this.tiering.balance().catch(failed);
    await this.tiering.survey().catch(failed);
  }

  /** Finishes the moves whose old copy could not be deleted. */
  async #endMoves(): Promise<void> {
    for (const chunk of this.#places.doubled) {
      await this.#places.keepOne(chunk);
      this.#places.doubled.delete(chunk);
    }
  }

  /** Drops second copies of the chunks of a disk that counts, and saves what can be read of one that has failed. */
  async #check(disk: Disk): Promise<void> {
    if (!this.#disks.all.includes(disk) || this.#disks.all.length === 1) return;
    if (disk.problem === undefined) {
      await this.#eachChunkOf(disk, (chunk) => this.#places.keepOne(chunk).then(() => 0));
    } else if (disk.problem.state === 'failed') {
      await this.#eachChunkOf(disk, async (chunk) => {
        const isKnown = this.#places.sources(chunk).some((one) => one !== disk);
        return isKnown ? 0 : this.#moveOff(chunk, disk);
      });
    }
  }

  async #drain(disk: Disk): Promise<void> {
    await this.#eachChunkOf(disk, async (chunk) =>
      disk.settings.isDraining ? this.#moveOff(chunk, disk) : 0,
    );
    if (this.#stop.signal.aborted || !disk.settings.isDraining) return;
    const damaged = disk.store?.damaged.size ?? 0;
    if (damaged > 0)
      throw new HoldfastError(
        'CORRUPT',
        `${damaged} of its chunks are damaged, and wait for repair`,
      );
    this.#obstacles.delete(disk);
    if (disk === this.#disks.home) return;
    await disk.store?.reviewFreed();
    await this.#disks.removeDrained(disk);
  }

  async #moveOff(chunk: ChunkId, from: Disk): Promise<number> {
    const length = from.store?.length(chunk) ?? 0;
    const [to] = this.#places.targets(from.settings.class, length);
    if (to === undefined)
      throw new HoldfastError('ENOSPC', 'no other disk of this host takes data');
    return this.#places.move(chunk, from, to);
  }

  /** `work` resolves to the bytes that it has moved. */
  async #eachChunkOf(disk: Disk, work: (chunk: ChunkId) => Promise<number>): Promise<void> {
    const { store, problem } = disk;
    for await (const page of store?.pages() ?? []) {
      if (this.#stop.signal.aborted || disk.problem !== problem) return;
      await this.#pace.each(page, ([chunk]) => work(chunk));
    }
  }
}
