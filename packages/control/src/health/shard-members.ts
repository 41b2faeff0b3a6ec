/** Who votes in each shard, by what its replicas tell. The map only says who should. */
import type { PeerNumber, ShardRecord } from '@holdfast/protocol';
import type { LateMember, ShardStatus } from './peer-answer.ts';

/**
 * One status for each shard: the first that was told, with the members of the replica that has applied most. A replica
 * that is joining knows no members yet, and counts last.
 */
export function mergeShards(
  wanted: readonly ShardRecord[],
  told: readonly ShardStatus[],
): ShardStatus[] {
  const merged = wanted.map(({ shard, members }): ShardStatus => {
    const all = told.filter((status) => status.shard === shard);
    const joined = all.filter((status) => status.members.length > 0);
    const [newest] = joined.toSorted((a, b) => b.applied - a.applied);
    const stillNeeded = [...new Set(joined.flatMap((status) => status.stillNeeded ?? []))];
    if (newest !== undefined)
      return { ...(joined[0] ?? newest), members: newest.members, stillNeeded };
    return all[0] ?? { shard, leader: 0, term: 0, commit: 0, applied: 0, members };
  });
  return merged.sort((a, b) => a.shard - b.shard);
}

/** Adds to each shard its members that are behind, if it has any. */
export function withLateMembers(
  shards: readonly ShardStatus[],
  late: readonly LateMember[],
): ShardStatus[] {
  return shards.map((status) => {
    const behind = new Set(late.flatMap(({ shard, peer }) => (shard === status.shard ? peer : [])));
    return behind.size === 0 ? status : { ...status, behind: [...behind] };
  });
}

/** Whether a peer votes in a shard, or no replica could tell who does. */
export function mayVoteIn({ leader, term, members }: ShardStatus, peer: PeerNumber): boolean {
  return term === 0 || members.length === 0 || leader === peer || members.includes(peer);
}

/** Whether a peer may have the only intent log of a mount, in any of these shards. */
export function mayHaveOnlyLog(
  shards: readonly Pick<ShardStatus, 'stillNeeded'>[],
  peer: PeerNumber,
): boolean {
  return shards.some(({ stillNeeded }) => stillNeeded?.includes(peer));
}

/** Whether a shard may still need a peer: its vote, or its intent logs. */
export function isNeededBy(shard: ShardStatus, peer: PeerNumber): boolean {
  return mayVoteIn(shard, peer) || mayHaveOnlyLog([shard], peer);
}
