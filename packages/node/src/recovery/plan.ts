/** Decides, from what the peers say that they have, how they become a cluster again. No I/O. */
import {
  type ClusterIncarnation,
  type ClusterMap,
  HoldfastError,
  isLeftBehind,
  type PeerNumber,
  type PeerRecord,
  type ShardId,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import type { RegistryChange } from '@holdfast/registry';
import type { RecoveryNote, RecoveryPlan, ShardPlan } from '../membership/recovery-note.ts';

/** What a peer has of one shard. */
export interface ReplicaSurvey {
  readonly shard: ShardId;
  readonly term: number;
  /** The last entry of its log. */
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** False while its state is damaged, or has yet to arrive. */
  readonly hasState: boolean;
  /** By the last membership in its log. There are outgoing voters only during a change. */
  readonly voters: readonly PeerNumber[];
  readonly votersOutgoing: readonly PeerNumber[];
  /** 0 if it hears from no leader. */
  readonly leader: PeerNumber | 0;
  /** See GroupStatus.isCatchingUp. */
  readonly isCatchingUp?: boolean;
}

/** What a peer says that it has. */
export interface PeerSurvey {
  readonly peer: PeerNumber;
  /** Of its certificate. */
  readonly serial: string;
  readonly map: ClusterMap;
  readonly note?: RecoveryNote;
  /** It went back in time. It tells of no replicas, since theirs are not to be trusted. */
  readonly hasGoneBack?: boolean;
  /** A recovery that it has refused to give way to, since it had a majority. */
  readonly split?: ClusterIncarnation;
  readonly replicas: readonly ReplicaSurvey[];
  /** From its replica of the system shard; 0 and none without one. */
  readonly nextPeer: number;
  readonly volumes: readonly { readonly name: string; readonly shard: ShardId }[];
  /** Bytes that its disk lacks for the copy of logs and metadata; 0 if there is space. */
  readonly lackingBytes: number;
}

/** The cluster as the peers that answer know it. */
export interface RecoveryFindings {
  /** The newest map that any of them has. */
  readonly map: ClusterMap;
  /** The newest incarnation that any of them knows of. */
  readonly latest: ClusterIncarnation | undefined;
  /** The members that answer, ascending. */
  readonly survivors: readonly PeerSurvey[];
  /** The members that do not. */
  readonly silent: readonly PeerRecord[];
}

/** The lost hosts may have had more elections, and admitted more peers, than any survivor has seen. */
const SKIPPED = { terms: 1_000, peers: 500 } as const;

/** `answers` has at least one. */
export function findingsOf(answers: readonly PeerSurvey[]): RecoveryFindings {
  const map = answers.map((one) => one.map).reduce((a, b) => (b.epoch > a.epoch ? b : a));
  const [latest] = [map.recovery, ...answers.map(({ note }) => note?.cluster)]
    .filter((one) => one !== undefined)
    .sort((a, b) => b.incarnation - a.incarnation);
  const members = map.peers.filter(({ number }) => !isLeftBehind(latest, number));
  return {
    map,
    latest,
    survivors: members.flatMap(({ number }) => answers.find(({ peer }) => peer === number) ?? []),
    silent: members.filter(({ number }) => !answers.some(({ peer }) => peer === number)),
  };
}

/** Whether the map is of the latest incarnation, so that the system shard has been recovered. */
function isInMap({ map, latest }: RecoveryFindings): boolean {
  return map.recovery?.incarnation === latest?.incarnation;
}

/** Whether a recovery was begun, and has not checked the volumes yet. */
export function isUnfinished(found: RecoveryFindings): boolean {
  return !isInMap(found) || found.map.recovery?.isFinished === false;
}

/**
 * The incarnation that the command is to reach: that of a recovery which can go on, or else the next.
 * Throws CONFLICT if the cluster needs no recovery.
 */
export function incarnationFor(found: RecoveryFindings): ClusterIncarnation {
  const { map, latest, survivors, silent } = found;
  const hasQuorum = shardPlans(found).every(({ source }) => source === undefined);
  if (latest !== undefined) {
    const { incarnation, firstPeer } = latest;
    // A run that was killed at its very end cannot be told from one that has finished.
    const isUnchanged = map.peers.every(({ number }) => number < firstPeer);
    const goesOn = isUnfinished(found)
      ? silent.length === 0 || (hasQuorum && isInMap(found))
      : silent.length === 0 && isUnchanged;
    if (goesOn) return { incarnation, survivors: latest.survivors, firstPeer };
  }
  if (hasQuorum && !isUnfinished(found)) throw notNeeded(found);
  const highest = Math.max(
    latest?.firstPeer ?? 0,
    ...map.peers.map(({ number }) => number),
    ...survivors.map(({ nextPeer }) => nextPeer),
  );
  return {
    incarnation: (latest?.incarnation ?? 0) + 1,
    survivors: survivors.map(({ peer }) => peer),
    // A round number, since people read it: 1001, 2001 and so on.
    firstPeer: (Math.ceil((highest + SKIPPED.peers) / 1_000) * 1_000 + 1) as PeerNumber,
  };
}

function notNeeded({ survivors, silent }: RecoveryFindings): HoldfastError {
  const [gone] = silent;
  const advice =
    gone === undefined
      ? "see 'holdfast status'"
      : `for a host that is gone, use 'holdfast node replace ${gone.name}' or 'holdfast node rm ${gone.name}'`;
  const all = survivors.length + silent.length;
  const message = `there is nothing to recover: ${survivors.length} of ${all} peers answer, and they are a majority of every shard; ${advice}`;
  return new HoldfastError('CONFLICT', message);
}

/** A replica, and the peer that has it. */
export type HeldReplica = ReplicaSurvey & { readonly peer: PeerNumber };

/** The survivors' replicas of a shard that have a state, the most advanced first (Raft paper, 5.4.1). */
export function usableReplicas(
  { survivors }: RecoveryFindings,
  shard: ShardId,
): readonly HeldReplica[] {
  return replicasOf(survivors, shard)
    .filter(({ hasState, lastIndex }) => hasState && lastIndex > 0)
    .sort((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex || a.peer - b.peer);
}

function replicasOf(survivors: readonly PeerSurvey[], shard: ShardId): HeldReplica[] {
  return survivors.flatMap(({ peer, replicas }) =>
    replicas.filter((one) => one.shard === shard).map((one) => ({ ...one, peer })),
  );
}

/** What becomes of each shard. One without a usable replica begins empty. */
export function shardPlans(found: RecoveryFindings): readonly ShardPlan[] {
  const { map, survivors } = found;
  return map.shards.map(({ shard }): ShardPlan => {
    const usable = usableReplicas(found, shard);
    const [best] = usable;
    const all = replicasOf(survivors, shard);
    const discard = all.filter(({ hasState }) => !hasState).map(({ peer }) => peer);
    if (best === undefined) {
      const { peer } = survivors[shard % survivors.length] as PeerSurvey;
      return { shard, members: [peer], source: peer, discard };
    }
    const present = all.filter(({ isCatchingUp }) => !isCatchingUp).map(({ peer }) => peer);
    const left = (voters: readonly PeerNumber[]) => voters.filter((one) => present.includes(one));
    const isMajority = (voters: readonly PeerNumber[]) => 2 * left(voters).length > voters.length;
    const { voters, votersOutgoing } = best;
    if (isMajority(voters) && (votersOutgoing.length === 0 || isMajority(votersOutgoing)))
      return { shard, members: left(voters) };
    // A former member may be far behind, and would hold up every commit until it has caught up.
    const voting = usable.filter(({ peer }) => peer === best.peer || voters.includes(peer));
    const members = voting.map(({ peer }) => peer).sort((a, b) => a - b);
    return { shard, members, source: best.peer, discard };
  });
}

/** The plan that a survivor has stored for this incarnation, if any. */
export function storedPlan(
  { survivors }: RecoveryFindings,
  { incarnation }: ClusterIncarnation,
): RecoveryPlan | undefined {
  return survivors.find(({ note }) => note?.cluster.incarnation === incarnation && note.plan)?.note
    ?.plan;
}

/** Makes a plan. `at` is the present, ISO 8601. */
export function planOf(found: RecoveryFindings, at: string): RecoveryPlan {
  const { map, survivors } = found;
  const terms = survivors.flatMap(({ replicas, note }) => [
    // A plan of an earlier incarnation may have yet to be applied.
    note?.plan?.term ?? 0,
    ...replicas.map(({ term }) => term),
  ]);
  return {
    at,
    term: Math.max(...terms) + SKIPPED.terms,
    shards: shardPlans(found),
    peers: survivors.map(({ peer, serial }) => {
      const record = map.peers.find(({ number }) => number === peer) as PeerRecord;
      return { record, serial };
    }),
  };
}

/** The change by which the registry enters the incarnation. */
export function registryChangeOf(cluster: ClusterIncarnation, plan: RecoveryPlan): RegistryChange {
  const shards = plan.shards.map(({ shard, members }) => ({ shard, members }));
  // The entry goes into a log unchecked, and a replica halts at a field that it does not know.
  const { incarnation, survivors, firstPeer } = cluster;
  return {
    op: 'recover-cluster',
    cluster: { incarnation, survivors, firstPeer },
    peers: plan.peers,
    shards,
  };
}

/** Throws CONFLICT or ENOSPC unless a new recovery can begin with these survivors. */
export function checkFeasible(found: RecoveryFindings): void {
  const { map, survivors, silent } = found;
  const nameOf = (peer: PeerNumber): string =>
    map.peers.find(({ number }) => number === peer)?.name ?? `peer ${peer}`;
  for (const { peer, replicas, lackingBytes } of survivors) {
    const heard = silent.find(({ number }) => replicas.some(({ leader }) => leader === number));
    if (heard !== undefined) {
      const message = `${heard.name} is not lost: it does not answer this host, but ${nameOf(peer)} has just heard from it; mend the network, or try again in a moment`;
      throw new HoldfastError('CONFLICT', message);
    }
    if (lackingBytes > 0) {
      const message = `${nameOf(peer)} has no space for a copy of its metadata; free ${Math.ceil(lackingBytes / 2 ** 20)} MiB on the disk of its data directory`;
      throw new HoldfastError('ENOSPC', message);
    }
  }
  if (
    silent.length > 0 &&
    map.peers.every((peer) => peer.isWitness === true || silent.includes(peer))
  )
    throw new HoldfastError(
      'CONFLICT',
      `only a witness answers, which keeps no data; start one of ${silent.map(({ name }) => name).join(', ')}, or begin a new cluster and restore your backups`,
    );
  if (usableReplicas(found, SYSTEM_SHARD).length > 0) return;
  const old = survivors.find(({ hasGoneBack }) => hasGoneBack);
  if (old !== undefined)
    throw new HoldfastError(
      'CONFLICT',
      `${nameOf(old.peer)} went back in time, and no other peer that answers has the cluster's list of volumes; start another one, or read docs/how-to/copied-host.md`,
    );
  const holders = map.shards.find(({ shard }) => shard === SYSTEM_SHARD)?.members ?? [];
  throw new HoldfastError(
    'CONFLICT',
    `no peer that answers has the cluster's list of volumes; start one of ${holders.map(nameOf).join(', ')}, or begin a new cluster and restore your backups`,
  );
}
