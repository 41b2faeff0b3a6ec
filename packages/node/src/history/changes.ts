/** Words for the changes that can be made both through the admin API and by a host's mount, Docker or commands. */
import type { NewEvent } from '@holdfast/history/events/event';
import {
  BACKUP_SNAPSHOTS,
  backupSourceText,
  RECEIVE_SNAPSHOTS,
  type RemovedVolume,
  type VolumeRecord,
} from '@holdfast/protocol';

/** Something that a caller has done. */
export interface UserAction {
  readonly kind: string;
  /** The rest of a sentence that begins with the caller, such as "created volume 'db'". */
  readonly did: string;
  readonly volume?: string | undefined;
  /** The host that it is about; the caller's own by default. */
  readonly host?: string | undefined;
}

/** The event of an action. `by` is the subject of its sentence. */
export function eventOfAction({ did, ...action }: UserAction, by: string, host?: string): NewEvent {
  return { ...action, level: 'info', text: `${by} ${did}.`, by, host: action.host ?? host };
}

/**
 * Undefined for a volume that was there before the call: Docker creates a volume for each container that uses it.
 *
 * @param calledAt When the call began, ISO 8601.
 */
export function createdVolume(volume: VolumeRecord, calledAt: string): UserAction | undefined {
  const { name, createdAt, from, restore } = volume;
  if (createdAt < calledAt) return undefined;
  const clone = from && ` as a clone of ${from.volumeName}@${from.snapshot}`;
  const origin = clone ?? (restore && ` from ${backupSourceText(restore.source)}`) ?? '';
  return { kind: 'volume.created', did: `created volume '${name}'${origin}`, volume: name };
}

/** A removal, into the trash or for good. */
export function removedVolume(volume: string, { until }: RemovedVolume): UserAction {
  const did =
    until === undefined
      ? `deleted volume '${volume}' for good`
      : `moved volume '${volume}' to the trash`;
  return { kind: 'volume.removed', did, volume };
}

const SNAPSHOT_DEEDS = {
  'snapshot.created': (volume: string, name: string) =>
    `took snapshot '${name}' of volume '${volume}'`,
  'snapshot.removed': (volume: string, name: string) =>
    `removed snapshot '${name}' of volume '${volume}'`,
  'volume.rolled-back': (volume: string, name: string) =>
    `rolled volume '${volume}' back to snapshot '${name}'`,
};

/** Undefined for the snapshots that backups and receives take for themselves. */
export function snapshotDeed(
  kind: keyof typeof SNAPSHOT_DEEDS,
  volume: string,
  name: string,
): UserAction | undefined {
  if (name.startsWith(BACKUP_SNAPSHOTS) || name.startsWith(RECEIVE_SNAPSHOTS)) return undefined;
  return { kind, did: SNAPSHOT_DEEDS[kind](volume, name), volume };
}
