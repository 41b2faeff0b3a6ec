/** What a recovery from a lost majority leaves in the cluster map. See docs/decisions/0030-recovery.md. */
import type { PeerNumber } from '../ids.ts';

/** Who belongs to the cluster after a recovery. */
export interface ClusterIncarnation {
  /** Counts the recoveries, from 1. A cluster that never had one is in incarnation 0. */
  readonly incarnation: number;
  /** The peers that were left, ascending. */
  readonly survivors: readonly PeerNumber[];
  /** Peers that join afterwards get this number or a higher one. The lost hosts cannot have given it out. */
  readonly firstPeer: PeerNumber;
}

/** The cluster's last recovery. */
export interface ClusterRecovery extends ClusterIncarnation {
  /** ISO 8601. */
  readonly at: string;
  /** Whether the volumes have been checked since. Until then no chunk is deleted. */
  readonly isFinished: boolean;
}

/**
 * Whether a peer belongs to an earlier incarnation. That includes peers which only the lost hosts
 * knew of. The number is in the peer's certificate, so every TLS handshake shows it.
 */
export function isLeftBehind(cluster: ClusterIncarnation | undefined, peer: PeerNumber): boolean {
  return cluster !== undefined && peer < cluster.firstPeer && !cluster.survivors.includes(peer);
}
