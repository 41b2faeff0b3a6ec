/** Which copies of a new chunk are enough for its write to return (P1). */
import {
  type ClusterMap,
  hasPeerFailed,
  lonePeer,
  type PeerNumber,
  type PeerRecord,
} from '@holdfast/protocol';

/** Zones from which on a cluster outlives the loss of any one. */
const ZONES_MIN = 3;

/** What a write waits for. */
export interface WriteQuorum {
  /** The least number of copies. */
  readonly needed: number;
  /** Whether copies on these peers will do. */
  readonly isEnough: (peers: readonly PeerNumber[]) => boolean;
}

/** For a chunk whose replicas are `row`. */
export function writeQuorum(
  map: ClusterMap,
  minReplicas: number,
  row: readonly PeerNumber[],
): WriteQuorum {
  const lone = lonePeer(map.peers, minReplicas)?.number;
  if (lone !== undefined && row.includes(lone))
    return { needed: 1, isEnough: (peers) => peers.includes(lone) };
  const needed = copiesNeeded(map, minReplicas, row);
  const recordsOf = (peers: readonly PeerNumber[]): PeerRecord[] =>
    map.peers.filter(({ number }) => peers.includes(number));
  // The first three replicas are in as many zones as there are. Only further ones can share the zone of another.
  const mindsZones = needed > 1 && row.length > ZONES_MIN;
  const isEnough = (peers: readonly PeerNumber[]): boolean =>
    peers.length >= needed && (!mindsZones || areZonesEnough(recordsOf(peers), recordsOf(row)));
  return { needed, isEnough };
}

/** Whether `some` peers span two zones. That is needed only when `all` span three or more. */
export function areZonesEnough(some: readonly PeerRecord[], all: readonly PeerRecord[]): boolean {
  if (some.some(({ zone }) => zone !== some[0]?.zone)) return true;
  return new Set(all.map(({ zone }) => zone)).size < ZONES_MIN;
}

/** A small cluster makes fewer copies. It does not become small by failures, though failed peers leave the partitions. */
function copiesNeeded(
  { peers }: ClusterMap,
  minReplicas: number,
  row: readonly PeerNumber[],
): number {
  if (row.length >= minReplicas) return minReplicas;
  const missing = peers.filter((peer) => hasPeerFailed(peer) && !row.includes(peer.number));
  return Math.min(minReplicas, row.length + missing.length);
}
