/** What the status says of feature levels, and whether the level may be raised. */

import type { StatusReason } from '@holdfast/api/status/reason';
import {
  buildText,
  type PeerNumber,
  type PeerRecord,
  type RunningBuild,
  type ShardId,
} from '@holdfast/protocol';

/** The feature level of a cluster. */
export interface LevelStatus {
  /** The level that the registry has committed. */
  readonly current: number;
  /** The highest level that any running build supports, and at least the current one. */
  readonly highest: number;
  /** Who keeps the cluster from that level, a sentence each. */
  readonly obstacles: readonly string[];
  /** Volume shards that have not reached the current level yet. */
  readonly pendingShards: readonly ShardId[];
}

/** The feature level of a shard, as one replica has applied it. */
export interface ReplicaLevel {
  readonly shard: ShardId;
  readonly level: number;
}

/** A replica that has met an entry that its build does not know. */
export interface HaltedReplica {
  readonly shard: ShardId;
  readonly peer: PeerNumber;
}

/** A peer that does not answer is an obstacle too, since it may have gone back to an older build. */
export function levelStatus(found: {
  readonly current: number;
  readonly peers: readonly PeerRecord[];
  readonly builds: readonly RunningBuild[];
  readonly replicas: readonly ReplicaLevel[];
}): LevelStatus {
  const { current, peers, builds, replicas } = found;
  const highest = builds.reduce((most, { level }) => Math.max(most, level), current);
  const older = builds.filter(({ level }) => level < highest);
  const answering = new Set(builds.filter(({ part }) => part === 'peer').map(({ host }) => host));
  const silent = peers.filter(({ name }) => !answering.has(name));
  const obstacles = [
    ...older.map(
      (build) =>
        `the ${build.part} of host '${build.host}' is ${buildText(build)}, which supports level ${build.level}`,
    ),
    ...silent.map(({ name }) => `the peer of host '${name}' does not answer`),
  ];
  const shardsOf = (some: readonly ReplicaLevel[]) => new Set(some.map(({ shard }) => shard));
  const raised = shardsOf(replicas.filter(({ level }) => level >= current));
  const pendingShards = [...shardsOf(replicas).difference(raised)].sort((a, b) => a - b);
  return { current, highest, obstacles: highest > current ? obstacles : [], pendingShards };
}

/** Reminders of a level that can be raised, or is being raised. */
export function levelReminders(level: LevelStatus): StatusReason[] {
  const { current, highest, obstacles, pendingShards } = level;
  if (pendingShards.length > 0) {
    const message = `shard ${pendingShards.join(', ')} is being raised to feature level ${current}, and writes more slowly until then`;
    const fix = 'nothing: it ends by itself while the shard has a leader and no volume is blocked';
    return [{ code: 'level.raising', message, fix }];
  }
  if (highest === current || obstacles.length > 0) return [];
  const message = `all hosts support feature level ${highest}, and the cluster is at level ${current}`;
  const fix =
    "run 'holdfast cluster upgrade --finish'; after that no host can go back to an older build";
  return [{ code: 'level.raisable', message, fix }];
}

/** One reason for each process below the cluster's level, such as a mount that was cut off while the level was raised. */
export function refusedBuilds(builds: readonly RunningBuild[], current: number): StatusReason[] {
  return builds
    .filter(({ level }) => level < current)
    .map((build) => ({
      code: 'build.refused',
      message: `the ${build.part} of host '${build.host}' is refused: ${buildText(build)} does not support feature level ${current}`,
      fix: `upgrade ${build.host}`,
    }));
}

/** One reason for each peer that has stopped applying. */
export function haltedPeers(
  peers: readonly PeerRecord[],
  halted: readonly HaltedReplica[],
): StatusReason[] {
  return peers.flatMap(({ number, name }) => {
    const shards = halted.filter(({ peer }) => peer === number).map(({ shard }) => shard);
    return shards.length === 0 ? [] : [haltedReason(`peer ${number} '${name}'`, shards)];
  });
}

/** `who` is the subject of its sentence. */
export function haltedReason(who: string, shards: readonly ShardId[]): StatusReason {
  return {
    code: 'shard.halted',
    message: `${who} needs an upgrade: it has stopped applying the log of shard ${shards.join(', ')} at an entry that its build does not know`,
    fix: 'upgrade that host, and stop no other peer until then; its disk and its data are sound',
  };
}
