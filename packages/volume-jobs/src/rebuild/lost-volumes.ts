/** Tells how each volume of a lost cluster was in the end. Backups that are later than the saved settings know better. No I/O. */
import { basename } from 'node:path';
import type { BackupSnapshot } from '@holdfast/backup';
import { SCHEDULE_FIELDS, SCHEDULE_KINDS, type VolumePolicy } from '@holdfast/protocol';
import { backupHost, volumeNumberOf } from '../backup/lineage.ts';
import type { SavedSettings } from './saved-settings.ts';

/** A volume as the settings have it. */
export type LostVolume = SavedSettings['volumes'][number];

/** A backup that was made after the settings were saved. */
export interface LaterBackup {
  readonly number: number;
  readonly backup: Pick<BackupSnapshot, 'paths'>;
  /** The options that it tells of; undefined if they cannot be read. */
  readonly policy: Partial<VolumePolicy> | undefined;
}

/** The newest backup of each volume of a cluster by its number, if that is later than `savedAt`, which is ISO 8601. */
export function backupsSince<T extends Pick<BackupSnapshot, 'hostname' | 'tags' | 'timeNs'>>(
  backups: readonly T[],
  { clusterId, savedAt }: { readonly clusterId: string; readonly savedAt: string },
): Map<number, T> {
  const savedNs = Temporal.Instant.from(savedAt).epochNanoseconds;
  const newest = new Map<number, T>();
  for (const backup of backups) {
    const number = volumeNumberOf(backup);
    if (number === undefined || backup.hostname !== backupHost(clusterId)) continue;
    if (backup.timeNs > (newest.get(number)?.timeNs ?? savedNs)) newest.set(number, backup);
  }
  return newest;
}

/**
 * The volumes with the names and options of their later backups, and those that only a backup knows. Of two volumes that had one name,
 * the later keeps it, and the earlier gets its number appended.
 */
export function lostVolumes(
  {
    volumes,
    repositories,
  }: Pick<SavedSettings, 'volumes'> & {
    readonly repositories: readonly { readonly name: string }[];
  },
  later: readonly LaterBackup[],
): LostVolume[] {
  const known = new Set(repositories.map(({ name }) => name));
  const byNumber = new Map(volumes.map((one) => [one.number, one]));
  for (const { number, backup, policy } of later) {
    const saved = byNumber.get(number) ?? { number, policy: {}, scheduleOrigins: {} };
    const renamed = { ...saved, name: basename(backup.paths[0] ?? '') };
    byNumber.set(number, policy === undefined ? renamed : withOptions(renamed, policy, known));
  }
  const all = [...byNumber.values()].sort((one, other) => one.number - other.number);
  const lastOfName = new Map(all.map((one) => [one.name, one]));
  return all.map((one) =>
    lastOfName.get(one.name) === one ? one : { ...one, name: `${one.name}-${one.number}` },
  );
}

/** A schedule that has changed is the volume's own from now on. One into a repository that the settings lack cannot come back. */
function withOptions(
  saved: LostVolume,
  later: Partial<VolumePolicy>,
  repositories: ReadonlySet<string>,
): LostVolume {
  const policy: LostVolume['policy'] = { ...later };
  const scheduleOrigins = { ...saved.scheduleOrigins };
  if (later.backupRepository !== undefined && !repositories.has(later.backupRepository))
    for (const field of SCHEDULE_FIELDS.backup) {
      const value = saved.policy[field];
      if (value === undefined) delete policy[field];
      else policy[field] = value;
    }
  for (const kind of SCHEDULE_KINDS) {
    const fields = SCHEDULE_FIELDS[kind];
    if (fields.some((field) => policy[field] !== saved.policy[field]))
      scheduleOrigins[kind] = policy[fields[0]] === undefined ? { isOptedOut: true } : {};
  }
  return { ...saved, policy, scheduleOrigins };
}
