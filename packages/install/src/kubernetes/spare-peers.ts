/** Says whether a cluster can do without a peer, for good and at once. It is a pure function of the status. */
import type { ShownPeer } from '@holdfast/api/shapes/peer';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import {
  countText,
  hasWitness,
  holdingsText,
  isEmpty,
  type VolumeRecord,
} from '@holdfast/protocol';

/** Peers below which the loss of one ends a majority. */
export const PEERS_MIN = 3;

/** Reasons of the status that mean fewer copies, and have no field of their own. An overdue backup, say, holds no drain back. */
const COPY_REASONS = new Set([
  'cluster.split',
  'cluster.split',
  'copies.changing',
  'copies.single',
  'data.absent',
  'disk.failed',
  'disk.hanging',
  'disk.missing',
  'history.forked',
  'history.forked',
  'host.refused',
  'metadata.fetching',
  'peer.went-back',
  'recovery.unfinished',
  'shard.growing',
  'shard.lost',
]);

/** What is known of a cluster. */
export interface CopyFacts {
  readonly status: Pick<ShownStatus, 'nodes' | 'shards' | 'partitions' | 'reasons'>;
  /** Also those in the trash. */
  readonly volumes: readonly Pick<VolumeRecord, 'name' | 'state' | 'policy'>[];
}

/** Whether it was drained, and has neither data nor a vote any more. */
export function isEmptied({ isDrained, left }: ShownPeer): boolean {
  return isDrained === true && left !== undefined && isEmpty(left);
}

/** Whether it has answered for the status. */
export function isRunning({ state, epoch }: ShownPeer): boolean {
  return (state === 'up' || state === 'draining') && epoch !== undefined;
}

/** Why a peer has to be emptied before it goes, however well the cluster is; undefined when none has to. */
export function whyEmptiedFirst({ volumes }: CopyFacts): string | undefined {
  const single = volumes.find(({ policy }) => policy.replicas === 1);
  if (single === undefined) return undefined;
  const where = single.state === 'trashed' ? ' in the trash' : '';
  return `volume '${single.name}'${where} has one copy only, so a peer is emptied before its node goes`;
}

/**
 * Why the loss of some one peer could cost a majority, the last copy of something, or writes; undefined when any one may go. With
 * `dead`, only the loss of that one counts.
 */
export function whyNoneIsSpare(facts: CopyFacts, dead?: ShownPeer): string | undefined {
  const { nodes, partitions, reasons } = facts.status;
  const peers = nodes.filter((peer) => !isEmptied(peer));
  const others = peers.filter((peer) => peer !== dead);
  if (peers.length < PEERS_MIN)
    return `the cluster has only ${countText(peers.length, 'peer')}: add a storage node`;
  return (
    others.map(whyLacking).find(Boolean) ??
    whyVotesLack(facts, others, dead) ??
    (partitions.moving > 0 ? `${partitions.moving} partitions are being copied` : undefined) ??
    reasons.find(({ code }) => COPY_REASONS.has(code))?.message ??
    whyEmptiedFirst(facts) ??
    whyWritesStop(facts, peers)
  );
}

function whyLacking(peer: ShownPeer): string | undefined {
  const { name, state, left, repair } = peer;
  if (!isRunning(peer)) return `peer '${name}' is not running`;
  if (state === 'draining')
    return `peer '${name}' is being emptied${left === undefined ? '' : `: ${holdingsText(left)} left`}`;
  const hasAll = repair?.behindPartitions === 0 && repair.missingChunks === 0;
  return hasAll ? undefined : `peer '${name}' still lacks copies`;
}

function whyVotesLack(
  { status }: CopyFacts,
  others: readonly ShownPeer[],
  dead: ShownPeer | undefined,
): string | undefined {
  for (const { shard, leader, members, behind = [], stillNeeded = [] } of status.shards) {
    if (leader === 0) return `shard ${shard} has no leader`;
    if (stillNeeded.length > 0) return `the last synced writes in shard ${shard} lack copies`;
    const isFit = (member: ShownPeer['number']): boolean =>
      member === dead?.number ||
      (others.some(({ number }) => number === member) && !behind.includes(member));
    if (members.length < PEERS_MIN || !members.every(isFit))
      return `the voters of shard ${shard} are catching up`;
  }
  return undefined;
}

function whyWritesStop({ volumes }: CopyFacts, peers: readonly ShownPeer[]): string | undefined {
  const left = peers.filter(({ isWitness }) => isWitness !== true).length - 1;
  // With a witness, one copy stands for two while the other peer is away.
  const most = hasWitness(peers) ? Math.max(left, 2) : left;
  const strict = volumes.find(
    ({ state, policy }) => state === 'ready' && policy.minReplicas > most,
  );
  if (strict === undefined) return undefined;
  return `volume '${strict.name}' has min-replicas ${strict.policy.minReplicas}, and could not be written: add a storage node`;
}
