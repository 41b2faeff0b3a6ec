/** The disks of a peer, as it reports them. */

/** The classes of disks, the fastest first. */
export const DISK_CLASSES = ['ssd', 'hdd'] as const;
export type DiskClass = (typeof DISK_CLASSES)[number];

/** The states of a disk, each with what it means. */
export const DISK_STATES = {
  up: 'it takes data',
  draining: 'its data is moving to the other disks',
  drained: 'the disk of the data directory, which keeps only logs and metadata',
  missing: 'it is not mounted, or cannot be opened',
  hanging: 'it does not answer',
  failed: 'writing to it has failed',
} as const;
export type DiskState = keyof typeof DISK_STATES;

/** One disk of a peer. The figures of a disk that is out are 0. */
export interface DiskReport {
  /** Where it is mounted, as the peer sees that. The first disk of a peer is its data directory. */
  readonly path: string;
  readonly class: DiskClass;
  readonly state: DiskState;
  /** Why it is out, or why its data does not move, for people. */
  readonly problem?: string;
  /** Bytes that chunks may take in all. */
  readonly totalBytes: number;
  /** Bytes that are free for chunks, or will be when deleted ones are compacted. */
  readonly freeBytes: number;
  /** Bytes that the chunks take which are in use. */
  readonly usedBytes: number;
  /** Bytes that they would take more if none were compressed. */
  readonly savedBytes: number;
  /** Bytes that they would take more if none were archived. */
  readonly archivedBytes: number;
  /** Bytes that they would take more if none were erasure-coded. Absent from a peer of feature level 3. */
  readonly codedBytes?: number | undefined;
}

/** Bytes that copies take on the disks of each class, those that compression and erasure coding have saved, and those that the bucket stands in for. */
export type TierBytes = Readonly<Record<DiskClass | 'saved' | 'coded' | 'archived', number>>;

/** Adds up those that are known. */
export function sumOfTiers(all: readonly (TierBytes | undefined)[]): TierBytes {
  const sum = (tier: keyof TierBytes) => all.reduce((bytes, one) => bytes + (one?.[tier] ?? 0), 0);
  const [ssd, hdd] = [sum('ssd'), sum('hdd')];
  return { ssd, hdd, saved: sum('saved'), coded: sum('coded'), archived: sum('archived') };
}

/** Whether a disk's copies do not count now. */
export function isDiskOut({ state }: Pick<DiskReport, 'state'>): boolean {
  return state === 'missing' || state === 'hanging' || state === 'failed';
}
