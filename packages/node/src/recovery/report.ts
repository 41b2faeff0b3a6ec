/** Says what a recovery has found, and what may be missing afterwards. No I/O. */
import {
  type ClusterIncarnation,
  type PeerNumber,
  type ShardId,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import { z } from 'zod';
import {
  isUnfinished,
  type RecoveryFindings,
  shardPlans,
  storedPlan,
  usableReplicas,
} from './plan.ts';

const PEERS = z.array(z.object({ number: z.int(), name: z.string() })).readonly();

/** The answer of GET /v1/recovery. */
export const RECOVERY_REPORT = z
  .object({
    stage: z
      .enum(['needed', 'begun', 'finished'])
      .describe('begun: an earlier run has stopped halfway'),
    incarnation: z.int().describe('of the cluster after the recovery'),
    survivors: PEERS,
    lost: PEERS.describe('those that are still to be removed'),
    shards: z
      .array(
        z.object({
          shard: z.int(),
          outcome: z
            .enum(['whole', 'latest', 'outdated', 'lost'])
            .describe(
              'whole: it has a majority; latest: its last changes may be missing; outdated: only a former member has it; lost: no survivor has it',
            ),
          from: z.string().optional().describe('the peer whose log goes on'),
          lastIndex: z.int().optional().describe('of that log'),
          volumes: z.array(z.string()).readonly(),
        }),
      )
      .readonly(),
    partitions: z.object({
      all: z.int(),
      withoutCopy: z.int().describe('no survivor is among their first three replicas'),
    }),
  })
  .meta({ id: 'RecoveryReport' });

/** See {@link RECOVERY_REPORT}. */
export type RecoveryReport = z.infer<typeof RECOVERY_REPORT>;

/** The copies that a volume has by default. */
const USUAL_COPIES = 3;

/** `cluster` is the incarnation that the recovery is to reach. */
export function reportOf(found: RecoveryFindings, cluster: ClusterIncarnation): RecoveryReport {
  const { map, survivors, latest } = found;
  const isSurvivor = (peer: PeerNumber): boolean => survivors.some((one) => one.peer === peer);
  const peers = map.peers.map(({ number, name }) => ({ number, name }));
  const isInMap = map.recovery?.incarnation === cluster.incarnation;
  const isNew = latest?.incarnation !== cluster.incarnation;
  const withoutCopy = map.partitions.filter(({ replicas, previous = [] }) =>
    [...replicas.slice(0, USUAL_COPIES), ...previous].every((peer) => !isSurvivor(peer)),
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
