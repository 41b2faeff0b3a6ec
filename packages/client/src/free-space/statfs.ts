/** What statfs(2) tells. */
import type { SpaceAnswer, VolumeSpace } from '@holdfast/protocol';

/** Inodes that a volume without an inode quota is said to have room for. */
const INODES_UNLIMITED = 2 ** 32;

/** Bytes of the cluster that a volume without quota may count on, after replication. */
export interface ClusterSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** From what the peers have that answered, of `up` peers: in three copies, or as many as there are peers. */
export function spaceOfPeers(known: readonly ClusterSpace[], up: number): ClusterSpace {
  const copies = Math.max(1, Math.min(3, up));
  const total = known.reduce((sum, { totalBytes }) => sum + totalBytes, 0);
  const free = known.reduce((sum, { freeBytes }) => sum + freeBytes, 0);
  // A write needs a second copy: the emptiest peer's room is of use only while others have some.
  const most =
    known.length < Math.max(2, up) ? 0 : Math.max(...known.map(({ freeBytes }) => freeBytes));
  return {
    totalBytes: Math.floor(total / copies),
    freeBytes: Math.floor(Math.min(free / copies, free - most)),
  };
}

/** Of the list of volumes. */
export function spaceOfCluster({ totalBytes, freeBytes }: ClusterSpace): SpaceAnswer {
  return { totalBytes, freeBytes, totalInodes: INODES_UNLIMITED, freeInodes: INODES_UNLIMITED };
}

/** Of a volume: its quota is its size, and no more is free than the cluster has. */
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
