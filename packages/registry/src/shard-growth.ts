/** Volume shards are added as peers join, and their members follow the peers (decision 0049). */
import { type ClusterMap, levelOf, type PeerNumber, type ShardId } from '@holdfast/protocol';
import { type ChangeOf, REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, refuse, unchanged } from './results.ts';
import { chooseMembers, votersFor } from './shard-members.ts';

/** With five voters each, a peer then has two or three replicas however large the cluster is. */
const PEERS_PER_SHARD = 2;

/** How many volume shards a cluster should have at least. None is ever removed, and at feature level 1 none is added. */
export function volumeShardsFor(map: Pick<ClusterMap, 'level' | 'peers'>): number {
  if (levelOf(map) < 2) return 1;
  const holders = map.peers.filter(({ weight }) => weight > 0).length;
  return Math.min(REGISTRY_LIMITS.volumeShardsMax, Math.ceil(holders / PEERS_PER_SHARD));
}

/** The next change that the shards of a map need; undefined if they need none now. Shards are added one at a time. */
export function nextShardChange(
  map: ClusterMap,
): ChangeOf<'set-shard-members' | 'add-shard'> | undefined {
  const { peers, shards } = map;
  const seats = Map.groupBy(
    shards.flatMap(({ members }) => members),
    (member) => member,
  );
  const load = (peer: PeerNumber): number => seats.get(peer)?.length ?? 0;
  for (const { shard, members: present } of shards) {
    const members = chooseMembers({ present, peers, load });
    if (members.length !== present.length || members.some((member) => !present.includes(member)))
      return { op: 'set-shard-members', shard, members };
  }
  const isBusy = shards.some(({ isOpening }) => isOpening) || map.recovery?.isFinished === false;
  if (isBusy || shards.length - 1 >= volumeShardsFor(map)) return undefined;
  const members = chooseMembers({ present: [], peers, load });
  if (members.length < votersFor(peers)) return undefined;
  return { op: 'add-shard', shard: shards.length as ShardId, members };
}

/** See the change's own description; likewise below. */
export function addShard(
  records: RegistryRecords,
  { shard, members }: ChangeOf<'add-shard'>,
): RegistryResult {
  if (shard !== records.shards.size || shard > REGISTRY_LIMITS.volumeShardsMax)
    return refuse('CONFLICT', `shard ${shard} cannot be the next one`);
  const known = new Set(members.filter((member) => records.peers.has(member)));
  if (members.length === 0 || known.size !== members.length)
    return refuse('BAD_REQUEST', 'the members of a shard are one or more peers of the cluster');
  records.putShard({ shard, members, founders: members, isOpening: true });
  return changed();
}

export function openShard(
  records: RegistryRecords,
  { shard }: ChangeOf<'open-shard'>,
): RegistryResult {
  const known = records.shards.get(shard);
  if (known === undefined) return refuse('NOT_FOUND', `there is no shard ${shard}`);
  const { isOpening, ...open } = known;
  if (isOpening !== true) return unchanged();
  records.putShard(open);
  return changed();
}
