/** Says what a recovery has found, and what may be missing afterwards. No I/O. */
import type { RecoveryReport } from '@holdfast/api/shapes/recovery';
import {
  type ClusterIncarnation,
  dataPeers,
  isReadable,
  type PeerNumber,
  partsOnRow,
  type ShardId,
  SYSTEM_SHARD,
  widestCode,
} from '@holdfast/protocol';
import {
  isUnfinished,
  type RecoveryFindings,
  shardPlans,
  storedPlan,
  usableReplicas,
} from './plan.ts';

/** The copies that a volume has by default. */
const USUAL_COPIES = 3;

/** `cluster` is the incarnation that the recovery is to reach. */
export function reportOf(found: RecoveryFindings, cluster: ClusterIncarnation): RecoveryReport {
  const { map, survivors, latest } = found;
  const isSurvivor = (peer: PeerNumber): boolean => survivors.some((one) => one.peer === peer);
  const peers = map.peers.map(({ number, name }) => ({ number, name }));
  const isInMap = map.recovery?.incarnation === cluster.incarnation;
  const isNew = latest?.incarnation !== cluster.incarnation;
  const code = widestCode(dataPeers(map.peers), map.parityMin ?? 0);
  const withoutCopy = map.partitions.filter(
    ({ replicas, previous }) =>
      [...replicas.slice(0, USUAL_COPIES), ...(previous ?? [])].every(
        (peer) => !isSurvivor(peer),
      ) ||
      (code !== undefined && !isReadable(partsOnRow(code, previous ?? replicas, isSurvivor))),
  );
  const plans = storedPlan(found, cluster)?.shards ?? shardPlans(found);
  return {
    stage: isNew ? 'needed' : isUnfinished(found) ? 'begun' : 'finished',
    incarnation: cluster.incarnation,
    survivors: peers.filter(({ number }) => isSurvivor(number)),
    lost: isInMap ? [] : peers.filter(({ number }) => !isSurvivor(number)),
    shards: plans.map(({ shard, source }) => shardReport(found, shard, source)),
    partitions: { all: map.partitions.length, withoutCopy: withoutCopy.length },
  };
}

function shardReport(
  found: RecoveryFindings,
  shard: ShardId,
  source: PeerNumber | undefined,
): RecoveryReport['shards'][number] {
  const [registry] = usableReplicas(found, SYSTEM_SHARD);
  const all = found.survivors.find(({ peer }) => peer === registry?.peer)?.volumes ?? [];
  const volumes = all.filter((one) => one.shard === shard).map(({ name }) => name);
  if (source === undefined) return { shard, outcome: 'whole', volumes };
  const replica = usableReplicas(found, shard).find(({ peer }) => peer === source);
  if (replica === undefined) return { shard, outcome: 'lost', volumes };
  const wanted = found.map.shards.find((one) => one.shard === shard)?.members ?? [];
  const isVoter = replica.voters.includes(source) && wanted.includes(source);
  const from = found.map.peers.find(({ number }) => number === source)?.name;
  const { lastIndex } = replica;
  return { shard, outcome: isVoter ? 'latest' : 'outdated', from, lastIndex, volumes };
}
