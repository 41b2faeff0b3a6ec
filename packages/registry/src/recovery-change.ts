/** The registry's commands for a recovery from a lost majority. */
import type { ClusterIncarnation, PeerRecord, ShardRecord, VolumeNumber } from '@holdfast/protocol';

/** A part of RegistryChange. */
export type RecoveryChange =
  /**
   * Begins an incarnation: removes all peers but the survivors, revokes their certificates, and skips
   * the numbers that they may have given out. No change when the cluster has reached that incarnation.
   */
  | {
      readonly op: 'recover-cluster';
      readonly cluster: ClusterIncarnation;
      /** The survivors with the serials of their certificates. This replica may not know them all. */
      readonly peers: readonly { readonly record: PeerRecord; readonly serial: string }[];
      /** The voters of each shard. */
      readonly shards: readonly ShardRecord[];
    }
  /** The volume's shard does not have it. No change unless the volume is ready, and not being removed. */
  | { readonly op: 'lose-volume'; readonly volume: VolumeNumber }
  /** The volumes have been checked, so chunks may be deleted again. CONFLICT in another incarnation. */
  | { readonly op: 'finish-recovery'; readonly incarnation: number };
