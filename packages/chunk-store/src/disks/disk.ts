/** What the set knows of each of its disks, and the disk of the data directory. */
import type { DiskReport } from '@holdfast/protocol';
import type { ChunkStore } from '../store.ts';
import type { DiskSettings } from './disk-list.ts';

/** Why a disk is out. */
export interface DiskProblem {
  readonly state: 'missing' | 'hanging' | 'failed';
  readonly message: string;
}

/** One disk of a peer. */
export interface Disk {
  readonly path: string;
  readonly settings: DiskSettings;
  /** Undefined while it is not open. */
  readonly store: ChunkStore | undefined;
  /** Undefined while its copies count. */
  readonly problem: DiskProblem | undefined;
  /** Whether an operation has been waiting for it for long. */
  readonly isStalled: boolean;
  /** Runs an operation on its store. Throws DISK_FAILED as soon as the disk hangs or is missing, though the operation may go on. */
  run<T>(operation: (store: ChunkStore) => Promise<T>): Promise<T>;
}

/** A disk whose store is open. */
export type OpenDisk = Disk & { readonly store: ChunkStore };

/** The disk of the data directory. It has the log and all indexes, so the peer cannot go on without it. */
export class HomeDisk implements OpenDisk {
  readonly path: string;
  readonly store: ChunkStore;
  readonly problem = undefined;
  readonly isStalled = false;
  settings: DiskSettings;

  constructor(path: string, settings: DiskSettings, store: ChunkStore) {
    this.path = path;
    this.settings = settings;
    this.store = store;
  }

  run<T>(operation: (store: ChunkStore) => Promise<T>): Promise<T> {
    return operation(this.store);
  }
}

/** A disk as of the last look at its free space. It never waits for the disk. */
export function reportOf(disk: Disk): DiskReport {
  const { path, settings, store, problem } = disk;
  const named = { path, class: settings.class };
  const failure = store?.failure && { state: 'failed' as const, message: store.failure.message };
  const { state, message } = problem ?? failure ?? {};
  if (state !== undefined && message !== undefined)
    return {
      ...named,
      state,
      problem: message,
      totalBytes: 0,
      freeBytes: 0,
      usedBytes: 0,
      savedBytes: 0,
      archivedBytes: 0,
    };
  const { freeBytes = 0, liveBytes = 0, deadBytes = 0, savedBytes = 0 } = store?.lastDisk ?? {};
  const isDrained = disk instanceof HomeDisk && disk.store.digests.total === 0;
  return {
    ...named,
    state: settings.isDraining ? (isDrained ? 'drained' : 'draining') : 'up',
    totalBytes: store?.lastSpace.totalBytes ?? 0,
    freeBytes: freeBytes + deadBytes,
    usedBytes: liveBytes,
    savedBytes,
    archivedBytes: store?.lastDisk.archivedBytes ?? 0,
    codedBytes: store?.lastDisk.codedBytes ?? 0,
  };
}
