/** What the status says of a cluster in which fewer than three peers keep data. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed } from '@holdfast/api/status/subject';
import {
  type ClusterMap,
  hasPeerFailed,
  hasWitness,
  lonePeer,
  type PeerRecord,
  type ShardRecord,
} from '@holdfast/protocol';

type Voters = Pick<ShardRecord, 'members'>;

/** One reason, or none. Two such peers and a witness are as they should be, once both have all data. */
export function fewCopies(map: ClusterMap, shards: readonly Voters[] = map.shards): StatusReason[] {
  const lone = lonePeer(map.peers);
  if (lone !== undefined) return [writtenAlone(lone, map.peers.filter(hasPeerFailed))];
  const holders = map.peers.filter(({ weight }) => weight > 0);
  if (holders.length >= 3) return [];
  if (holders.length === 2 && hasWitness(map.peers)) return notCopiedYet(map, holders);
  const isPair = holders.length === 2;
  return [
    {
      code: 'peers.few',
      message: isPair
        ? `only two peers keep data: ${lossOfOne(map, shards)}`
        : 'only one peer keeps data: losing its disk loses everything',
      command: 'holdfast token create',
      fix: `add peers with 'holdfast join TOKEN'${isPair ? ", or a small machine with 'holdfast join --witness TOKEN'" : ''}`,
    },
  ];
}

/** What it means to lose one of two peers. */
function lossOfOne({ partitions }: ClusterMap, shards: readonly Voters[]): string {
  const isCopying = partitions.some(({ previous }) => previous !== undefined);
  if (isCopying || shards.some(({ members }) => members.length < 2))
    return 'not all is on both yet, so losing one of them now can lose data for good';
  if (shards.every(({ members }) => members.length > 2))
    return 'writes stop when one of them is lost';
  return "when either is lost, all volumes stop until it is back, or until 'holdfast cluster recover' on the other, which has all that was synced with two copies";
}

function writtenAlone({ name }: PeerRecord, failed: readonly PeerRecord[]): StatusReason {
  return {
    code: 'copies.single',
    message: `data that is written now has one copy only, on '${name}': it is lost if that disk fails`,
    subject: hostNamed(name),
    fix: `keep ${name} running, and start or replace ${namesOf(failed, ', ')}; the second copy is then made by itself`,
  };
}

/** The registry lets partitions move until the peer that was away has fetched all of them. */
function notCopiedYet({ partitions }: ClusterMap, holders: readonly PeerRecord[]): StatusReason[] {
  const sources = holders.filter(({ number }) =>
    partitions.some(({ previous }) => previous?.includes(number)),
  );
  if (sources.length === 0) return [];
  return [
    {
      code: 'copies.single',
      message: `some data may have one copy only, on ${namesOf(sources, ' or ')}, until the other peer has fetched it`,
      fix: `keep ${namesOf(holders, ' and ')} running; it ends by itself`,
    },
  ];
}

function namesOf(peers: readonly PeerRecord[], separator: string): string {
  return peers.map(({ name }) => name).join(separator);
}
