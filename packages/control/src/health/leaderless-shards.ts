/** What the status says when shards have no leader: one reason, since they mostly have the same cause. */
import type { StatusReason } from '@holdfast/api/status/reason';
import { shardNumbered } from '@holdfast/api/status/subject';
import { SYSTEM_SHARD } from '@holdfast/protocol';
import { concerning, type KnownVolume } from './concerned-volumes.ts';
import type { ShardStatus } from './peer-answer.ts';
import { relieve } from './slow-peers.ts';
import type { PeerStatus, StatusInput } from './status.ts';

/** Recovery is advised only when too few members run to elect a leader. */
export function leaderlessShards(
  input: StatusInput,
  known: readonly KnownVolume[],
): StatusReason[] {
  const leaderless = input.shards.filter(({ leader }) => leader === 0);
  const [first] = leaderless;
  if (first === undefined) return [];
  const numbers = leaderless.map(({ shard }) => shard);
  const lack = `${numbers.length === 1 ? `shard ${first.shard} has` : `shards ${numbers.join(', ')} have`} no leader`;
  const { cause, fix } = causeOf(leaderless, input);
  const reason: StatusReason = {
    code: 'shard.leaderless',
    message: `${lack}${cause}`,
    fix,
    ...(numbers.length === 1 && { subject: shardNumbered(first.shard) }),
  };
  const waiting = known.filter(({ shard }) => numbers.includes(shard));
  if (numbers.length === input.shards.length) {
    const volumes = waiting.map(({ name }) => name);
    return [{ ...reason, message: `I/O is blocked on all volumes: ${reason.message}`, volumes }];
  }
  const effect = numbers.includes(SYSTEM_SHARD)
    ? 'no volume can be made or changed'
    : 'I/O is blocked on some volumes';
  return [concerning({ ...reason, message: `${effect}: ${reason.message}` }, waiting)];
}

function causeOf(
  leaderless: readonly ShardStatus[],
  { peers, silent = [], conflicts = [] }: StatusInput,
): { readonly cause: string; readonly fix: string } {
  const isGone = ({ number, isSlow }: PeerStatus): boolean => silent.includes(number) && !isSlow;
  // A peer that went back in time runs, but does not vote.
  const votes = (peer: PeerStatus): boolean =>
    !isGone(peer) &&
    !conflicts.some(({ code, subject }) => code === 'peer.went-back' && subject.name === peer.name);
  const membersOf = (shards: readonly ShardStatus[]): PeerStatus[] =>
    peers.filter(({ number }) => shards.some(({ members }) => members.includes(number)));
  const withoutMajority = leaderless.filter(
    (shard) => 2 * membersOf([shard]).filter(votes).length <= shard.members.length,
  );
  const gone = namesOf(membersOf(withoutMajority).filter(isGone));
  if (gone !== '')
    return {
      cause: ` without ${gone}`,
      fix: `start ${gone}, or repair the network; if the hosts are gone for good, run 'holdfast cluster recover'`,
    };
  const slow = namesOf(membersOf(leaderless).filter(({ isSlow }) => isSlow));
  return {
    cause: '',
    fix: `wait: enough hosts run, and they elect a leader as soon as they answer each other; if that takes long, ${relieve(slow || 'these hosts')}`,
  };
}

function namesOf(peers: readonly PeerStatus[]): string {
  return peers.map(({ name }) => name).join(', ');
}
