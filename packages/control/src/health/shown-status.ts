/** The status as the admin API shows it. */
import type { SentStatus } from '@holdfast/api/shapes/status';
import { lacksQuorum } from './reachability.ts';
import type { ClusterStatus } from './status.ts';

/**
 * Without a quorum the map cannot change, and goes on calling dead peers up. Only what is shown is corrected: the checks
 * before a drain or a removal need to know what the map says.
 */
export function shownStatus(status: ClusterStatus): SentStatus {
  // Each peer that has answered has an epoch.
  const silent = status.nodes
    .filter(({ number, epoch }) => number !== status.answeredBy && epoch === undefined)
    .map(({ number }) => number);
  if (!lacksQuorum({ shards: status.shards, silent })) return status;
  const nodes = status.nodes.map((node): SentStatus['nodes'][number] =>
    node.state === 'up' && silent.includes(node.number) ? { ...node, state: 'unreachable' } : node,
  );
  return { ...status, nodes };
}
