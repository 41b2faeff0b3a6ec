/** Counts what a peer still has to hand over before it can leave. */

import type { PeerNumber } from '../ids.ts';
import { countText } from '../text/texts.ts';
import type { PartitionPlacement, ShardRecord } from './cluster.ts';

/** What a peer still has. */
export interface PeerHoldings {
  /** Partitions for which it is a replica, or whose data it is still handing over. */
  readonly partitions: number;
  /** Shards whose metadata it keeps. */
  readonly shards: number;
}

/** Counts a peer's holdings. If both counts are 0, removing it loses nothing. */
export function holdingsOf(
  peer: PeerNumber,
  partitions: readonly PartitionPlacement[],
  shards: Iterable<Pick<ShardRecord, 'members'>>,
): PeerHoldings {
  const held = partitions.filter(
    ({ replicas, previous }) => replicas.includes(peer) || previous?.includes(peer) === true,
  );
  return {
    partitions: held.length,
    shards: [...shards].filter(({ members }) => members.includes(peer)).length,
  };
}

/** Whether the peer has handed everything over. */
export function isEmpty({ partitions, shards }: PeerHoldings): boolean {
  return partitions + shards === 0;
}

/** Formats holdings as '120 partitions and 1 shard', omitting counts of zero. */
export function holdingsText({ partitions, shards }: PeerHoldings): string {
  const parts = [
    ...(partitions > 0 ? [countText(partitions, 'partition')] : []),
    ...(shards > 0 ? [countText(shards, 'shard')] : []),
  ];
  return parts.length === 0 ? 'nothing' : parts.join(' and ');
}

/** Explains why a draining peer cannot be removed yet, and what to do. */
export function notEmptyText(name: string, left: PeerHoldings): string {
  return `peer '${name}' is not empty yet: ${holdingsText(left)} left; 'holdfast status' says whether to wait or to add a peer, or force it (--force)`;
}

/**
 * Whether a drained peer has handed over all that it can, and remains only as a voter. With fewer
 * than three usable peers, shards keep their members (decision 0002).
 */
export function isLeftVoting(
  left: PeerHoldings,
  peers: readonly { readonly state: string }[],
  shards: readonly { readonly members: readonly unknown[] }[],
): boolean {
  const usable = peers.filter(({ state }) => state === 'up' || state === 'down');
  const hasGrown = shards.every(({ members }) => members.length > 1);
  return left.partitions === 0 && left.shards > 0 && usable.length < 3 && hasGrown;
}
