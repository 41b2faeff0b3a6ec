/**
 * Decides when a peer that went back in time has heard enough to take part again. No I/O. It is the recovery protocol of
 * Liskov and Cowling, "Viewstamped Replication Revisited", section 4.3: the others stand in for what the disk has forgotten.
 */
import type { ClusterMap, PeerNumber, ShardRecord } from '@holdfast/protocol';
import type { ForgottenShard } from '../membership/generation-note.ts';
import type { PeerSurvey } from './plan.ts';

/** What the peer does next. */
export type CatchUpPlan =
  /** `silent`: voters that may have the only copy of something that it has acknowledged. */
  | { readonly kind: 'wait'; readonly silent: readonly PeerNumber[] }
  /** It is the only voter of every shard, so there is nothing better than what it has. */
  | { readonly kind: 'alone' }
  | {
      readonly kind: 'fetch';
      readonly map: ClusterMap;
      readonly forgotten: readonly ForgottenShard[];
    };

/** The newest map of the peers that did not go back themselves. */
export function trustedMap(answers: readonly PeerSurvey[]): ClusterMap | undefined {
  const maps = answers.filter(({ hasGoneBack }) => hasGoneBack !== true).map(({ map }) => map);
  return maps.toSorted((a, b) => b.epoch - a.epoch)[0];
}

/** `answers` are those of other peers, all given after this one has stopped taking part. */
export function planCatchUp(self: PeerNumber, answers: readonly PeerSurvey[]): CatchUpPlan {
  const map = trustedMap(answers);
  if (map === undefined) return { kind: 'wait', silent: [] };
  const shards = map.shards.map((record) => findShard(self, record, answers));
  if (shards.every(({ isAlone }) => isAlone)) return { kind: 'alone' };
  const silent = [...new Set(shards.flatMap(({ awaited }) => awaited))];
  if (silent.length > 0 || !shards.every(({ hasSource }) => hasSource))
    return { kind: 'wait', silent };
  return { kind: 'fetch', map, forgotten: shards.map(({ forgotten }) => forgotten) };
}

interface ShardFinding {
  readonly isAlone: boolean;
  readonly awaited: readonly PeerNumber[];
  /** Whether another peer can give it the metadata. */
  readonly hasSource: boolean;
  readonly forgotten: ForgottenShard;
}

function findShard(
  self: PeerNumber,
  { shard, members, isOpening }: ShardRecord,
  answers: readonly PeerSurvey[],
): ShardFinding {
  const replicaOn = ({ replicas }: PeerSurvey) => replicas.find((one) => one.shard === shard);
  const sure = answers.filter((one) => !one.hasGoneBack && !replicaOn(one)?.isCatchingUp);
  const replicas = sure.flatMap((one) => replicaOn(one) ?? []).filter((one) => one.lastIndex > 0);
  const [best] = replicas.toSorted((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
  const groups = best === undefined ? [members] : [best.voters, best.votersOutgoing];
  const awaited = groups.flatMap((voters) => {
    const unsure = voters.filter((voter) => !sure.some(({ peer }) => peer === voter));
    // Each vote and each commit had a majority. So one that answers was part of it, unless the others are a majority.
    if (2 * unsure.length <= voters.length) return [];
    return unsure.filter((voter) => voter !== self && !answers.some(({ peer }) => peer === voter));
  });
  const isAlone = groups.flat().every((voter) => voter === self);
  const term = Math.max(0, ...answers.map((one) => replicaOn(one)?.term ?? 0));
  const end = { index: best?.lastIndex ?? 0, term: best?.lastTerm ?? 0 };
  return {
    isAlone,
    awaited,
    hasSource: isOpening === true || (!isAlone && replicas.some(({ hasState }) => hasState)),
    forgotten: { shard, term, end },
  };
}
