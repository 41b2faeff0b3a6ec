/** Which peers keep the history. */
import { type ClusterMap, membersOf, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';

/**
 * The voters of the system shard, in the order of their numbers. Of two peers both keep it, also before the second one votes:
 * the one that survives must be able to tell of the other.
 */
export function historyPeers(map: ClusterMap | undefined): PeerNumber[] {
  const all = map?.peers.map(({ number }) => number) ?? [];
  return (all.length <= 2 ? all : membersOf(map, SYSTEM_SHARD)).toSorted((a, b) => a - b);
}
