/** Which disks a peer has: opens them, adds and removes them, and keeps the digests of those that count. */
import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  bytesText,
  type DiskClass,
  type DiskReport,
  HoldfastError,
  type PeerNumber,
} from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import { PartitionDigests } from '../digests.ts';
import { type ChunkFigures, ChunkMetrics } from '../metrics.ts';
import { ChunkStore } from '../store.ts';
import type { ChunkStoreOptions } from '../store-options.ts';
import { AddedDisk, type ProbeLimits } from './added-disk.ts';
import { type Disk, HomeDisk, type OpenDisk, reportOf } from './disk.ts';
import { type DiskList, type DiskRecord, readDiskList, writeDiskList } from './disk-list.ts';
import { markDisk, markerPath, readMarker, segmentsPath, unmarkDisk } from './disk-marker.ts';
import { DISK_LIMITS } from './limits.ts';

/** What a peer's disks are opened with. `capacityBytes` and `onFailure` concern only the disk of the data directory. */
export interface DisksOptions extends Omit<ChunkStoreOptions, 'added' | 'metrics'> {
  /** Is written on each disk that is added. */
  readonly owner: { readonly clusterId: string; readonly peer: PeerNumber };
  /** Told when an added disk has gone out or has come back, and when one was added or removed. */
  readonly onDiskChange?: (disk: DiskReport | { path: string; state: 'removed' }) => void;
  /** Awaited before each opening of an added disk. While it throws, the disk is missing. */
  readonly unlock?: (record: DiskRecord, directory: string) => Promise<void>;
  /** For tests. */
  readonly probes?: Partial<ProbeLimits>;
}

/** A disk to add. `path` is absolute, and has no symbolic links. */
export interface NewDisk {
  readonly path: string;
  readonly class: DiskClass;
  /** Bytes that chunks may take; 0: all of the disk but the reserve. Absent: as it was, or 0. */
  readonly capacityBytes?: number | undefined;
}

/** The disks of a peer. The first is that of its data directory. */
export class Disks {
  /**
   * The sum of the digests of all disks that count. A chunk that is on two of them, as during its move, counts twice
   * and cancels out of the hash. Repair then lists its partition in vain, as for a write in flight.
   */
  readonly digests = new PartitionDigests();
  readonly home: HomeDisk;
  /** Called when a disk has begun or ceased to count, or its settings have changed. */
  onChange: (disk: Disk) => void = () => {};
  readonly #options: DisksOptions & { readonly metrics: ChunkMetrics };
  readonly #edits = new Semaphore(1);
  /** The disks that count, each with what takes its digests out of the sum. */
  readonly #counted = new Map<Disk, () => void>();
  #added: readonly AddedDisk[] = [];
  #members: readonly OpenDisk[] = [];

  private constructor(home: HomeDisk, options: DisksOptions & { readonly metrics: ChunkMetrics }) {
    this.home = home;
    this.#options = options;
    this.#count(home, true);
  }

  /** Resolves when each added disk is open or out. Throws as ChunkStore.open and readDiskList. */
  static async open(dataDirectory: string, options: DisksOptions): Promise<Disks> {
    const list = await readDiskList(dataDirectory);
    let disks: Disks | undefined;
    const metrics = new ChunkMetrics(
      options.registry,
      summedFigures(() => disks),
    );
    const store = await ChunkStore.open(segmentsPath(dataDirectory), { ...options, metrics });
    await store.space();
    disks = new Disks(new HomeDisk(dataDirectory, list.home, store), { ...options, metrics });
    const added = list.added.map((record) => disks.#begin(record));
    await Promise.all(added.map(({ known }) => known));
    return disks;
  }

  get all(): readonly Disk[] {
    return [this.home, ...this.#added];
  }

  /** The disks whose copies count. */
  get members(): readonly OpenDisk[] {
    return this.#members;
  }

  /**
   * Adds a disk, durably. One that this peer has, or had, keeps its data: it gets the new path and class, is no longer
   * drained, and is opened again if it was out. `prepare`: see markDisk. Throws CONFLICT, DISK_FAILED, and as write(2).
   */
  add(disk: NewDisk, prepare?: (directory: string) => Promise<void>): Promise<DiskReport> {
    return this.#edits.run(async () => {
      const settings = { class: disk.class, isDraining: false };
      if (disk.path === this.home.path) return this.#set(this.home, settings);
      const id = await this.#claim(disk.path, prepare);
      const known = this.#added.find((one) => one.settings.id === id);
      const { path, capacityBytes = known?.settings.capacityBytes ?? 0 } = disk;
      const isAsOpened = known?.path === path && known.settings.capacityBytes === capacityBytes;
      if (isAsOpened && known.problem === undefined) return this.#set(known, settings);
      const record = { ...settings, id, path, capacityBytes };
      await this.#save({ added: [...this.#recordsWithout(known), record] });
      if (known !== undefined) await this.#end(known);
      const added = this.#begin(record);
      await added.known;
      if (added.problem === undefined) return reportOf(added);
      throw new HoldfastError(
        'DISK_FAILED',
        `${path} is listed now, but cannot be used: ${added.problem.message}; remove the cause, or forget it with 'holdfast disk drain ${path} --force'`,
      );
    });
  }

  /** The id of the disk at a path, which is marked if it is new. */
  async #claim(path: string, prepare?: (directory: string) => Promise<void>): Promise<string> {
    const { owner } = this.#options;
    const marker = await readMarker(path);
    if (
      marker !== undefined &&
      (marker.clusterId !== owner.clusterId || marker.peer !== owner.peer)
    ) {
      throw new HoldfastError(
        'CONFLICT',
        `${path} has the data of peer ${marker.peer} of cluster ${marker.clusterId}; if that is not needed any more, remove ${markerPath(path)} and ${segmentsPath(path)}`,
      );
    }
    const listed = this.#added.find((one) => one.path === path);
    if (listed !== undefined && listed.settings.id !== marker?.id) {
      throw new HoldfastError(
        'CONFLICT',
        `another disk is expected at ${path}; mount it, or forget it first with 'holdfast disk drain ${path} --force'`,
      );
    }
    const isNew = !this.#added.some((one) => one.settings.id === marker?.id);
    if (isNew && this.all.length >= DISK_LIMITS.disksMax)
      throw new HoldfastError('CONFLICT', `a host has at most ${DISK_LIMITS.disksMax} disks`);
    if (marker !== undefined) return marker.id;
    const id = randomBytes(8).toString('hex');
    await markDisk(path, { ...owner, id }, prepare);
    return id;
  }

  /**
   * Has a disk emptied, durably: the mover does that, and then calls {@link removeDrained}. Throws NOT_FOUND, CONFLICT
   * for a disk that is out, ENOSPC if the others cannot take its data.
   */
  drain(path: string): Promise<DiskReport> {
    return this.#edits.run(async () => {
      const disk = this.#at(path);
      if (disk.problem !== undefined) {
        throw new HoldfastError(
          'CONFLICT',
          `${path} cannot be emptied, because ${disk.problem.message}; once 'holdfast status' reports no missing copies, forget it with --force`,
        );
      }
      const others = this.#members.filter((one) => one !== disk && !one.settings.isDraining);
      if (others.length === 0)
        throw new HoldfastError(
          'CONFLICT',
          `no other disk of this host takes data; add one first, or empty the whole host with 'holdfast node drain'`,
        );
      await this.home.store.space();
      const freeBytes = others.reduce((sum, one) => sum + reportOf(one).freeBytes, 0);
      const { usedBytes } = reportOf(disk);
      if (freeBytes < usedBytes) {
        throw new HoldfastError(
          'ENOSPC',
          `${path} has ${bytesText(usedBytes)} of data, and the other disks of this host have ${bytesText(freeBytes)} free; add a disk first`,
        );
      }
      return this.#set(disk, { class: disk.settings.class, isDraining: true });
    });
  }

  /** Forgets an added disk at once, durably. What is on it stays, and {@link add} finds it again. Throws NOT_FOUND, CONFLICT. */
  forget(path: string): Promise<void> {
    return this.#edits.run(async () => {
      const disk = this.#at(path);
      if (disk instanceof HomeDisk)
        throw new HoldfastError(
          'CONFLICT',
          `${path} is the data directory, which cannot be forgotten; leave out --force`,
        );
      await this.#remove(disk);
    });
  }

  /** Removes an added disk and its files, if it is draining and has no chunk left. */
  removeDrained(disk: Disk): Promise<void> {
    return this.#edits.run(async () => {
      const isDrained = disk.settings.isDraining && this.#counted.has(disk) && disk.store?.isEmpty;
      if (!(disk instanceof AddedDisk && isDrained === true)) return;
      await this.#remove(disk, () => unmarkDisk(disk.path));
    });
  }

  async close(): Promise<void> {
    await Promise.all(this.#added.map((disk) => disk.close()));
    await this.home.store.close();
  }

  #at(path: string): HomeDisk | AddedDisk {
    const disk = [this.home, ...this.#added].find((one) => one.path === path);
    if (disk !== undefined) return disk;
    const paths = this.all.map((one) => one.path).join(', ');
    throw new HoldfastError('NOT_FOUND', `this host has no disk ${path}; it has ${paths}`);
  }

  async #set(disk: HomeDisk | AddedDisk, settings: DiskList['home']): Promise<DiskReport> {
    if (disk instanceof HomeDisk) {
      await this.#save({ home: settings });
      disk.settings = settings;
    } else {
      const record = { ...disk.settings, ...settings };
      await this.#save({ added: this.#added.map((one) => (one === disk ? record : one.settings)) });
      disk.settings = record;
    }
    this.onChange(disk);
    return reportOf(disk);
  }

  /** The disk is listed until `clear` has ended, so that nobody unmounts it sooner. */
  async #remove(disk: AddedDisk, clear?: () => Promise<void>): Promise<void> {
    await this.#save({ added: this.#recordsWithout(disk) });
    await this.#end(disk, clear);
    await rm(this.#stateOf(disk.settings), { recursive: true, force: true });
    this.#options.onDiskChange?.({ path: disk.path, state: 'removed' });
  }

  #recordsWithout(disk: AddedDisk | undefined): DiskRecord[] {
    return this.#added.filter((one) => one !== disk).map(({ settings }) => settings);
  }

  #save(change: Partial<DiskList>): Promise<void> {
    const list = { home: this.home.settings, added: this.#recordsWithout(undefined) };
    return writeDiskList(this.home.path, { ...list, ...change });
  }

  #begin(record: DiskRecord): AddedDisk {
    const disk = new AddedDisk(record, {
      open: (current, onFailure) => this.#openStore(current, onFailure),
      limits: { ...DISK_LIMITS, ...this.#options.probes },
      workers: this.#options.workers,
      onChange: () => {
        this.#count(disk, disk.problem === undefined);
        this.#options.onDiskChange?.(reportOf(disk));
      },
    });
    this.#added = [...this.#added, disk];
    return disk;
  }

  async #end(disk: AddedDisk, clear?: () => Promise<void>): Promise<void> {
    this.#count(disk, false);
    try {
      await disk.close();
      await clear?.();
    } finally {
      this.#added = this.#added.filter((one) => one !== disk);
      this.onChange(disk);
    }
  }

  async #openStore(
    record: DiskRecord,
    onFailure: (error: HoldfastError) => void,
  ): Promise<ChunkStore> {
    const { path, capacityBytes } = record;
    const { unlock, onDamage } = this.#options;
    await unlock?.(record, segmentsPath(path));
    return ChunkStore.open(segmentsPath(path), {
      ...this.#options,
      capacityBytes,
      onFailure,
      onDamage: (fields) => onDamage?.({ ...fields, disk: path }),
      added: {
        stateDirectory: this.#stateOf(record),
        witness: markerPath(path),
        readThreads: DISK_LIMITS.readThreads,
      },
    });
  }

  #stateOf({ id }: DiskRecord): string {
    return join(this.home.path, 'disks', id);
  }

  #count(disk: Disk, counts: boolean): void {
    this.#counted.get(disk)?.();
    this.#counted.delete(disk);
    if (counts && disk.store !== undefined)
      this.#counted.set(disk, this.digests.include(disk.store.digests));
    this.#members = [...this.#counted.keys()] as OpenDisk[];
    this.onChange(disk);
  }
}

function summedFigures(disks: () => Disks | undefined): ChunkFigures {
  const sum = (name: Exclude<keyof ChunkFigures, 'isFailed'>) => (): number =>
    (disks()?.members ?? []).reduce((total, { store }) => total + store.figures[name](), 0);
  return {
    storedChunks: sum('storedChunks'),
    liveBytes: sum('liveBytes'),
    deadBytes: sum('deadBytes'),
    retainedBytes: sum('retainedBytes'),
    damagedChunks: sum('damagedChunks'),
    pendingBytes: sum('pendingBytes'),
    isFailed: () => disks()?.all.some(({ problem, store }) => problem ?? store?.failure) === true,
  };
}
