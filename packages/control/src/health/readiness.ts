import type { StatusReason } from '@holdfast/api/status/reason';
import { shardNumbered } from '@holdfast/api/status/subject';
import { haltedReason } from './levels.ts';
import { type StatusParts, shardStatuses } from './peer-answer.ts';

/** Why this peer cannot do its work now; empty when it can. */
export function notReady(
  parts: Pick<StatusParts, 'raft' | 'map' | 'self' | 'stateGuard'>,
  {
    isHeard,
    diskFailure,
  }: { readonly isHeard: boolean; readonly diskFailure?: string | undefined },
): readonly StatusReason[] {
  const reasons: StatusReason[] = [];
  if (diskFailure !== undefined)
    reasons.push({
      code: 'disk.failed',
      message: `the disk failed: ${diskFailure}`,
      fix: "ask 'holdfast status' whether other peers can take its data, before you replace the disk",
    });
  const { fetching: lost } = parts.stateGuard.condition();
  if (lost.length > 0)
    reasons.push({
      code: 'metadata.fetching',
      message: `the metadata of ${lost.length} shards was damaged here and is being fetched from other peers`,
      fix: 'nothing: it ends by itself while other members of the shards run',
    });
  const halted = parts.raft.halted();
  if (halted.length > 0) reasons.push(haltedReason('this peer', halted));
  if (parts.map.current === undefined)
    reasons.push({
      code: 'map.absent',
      message: 'no map of the cluster has been seen yet',
      fix: 'start the other peers, or check the firewall between them',
    });
  if (!isHeard)
    reasons.push({
      code: 'cluster.silent',
      message: 'the leader of the system shard does not answer',
      fix: 'start peers until more than half run, or check the firewall between them',
    });
  for (const { shard, leader } of shardStatuses(parts)) {
    if (parts.map.current?.shards.some((one) => one.shard === shard && one.isOpening)) continue;
    if (leader === 0)
      reasons.push({
        code: 'shard.leaderless',
        message: `shard ${shard} has no leader`,
        subject: shardNumbered(shard),
        fix: "'holdfast status' says why, and what to do",
      });
    else if (parts.raft.behind(shard).includes(parts.self)) {
      reasons.push({
        code: 'shard.behind',
        message: `this peer is behind with the metadata of shard ${shard}`,
        fix: 'nothing: it catches up by itself',
      });
    }
  }
  return reasons;
}
