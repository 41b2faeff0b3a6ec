/** Says which of the snapshots that Holdfast has taken by itself are no longer needed. Pure. */
import {
  backupSnapshotKind,
  CSI_SNAPSHOTS,
  isKeptFor,
  MIRROR_SNAPSHOTS,
  OUTAGE_SNAPSHOTS,
  ownSnapshotPrefix,
  type RemovedRepository,
  type Snapshot,
  type VolumeRecord,
} from '@holdfast/protocol';
import { OTHER_BACKUPS_MAX } from '@holdfast/registry';
import { SAFETY_SNAPSHOT_MS, safetyTermsOf } from '@holdfast/schedule';

/** Safety snapshots of a volume that stay until they expire, however many there are. Those of groups count apart. */
const NEWEST_SAFETY_SNAPSHOTS = 10;
const HOUR_MS = 3_600_000;

/** A volume and its snapshots, oldest first. */
export interface ListedVolume {
  readonly record: VolumeRecord;
  readonly snapshots: readonly Snapshot[];
}

/** A snapshot and its volume. */
export interface VolumeSnapshot {
  readonly record: VolumeRecord;
  readonly snapshot: Snapshot;
}

/** Milliseconds since the epoch at which a snapshot was taken. */
export function takenMsOf({ timeNs }: Snapshot): number {
  return Number(timeNs / 1_000_000n);
}

/**
 * The safety snapshots that make room for newer ones. The first of each hour stays: after a series of tries, it alone has
 * what the volume was before them all.
 */
export function surplusAmong(snapshots: readonly Snapshot[]): Snapshot[] {
  const all = snapshots.flatMap((snapshot) => {
    const terms = safetyTermsOf(snapshot);
    return terms === undefined ? [] : { snapshot, ...terms };
  });
  return [...Map.groupBy(all, ({ isOfGroup }) => isOfGroup).values()].flatMap((own) => {
    const hours = Map.groupBy(own.slice(0, -NEWEST_SAFETY_SNAPSHOTS), ({ takenMs }) =>
      Math.floor(takenMs / HOUR_MS),
    );
    return [...hours.values()].flatMap((ofHour) => ofHour.slice(1).map(({ snapshot }) => snapshot));
  });
}

/**
 * The safety snapshots that go now. Those of one group are in one list, and go only if all of them do. `hasAll`: no other volume
 * has snapshots of these groups. `needed`: names to which an incomplete volume may have to go back.
 */
export function expiredAmong(
  volumes: readonly ListedVolume[],
  {
    nowMs,
    hasAll,
    needed,
  }: { readonly nowMs: number; readonly hasAll: boolean; readonly needed: ReadonlySet<string> },
): VolumeSnapshot[][] {
  const judged = volumes.flatMap(({ record, snapshots }) => {
    const surplus = new Set(surplusAmong(snapshots));
    return snapshots.flatMap((snapshot) => {
      const terms = safetyTermsOf(snapshot);
      if (terms === undefined || needed.has(snapshot.name)) return [];
      const isSurplus = surplus.has(snapshot) && (hasAll || !terms.isOfGroup);
      return { record, snapshot, goes: terms.expiresMs <= nowMs || isSurplus };
    });
  });
  return [...Map.groupBy(judged, ({ snapshot }) => snapshot.name).values()]
    .filter((group) => group.every(({ goes }) => goes))
    .map((group) => group.map(({ record, snapshot }) => ({ record, snapshot })));
}

/**
 * What becomes of a snapshot of a backup or an export, unless that is still at work. 'unnoted': the volume notes no backup that was made of it, which
 * its maker may be about to change. Undefined: it stays, or is of another kind.
 */
export function whyBaseGoes(
  { record: { lastBackup, otherBackups = [] }, snapshot }: VolumeSnapshot,
  removed: readonly RemovedRepository[],
): 'temporary' | 'removed' | 'unnoted' | undefined {
  const kind = backupSnapshotKind(snapshot.name);
  if (kind !== 'base') return kind;
  const takenMs = takenMsOf(snapshot);
  if (
    removed.some(
      ({ id, removedAt }) => isKeptFor(snapshot.name, id) && takenMs <= Date.parse(removedAt),
    )
  )
    return 'removed';
  // Its note may have made room for those of other repositories.
  if (otherBackups.length >= OTHER_BACKUPS_MAX) return undefined;
  // A backup has the time of its snapshot, but the cluster puts back a time that is ahead of its own clock.
  const isNoted = [lastBackup ?? [], otherBackups]
    .flat()
    .some(({ at }) => Math.abs(Date.parse(at) - takenMs) < HOUR_MS);
  return isNoted ? undefined : 'unnoted';
}

/** Prefixes of snapshots that something else looks after, for as long as they are there. */
const LOOKED_AFTER = [OUTAGE_SNAPSHOTS, CSI_SNAPSHOTS.asked];

/** Whether Holdfast has taken a snapshot over a week ago, and nothing will ever remove it. It may have the only copy of something. */
export function isForgotten(
  snapshot: Snapshot,
  { nowMs, isMirrored }: { readonly nowMs: number; readonly isMirrored: boolean },
): boolean {
  const { name, isKept } = snapshot;
  const prefix = ownSnapshotPrefix(name);
  if (prefix === undefined || isKept === true || LOOKED_AFTER.includes(prefix)) return false;
  if (safetyTermsOf(snapshot) !== undefined || backupSnapshotKind(name) !== undefined) return false;
  return (
    !(prefix === MIRROR_SNAPSHOTS && isMirrored) &&
    takenMsOf(snapshot) + SAFETY_SNAPSHOT_MS <= nowMs
  );
}
