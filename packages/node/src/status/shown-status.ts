/** The status as the admin API shows it. */
import type { PeerState } from '@holdfast/protocol';
import { lacksQuorum } from './reachability.ts';
import type { ClusterStatus, PeerStatus } from './status.ts';

/** A peer is 'unreachable' when it does not answer, and there is no quorum that could mark it as down. */
export interface ShownPeer extends Omit<PeerStatus, 'state'> {
  readonly state: PeerState | 'unreachable';
}

/** The answer of GET /v1/status. */
export interface ShownStatus extends Omit<ClusterStatus, 'nodes'> {
  readonly nodes: readonly ShownPeer[];
}

/**
 * Without a quorum the map cannot change, and goes on calling dead peers up. Only what is shown is corrected: the checks
 * before a drain or a removal need to know what the map says.
 */
export function shownStatus(status: ClusterStatus): ShownStatus {
  // Each peer that has answered has an epoch.
  const silent = status.nodes
    .filter(({ number, epoch }) => number !== status.answeredBy && epoch === undefined)
    .map(({ number }) => number);
  if (!lacksQuorum({ shards: status.shards, silent })) return status;
  const nodes = status.nodes.map(
    (node): ShownPeer =>
      node.state === 'up' && silent.includes(node.number)
        ? { ...node, state: 'unreachable' }
        : node,
  );
  return { ...status, nodes };
}
