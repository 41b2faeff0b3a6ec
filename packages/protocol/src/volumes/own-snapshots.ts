/** The names that Holdfast gives its own snapshots. It removes snapshots, or rolls back to them, by these names alone. */
import { HoldfastError } from '../errors/errors.ts';
import {
  BACKUP_SNAPSHOTS,
  MIRROR_SNAPSHOTS,
  OUTAGE_SNAPSHOTS,
  RECEIVE_SNAPSHOTS,
  ROLLBACK_SNAPSHOTS,
} from './snapshot-names.ts';

/** The name prefix of the snapshot that keeps a volume's state from before a restore. */
export const RESTORE_SNAPSHOTS = 'before-restore-';

/** The name prefix of the snapshot in which a mirror's resync keeps this cluster's version. */
export const SPLIT_SNAPSHOTS = 'split-brain-';

/** The name prefixes of the CSI driver: for a VolumeSnapshot, while a volume is cloned, and in volumes that it has filled by copying. */
export const CSI_SNAPSHOTS = {
  asked: 'csi-',
  temporary: 'for-clone-',
  copyMark: 'empty-before-copy-',
} as const;

/** Every kind belongs here, but that of schedules, whose names are refused by their whole form. */
const OWN_PREFIXES: readonly string[] = [
  BACKUP_SNAPSHOTS,
  RECEIVE_SNAPSHOTS,
  MIRROR_SNAPSHOTS,
  OUTAGE_SNAPSHOTS,
  ROLLBACK_SNAPSHOTS,
  RESTORE_SNAPSHOTS,
  SPLIT_SNAPSHOTS,
  ...Object.values(CSI_SNAPSHOTS),
];

/** The beginning of a name that makes it one of Holdfast's own; undefined for all other names. */
export function ownSnapshotPrefix(name: string): string | undefined {
  return OWN_PREFIXES.find((prefix) => name.startsWith(prefix));
}

/** Whether a snapshot is one that Holdfast leaves to the user, who may want it to stay. A mirror leaves one when it ends. */
export function canBeKept(name: string): boolean {
  return [ROLLBACK_SNAPSHOTS, RESTORE_SNAPSHOTS, SPLIT_SNAPSHOTS, MIRROR_SNAPSHOTS].some((prefix) =>
    name.startsWith(prefix),
  );
}

/** For a name that a user has chosen. Throws EINVAL. */
export function refuseOwnSnapshotName(name: string | undefined): void {
  const prefix = ownSnapshotPrefix(name ?? '');
  if (prefix === undefined) return;
  throw new HoldfastError(
    'EINVAL',
    `names that begin with '${prefix}' are kept for the snapshots that Holdfast takes itself: choose another name`,
  );
}
