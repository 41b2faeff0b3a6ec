/** Tells apart the backups of volumes that have had the same name, in this cluster or in others. No I/O. */
import type { BackupSnapshot } from '@holdfast/backup';
import { HoldfastError, type VolumeRecord } from '@holdfast/protocol';
import { timeText } from '../time-text.ts';

/** Binds a backup to its volume's number, and to the generation of the snapshot that it was made of. */
export const BASE_TAG = /^holdfast-base=(\d+)\/(\d+)$/;
const CONTINUES_TAG = 'holdfast-continues=';
/** When the volume was made, in milliseconds since 1970. Unlike its first backup, this is never forgotten. */
const CREATED_TAG = 'holdfast-created=';

/** The host under which a cluster's backups appear. */
export function backupHost(clusterId: string): string {
  return `holdfast-${clusterId.slice(0, 8)}`;
}

/** The id of the backup that was last restored into all of a volume, if any. */
export function continuedBackup({
  restoredBackup,
  restore,
}: Pick<VolumeRecord, 'restoredBackup' | 'restore'>): string | undefined {
  return restoredBackup ?? restore?.backupId;
}

/** The tags of a volume's backups that say when it began, and with which backup if it was restored. */
export function lineageTags(volume: VolumeRecord): string[] {
  const id = continuedBackup(volume);
  const created = `${CREATED_TAG}${Date.parse(volume.createdAt)}`;
  return id === undefined ? [created] : [created, `${CONTINUES_TAG}${id}`];
}

/** A backup that may have passed through present-names.ts. */
export interface NamedBackup extends Pick<BackupSnapshot, 'tags'> {
  /** Set if its volume was renamed since. */
  readonly presentName?: string;
}

/** The name of a backup's volume; '' if Holdfast has not made the backup. */
export function backedUpVolume(backup: NamedBackup): string {
  return backup.presentName ?? tagValues(backup, 'volume=')[0] ?? '';
}

/** The id of the backup that had been restored into a backup's volume, if any. */
export function continuedBy(backup: Backup): string | undefined {
  return tagValue(backup, CONTINUES_TAG);
}

type Backup = Pick<BackupSnapshot, 'id' | 'hostname' | 'tags' | 'timeNs'>;

/**
 * The backups without those that drills have made of the asking cluster's volumes. A drill is another cluster that has restored this one's
 * backups. It counts only where this cluster's volume of that name is the older, since a younger one may be empty by mistake.
 */
export function withoutDrills<T extends Backup>(
  backups: readonly T[],
  clusterId: string | undefined,
): readonly T[] {
  if (clusterId === undefined) return backups;
  const own = backupHost(clusterId);
  const hostOf = new Map<string | undefined, string>(backups.map((one) => [one.id, one.hostname]));
  const drills = new Set(
    backups
      .filter((one) => hostOf.get(tagValue(one, CONTINUES_TAG)) === own)
      .map((one) => one.hostname),
  );
  const key = (hostname: string, backup: Backup): string => `${hostname} ${backedUpVolume(backup)}`;
  const sinceMs = new Map<string, number>();
  for (const one of backups) {
    const createdMs = Number(tagValue(one, CREATED_TAG) ?? one.timeNs / 1_000_000n);
    const of = key(one.hostname, one);
    sinceMs.set(of, Math.min(createdMs, sinceMs.get(of) ?? createdMs));
  }
  return backups.filter((one) => {
    const continued = tagValue(one, CONTINUES_TAG);
    // The rules of what to keep forget the backup with which a drill began.
    const mayBeDrill =
      drills.has(one.hostname) || (continued !== undefined && !hostOf.has(continued));
    const [ownMs = Number.POSITIVE_INFINITY, otherMs = 0] = [own, one.hostname].map((host) =>
      sinceMs.get(key(host, one)),
    );
    return !(mayBeDrill && ownMs < otherMs);
  });
}

/** What follows the prefix, in each tag that begins with it. */
export function tagValues({ tags }: Pick<Backup, 'tags'>, prefix: string): string[] {
  return tags.filter((tag) => tag.startsWith(prefix)).map((tag) => tag.slice(prefix.length));
}

function tagValue(backup: Backup, prefix: string): string | undefined {
  return tagValues(backup, prefix)[0];
}

/**
 * The newest of the backups of one name, which are given oldest first. Another volume of that name may be the successor of the
 * one that is meant, or an empty one that a stack has made by mistake. So this throws BAD_REQUEST with the choices, unless each
 * other volume was restored into a later one, and has not been backed up since. Of several clusters, the newest backup must be the asking one's.
 */
export function newestOf<T extends Backup>(
  backups: readonly T[],
  clusterId: string | undefined,
): T | undefined {
  const newest = backups.at(-1);
  const own = clusterId === undefined ? undefined : backupHost(clusterId);
  const ofClusters = backups.filter(({ hostname }) => hostname.startsWith(backupHost('')));
  const lastOfEach = [...new Map(ofClusters.map((one) => [sourceOf(one), one])).values()];
  const byId = new Map<string | undefined, T>(ofClusters.map((one) => [one.id, one]));
  const isContinued = (last: T): boolean =>
    ofClusters.some((one) => {
      const origin = byId.get(tagValue(one, CONTINUES_TAG));
      if (origin === undefined || sourceOf(origin) !== sourceOf(last)) return false;
      // A rebuild passes over newer backups for a group's instant. Unlike after a drill, the old cluster has made none since.
      const isLost = Number(last.timeNs / 1_000_000n) < Number(tagValue(one, CREATED_TAG));
      return origin === last || (isLost && one.hostname !== last.hostname);
    });
  const open = lastOfEach.filter((last) => !isContinued(last));
  const isOneCluster = lastOfEach.every(({ hostname }) => hostname === lastOfEach[0]?.hostname);
  if (open.length < 2 && (isOneCluster || newest?.hostname === own)) return newest;
  const choices = lastOfEach.map((last) => {
    const { id, hostname, timeNs } = last;
    const count = ofClusters.filter((one) => sourceOf(one) === sourceOf(last)).length;
    const number = volumeNumberOf(last);
    const volume = number === undefined ? '' : `, volume number ${number}`;
    return `${id.slice(0, 8)} (${hostname === own ? 'this cluster' : hostname}${volume}, ${timeText(timeNs)}, the last of ${count})`;
  });
  const who = isOneCluster
    ? 'several volumes of this name have been backed up, one after the other'
    : 'several clusters have backed up a volume of this name';
  throw new HoldfastError(
    'BAD_REQUEST',
    `${who}; give the id of a backup: their newest are ${choices.join(' and ')}`,
  );
}

/** The number that a backup's volume has in its cluster. Undefined if Holdfast has not made the backup. */
export function volumeNumberOf({ tags }: Pick<Backup, 'tags'>): number | undefined {
  const number = tags.map((tag) => BASE_TAG.exec(tag)?.[1]).find((one) => one !== undefined);
  return number === undefined ? undefined : Number(number);
}

/** The same for all backups of one volume: a cluster never gives its number again. */
export function sourceOf(backup: Backup): string {
  return `${backup.hostname}/${volumeNumberOf(backup)}`;
}
