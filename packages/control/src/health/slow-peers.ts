/** Tells peers that are overloaded or paused from those that are dead: a kernel takes connections however busy the process is. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed, shardNumbered } from '@holdfast/api/status/subject';
import type { PeerRecord } from '@holdfast/protocol';
import type { ShardStatus } from './peer-answer.ts';

/** What is known of whether a peer runs. A peer that has answered has an epoch. */
type Peer = Pick<PeerRecord, 'number' | 'name'> & {
  readonly epoch?: number;
  readonly isSlow?: true;
};

function relieve(names: string): string {
  return `check the load, memory, disks and network of ${names}, and that Holdfast is not paused there`;
}

/** What the status says of such a peer, in place of the advice to start or replace it. */
export function slowPeer({ number, name }: Peer): StatusReason {
  return {
    code: 'peer.slow',
    message: `peer ${number} '${name}' runs, but does not answer in time`,
    subject: hostNamed(name),
    fix: `${relieve(name)}; stop no other peer until it answers`,
  };
}

/**
 * A shard without a leader. Recovery is advised only when too few of its members run to elect one.
 * `barred` names peers that went back in time, and do not vote.
 */
export function leaderlessShard(
  { shard, members }: ShardStatus,
  peers: readonly Peer[],
  barred: readonly (string | undefined)[] = [],
): StatusReason {
  const own = peers.filter(({ number }) => members.includes(number));
  const running = own.filter(({ epoch, isSlow }) => epoch !== undefined || isSlow);
  const slow = own.flatMap(({ name, isSlow }) => (isSlow ? name : [])).join(', ');
  const gone = own.flatMap((peer) => (running.includes(peer) ? [] : peer.name)).join(', ');
  const voting = running.filter(({ name }) => !barred.includes(name));
  const fix =
    gone !== '' && 2 * voting.length <= members.length
      ? `start ${gone}, or mend the network; if the hosts are gone for good, run 'holdfast cluster recover'`
      : `enough of them run, and they elect one as soon as they answer each other; if that takes long, ${relieve(slow || 'these hosts')}`;
  return {
    code: 'shard.leaderless',
    message: `shard ${shard} has no leader among its members ${members.join(', ')}`.trimEnd(),
    subject: shardNumbered(shard),
    fix,
  };
}
