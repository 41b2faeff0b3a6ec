/** Computes the results of statfs(2). */
import type { SpaceAnswer, VolumeSpace } from '@holdfast/protocol';

/** The number of inodes that is reported for a volume without an inode quota. */
const INODES_UNLIMITED = 2 ** 32;

/** Bytes of the cluster that a volume without quota may count on, after replication. */
export interface ClusterSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/**
 * Usable space of the `known` peers, those of the `up` ones that replied. It assumes three copies,
 * or one for each peer if there are fewer.
 */
export function spaceOfPeers(known: readonly ClusterSpace[], up: number): ClusterSpace {
  const copies = Math.max(1, Math.min(3, up));
  const total = known.reduce((sum, { totalBytes }) => sum + totalBytes, 0);
  const free = known.reduce((sum, { freeBytes }) => sum + freeBytes, 0);
  // A write needs a second copy, so the emptiest peer's space counts only while others have some.
  const most =
    known.length < Math.max(2, up) ? 0 : Math.max(...known.map(({ freeBytes }) => freeBytes));
  return {
    totalBytes: Math.floor(total / copies),
    freeBytes: Math.floor(Math.min(free / copies, free - most)),
  };
}

/** The statfs result for the list of volumes. */
export function spaceOfCluster({ totalBytes, freeBytes }: ClusterSpace): SpaceAnswer {
  return { totalBytes, freeBytes, totalInodes: INODES_UNLIMITED, freeInodes: INODES_UNLIMITED };
}

/** The statfs result for a volume. Its quota is its size, and the cluster limits its free space. */
export function spaceOfVolume(used: VolumeSpace, { freeBytes }: ClusterSpace): SpaceAnswer {
  const totalBytes = used.quotaBytes === 0 ? used.usedBytes + freeBytes : used.quotaBytes;
  const totalInodes = used.quotaInodes === 0 ? INODES_UNLIMITED : used.quotaInodes;
  return {
    totalBytes,
    freeBytes: Math.max(0, Math.min(totalBytes - used.usedBytes, freeBytes)),
    totalInodes,
    freeInodes: Math.max(0, totalInodes - used.usedInodes),
  };
}
