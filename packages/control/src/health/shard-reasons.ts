import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed, shardNumbered } from '@holdfast/api/status/subject';
import { type ClusterMap, levelOf } from '@holdfast/protocol';
import { volumeShardsFor, votersFor } from '@holdfast/registry';
import type { ShardStatus } from './peer-answer.ts';
import { mayHaveOnlyLog } from './shard-members.ts';
import type { PeerStatus, StatusInput } from './status.ts';

/** Shards that cannot lose as many peers as they should. */
export function growingShards(map: ClusterMap, shards: readonly ShardStatus[]): StatusReason[] {
  const wanted = votersFor(map.peers);
  return shards
    .filter((shard) => shard.leader !== 0 && shard.members.length < wanted)
    .map(({ shard, members }) => ({
      code: 'shard.growing',
      message: `shard ${shard} has ${members.length} of ${wanted} members yet`,
      subject: shardNumbered(shard),
      fix: "nothing: it grows by itself when peers are up; 'holdfast node ls' shows which are not",
    }));
}

/** Volume shards that the cluster should have by its size, and has not opened. */
export function addingShards(map: ClusterMap): StatusReason[] {
  const open = map.shards.filter(({ isOpening }) => isOpening !== true).length - 1;
  const wanted = Math.max(volumeShardsFor(map), map.shards.length - 1);
  if (levelOf(map) < 2 || open >= wanted) return [];
  return [
    {
      code: 'shard.growing',
      message: `the cluster has ${open} of ${wanted} volume shards yet`,
      fix: "nothing: they are added by themselves when peers are up; 'holdfast node ls' shows which are not",
    },
  ];
}

/** Peers that may have the only intent log of a mount. */
export function thinLogs(
  peers: readonly PeerStatus[],
  shards: readonly ShardStatus[],
): StatusReason[] {
  const names = peers
    .filter(({ number }) => mayHaveOnlyLog(shards, number))
    .map(({ name }) => name)
    .join(', ');
  if (names === '') return [];
  return [
    {
      code: 'synced.thin',
      message: `the last synced writes of a mount may be only on ${names}: without them, its volumes wait`,
      fix: `start ${names} or keep them running; it then ends by itself in about a minute`,
    },
  ];
}

/** A peer that is up, and yet could not stand in for another member of its shards. */
export function laggingMember(
  { number, name, state }: PeerStatus,
  { behind = [], halted = [] }: StatusInput,
): StatusReason[] {
  if (halted.some(({ peer }) => peer === number)) return [];
  const shards = new Set(behind.filter(({ peer }) => peer === number).map(({ shard }) => shard));
  if (shards.size === 0 || state === 'down' || state === 'out') return [];
  return [
    {
      code: 'shard.behind',
      message: `peer ${number} '${name}' is behind with the metadata of shard ${[...shards].join(', ')}`,
      subject: hostNamed(name),
      fix: `stop no other peer until it has caught up; if it does not, check the disk and the network of ${name}`,
    },
  ];
}
