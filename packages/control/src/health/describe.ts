import { type RatedReason, rated } from '@holdfast/api/status/reason';
import { levelOf } from '@holdfast/protocol';
import { mixedBuilds } from './builds.ts';
import { checkHealth } from './checks.ts';
import { forgottenSnapshots } from './forgotten-snapshots.ts';
import { levelReminders, levelStatus } from './levels.ts';
import { missingBackups } from './missing-backups.ts';
import { refusedHost } from './peer-reasons.ts';
import { refusedServers } from './refused-servers.ts';
import { withLateMembers } from './shard-members.ts';
import type { ClusterStatus, Health, StatusInput } from './status.ts';
import { unfinishedMoves } from './volume-reasons.ts';
import { runningWork } from './work.ts';

/** Makes the answer. `nowMs`: since the epoch. */
export function describeCluster(input: StatusInput, nowMs = Date.now()): ClusterStatus {
  const { map, peers, shards, trash, halted = [] } = input;
  const moving = map.partitions.filter((partition) => partition.previous !== undefined).length;
  // The last leader of a shard and the new one may tell of the same.
  const leftVolumes = [...new Map(input.leftVolumes?.map((one) => [one.volume, one])).values()];
  // All else that a refused peer knows is of the past.
  const reasons =
    input.refusal === undefined
      ? checkHealth({ ...input, leftVolumes, ...withoutMoves(input) }, moving)
      : rated('error', [refusedHost(input.refusal)]);
  const { builds = [], levels: replicas = [] } = input;
  const level = levelStatus({ current: levelOf(map), peers: map.peers, builds, replicas });
  const upgrading = [...mixedBuilds(builds), ...levelReminders(level)];
  return {
    clusterId: map.clusterId,
    clusterName: input.clusterName,
    health: healthOf(reasons),
    reasons,
    work: runningWork(input, moving, nowMs),
    reminders: rated('info', [
      ...upgrading,
      ...missingBackups(input, nowMs),
      ...forgottenSnapshots(input.forgottenSnapshots ?? []),
      ...refusedServers(input.refusedServers ?? []),
      ...unfinishedMoves(leftVolumes),
    ]),
    builds,
    level,
    epoch: map.epoch,
    answeredBy: input.self,
    nodes: peers,
    shards: withLateMembers(shards, [...(input.behind ?? []), ...halted]),
    partitions: { settled: map.partitions.length - moving, moving },
    ...(input.volumes !== undefined && { volumes: input.volumes }),
    schedules: input.schedules,
    backups: input.backups,
    repositories: input.repositories,
    restores: input.restores,
    ...(input.mirrors !== undefined && { mirrors: input.mirrors }),
    leftVolumes,
    copyChanges: input.copyChanges,
    ...(trash !== undefined && { trash }),
  };
}

/** A volume that is being moved in can have no snapshot and no backup yet, and its source still has the data. */
function withoutMoves({ leftVolumes = [], schedules, backups }: StatusInput) {
  const moving = new Set(leftVolumes.filter(({ isMove }) => isMove).map(({ volume }) => volume));
  const isWhole = ({ volume }: { readonly volume: string }): boolean => !moving.has(volume);
  return { schedules: schedules.filter(isWhole), backups: backups.filter(isWhole) };
}

function healthOf(reasons: readonly RatedReason[]): Health {
  if (reasons.some(({ severity }) => severity === 'error')) return 'error';
  return reasons.length > 0 ? 'warning' : 'ok';
}
