/** Feature levels: what the hosts of a cluster may write and send. CONTRIBUTING.md says how to add one. */
import { HoldfastError } from './errors/errors.ts';

/**
 * The highest feature level that this build supports. It opens the data of all lower ones, and uses nothing above the level that
 * the cluster has committed. It runs beside builds of the level before its own, and no older ones.
 *
 * 1. Shared file volumes on one disk for each peer.
 * 2. Block volumes and close-to-open; disk classes, compression and the archive; rights by volume, witnesses and added shards.
 * 3. Peers remember how far each other had come.
 *    Volumes count for the restricted token that made them, and tokens have labels.
 *    A volume that receives a change is sealed against other writers.
 *    Block volumes have a greatest size, their clones the size of the snapshot, and mounts report their troubles.
 *    The regions of Berkeley DB are shared memory files, and two boots of one host name count as two hosts.
 *    Volume drivers report the local volumes that hide those of the cluster.
 *    Patterns give volumes default schedules, and a volume notes which backup it was restored from.
 *    Several volumes are snapshotted or rolled back at one instant.
 *    Mirrors copy volumes to a standby cluster, where they are read-only.
 *    Drivers run the hooks of containers around scheduled snapshots, and a volume notes its claim of Kubernetes.
 *    A volume is renamed without a moment in the trash.
 *    The members' keys are on record, and the certificate authority can be replaced.
 *    Peers pass a writer's chunks on to each other.
 *    Intent logs have sockets and files of their own, and a batch may be larger than other commands.
 * 4. A volume notes the projects that use it, has the option `group`, and schedules take the volumes of a group at one instant.
 *    A standby notes the options of its primary's volumes.
 *    New objects of the bucket are sealed by the present authority.
 *    While one host writes alone beside a witness, a snapshot keeps each volume's last state with two copies.
 *    Restores and receives are not held to the quota. A volume that is partly restored, or had no backup, is marked.
 *    Safety snapshots expire unless they are kept, removed repositories are noted, and a renamed volume notes its former names.
 *    Repacking moves the bytes of snapshots, too.
 *    A repository's saved settings have only its own secrets, unless it is named to hold all.
 *    A repository can be under Object Lock, which a daily job renews.
 *    A volume notes its last backup in several repositories, and peers look whether those are still there.
 *    Mounts report how full block volumes are and write them back for snapshots, and drivers report refused database servers.
 *    Clones and rolled back volumes are flattened, share chunks, and borrow them from other shards. A clone's origin can be destroyed.
 *    Idle shards send fewer heartbeats, and Raft's messages count as signs of life.
 *    A no-cache directory without subdirectories can be delegated, and peers tell writers how full they are.
 *    Mounts follow the changes of watched files.
 *    Cold chunks can be erasure-coded, and all places of the partition table are then balanced.
 */
export const FEATURE_LEVEL: number = 4;

/** The feature level from which peers send fewer heartbeats while they are idle. */
export const IDLE_LEVEL = 4;

/** The feature level of a cluster, by its map. It is 1 while there is no map. */
export function levelOf(map: { readonly level?: number } | undefined): number {
  return map?.level ?? 1;
}

/** Throws OTHER_VERSION, in words for the caller, if its build supports less than the cluster's level, or is too old for this one. */
export function checkCallerLevel(supported: number, level: number): void {
  const oldest = FEATURE_LEVEL - 1;
  if (supported >= Math.max(level, oldest)) return;
  const here = `this build of Holdfast supports only level ${supported}; upgrade this host`;
  const message =
    supported < level
      ? `the cluster is at feature level ${level}, and ${here}`
      : `a peer runs a build that works only beside those of feature level ${oldest} or higher, and ${here}. ${SKIPPING_LEVELS}`;
  throw new HoldfastError('OTHER_VERSION', message, { detail: { supported, level } });
}

/** The upgrade step for a cluster with builds that are too old to run beside this one. */
export const SKIPPING_LEVELS: string = `Either upgrade all hosts to a build of level ${FEATURE_LEVEL - 1} first, or stop Holdfast on all of them and install one of level ${FEATURE_LEVEL}; then run 'holdfast cluster upgrade --finish'`;

/** The refusal of something that a later build has stored. It is not damage: nothing may be repaired or discarded. */
export function newerFormat(what: string): HoldfastError {
  return new HoldfastError(
    'NEWER_FORMAT',
    `${what} was written by a newer version of Holdfast; upgrade this host`,
  );
}

/** Throws NEWER_FORMAT if `what` is at a feature level that this build does not support. */
export function checkStoredLevel(what: string, level: number): void {
  if (level <= FEATURE_LEVEL) return;
  throw newerFormat(`${what} (feature level ${level}, this build supports ${FEATURE_LEVEL})`);
}

/** Checks what the file VERSION of a data directory says, and returns that feature level. Throws NEWER_FORMAT, CORRUPT. */
export function checkDataVersion(dataDirectory: string, text: string): number {
  const level = Number(text.trim());
  if (!Number.isInteger(level) || level < 1) {
    throw new HoldfastError(
      'CORRUPT',
      `${dataDirectory}/VERSION is damaged: it should hold a number`,
    );
  }
  checkStoredLevel(dataDirectory, level);
  return level;
}
