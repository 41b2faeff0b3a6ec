/** Decides when the trash has to free space early, and which volume goes first. */
import type { RemovedVolume, VolumeRecord } from '@holdfast/protocol';

/** Bytes that a peer has for data. */
export interface PeerDataSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** Space of a peer below which the trash is emptied: a share of all that it has, or bytes. */
const FREE_SHARE_MIN = 0.1;
const FREE_BYTES_MIN = 10 * 2 ** 30;
/** Below so many times that it is said that this will happen. */
const WARNED_TIMES = 2;

/** Milliseconds that a removed volume stays however short space is: time to read the warning, and to undo a mistake. */
export const KEPT_MS_MIN = 600_000;

/** Bytes that a peer lacks to what has to stay free; negative when there is more. */
function lacking({ totalBytes, freeBytes }: PeerDataSpace, times = 1): number {
  return Math.min(totalBytes * FREE_SHARE_MIN, FREE_BYTES_MIN) * times - freeBytes;
}

/** Whether the trash will soon have to free space. */
export function isSpaceLow(spaces: readonly PeerDataSpace[]): boolean {
  return spaces.some((space) => lacking(space, WARNED_TIMES) > 0);
}

/** Of the peers that say it and take data: a drained one or a witness gains nothing by what is deleted. */
export function spacesOf(
  peers: readonly {
    readonly space?: PeerDataSpace | undefined;
    readonly isDrained?: boolean | undefined;
    readonly isWitness?: boolean | undefined;
  }[],
): readonly PeerDataSpace[] {
  return peers
    .filter(({ isDrained, isWitness }) => isDrained !== true && isWitness !== true)
    .flatMap(({ space }) => space ?? []);
}

/** Adds to what is told of a volume that was removed just now that it may not get its whole time. */
export function withRisk(
  removed: RemovedVolume,
  spaces: readonly PeerDataSpace[],
  nowMs: number,
): RemovedVolume {
  const atRiskFrom = new Date(nowMs + KEPT_MS_MIN).toISOString();
  return isSpaceLow(spaces) && atRiskFrom < (removed.until ?? '')
    ? { ...removed, atRiskFrom }
    : removed;
}

/** Milliseconds in which the space of a deleted volume comes back, at least and at most; and how fast it comes. */
const RETURN_MS_MIN = 120_000;
const RETURN_MS_MAX = 600_000;
const RETURN_BYTES_PER_MS = 10_000;

/** Milliseconds for which so many deleted bytes count as coming back. After that, they are back and may be used up. */
export function returnMs(bytes: number): number {
  return Math.min(RETURN_MS_MIN + bytes / RETURN_BYTES_PER_MS, RETURN_MS_MAX);
}

/** A volume that was deleted to free space; its bytes come back in the minutes after that. */
export interface EarlyDeletion {
  readonly bytes: number;
  readonly replicas: number;
}

/**
 * The volume that has to be deleted next, before its time, since a peer lacks space: the one that was removed first.
 * Undefined: none has to. `trash`: those removed last first. `underWay`: deletions whose space is coming back.
 * `all`: every volume of the cluster.
 */
export function nextToFreeSpace(
  trash: readonly VolumeRecord[],
  spaces: readonly PeerDataSpace[],
  underWay: readonly EarlyDeletion[],
  all: readonly VolumeRecord[],
): VolumeRecord | undefined {
  const comingBack = underWay
    // Each peer has its share of every volume.
    .map(({ bytes, replicas }) => bytes * Math.min(1, replicas / Math.max(1, spaces.length)))
    .reduce((sum, bytes) => sum + bytes, 0);
  if (!spaces.some((space) => lacking(space) > comingBack)) return undefined;
  // One that gives nothing back, or of which that is not known yet, can stay.
  return trash.findLast((volume) => freesSpace(volume, all));
}

/** By its own data, or as a clone: the volume that it comes from can go when all its clones have gone. */
function freesSpace({ trash, from }: VolumeRecord, all: readonly VolumeRecord[]): boolean {
  if ((trash?.bytes ?? 0) > 0) return true;
  const origin = from && all.find(({ number }) => number === from.volume);
  if (origin?.state !== 'trashed') return false;
  const isUsed = all.some((one) => one.from?.volume === origin.number && one.state !== 'trashed');
  return !isUsed && freesSpace(origin, all);
}
