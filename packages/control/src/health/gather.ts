import {
  type ClusterMap,
  HoldfastError,
  holdingsOf,
  type PeerNumber,
  type PeerRecord,
} from '@holdfast/protocol';
import { distinctBuilds } from './builds.ts';
import { findClosedPorts, findListening } from './closed-ports.ts';
import { copyChanges } from './copy-changes.ts';
import { describeCluster } from './describe.ts';
import {
  askAll,
  type ConditionSource,
  knownVolumes,
  type PeerAnswer,
  type ShardStatus,
  type StatusParts,
} from './peer-answer.ts';
import { isNeededBy, mergeShards } from './shard-members.ts';
import type { ClusterStatus, PeerStatus } from './status.ts';

/**
 * The cluster as this peer sees it, quorum or not; of what it does not hold itself, as the peers that
 * are up tell. Throws NO_QUORUM before it has seen any map. `missedBy`: see whoMisses.
 */
export async function clusterStatus(
  parts: StatusParts,
  source: ConditionSource,
  missedBy?: Promise<string | undefined>,
): Promise<ClusterStatus> {
  const map = parts.map.current;
  if (map === undefined) {
    throw new HoldfastError('NO_QUORUM', 'this peer has no map of the cluster yet');
  }
  const [answers, listening, volumes] = await Promise.all([
    askAll(parts, source),
    findListening(map.peers.filter(({ number }) => number !== parts.self)),
    knownVolumes(parts),
  ]);
  const told = [...answers.values()];
  const shards = mergeShards(
    map.shards.filter(({ isOpening }) => isOpening !== true),
    told.flatMap((answer) => answer.shards),
  );
  const isSlow = ({ number, state }: PeerRecord): boolean =>
    answers.has(number) ? state === 'down' : listening.has(number);
  const peers = peerStatuses(map, answers, shards).map(
    (peer): PeerStatus => (isSlow(peer) ? { ...peer, isSlow: true } : peer),
  );
  const goals = told.find((answer) => answer.copyGoals !== undefined)?.copyGoals ?? [];
  const [newestLook] = told
    .flatMap((answer) => answer.backupLook ?? [])
    .sort((one, other) => one.ageMs - other.ageMs);
  const others = map.peers.filter(({ number }) => number !== parts.self && answers.has(number));
  const unheard = map.peers.filter(({ number }) => listening.has(number) && !answers.has(number));
  return describeCluster({
    clusterName: parts.identity.clusterName,
    self: parts.self,
    map,
    peers,
    shards,
    volumes: told.find((answer) => answer.volumes !== undefined)?.volumes,
    schedules: told.find((answer) => answer.schedules !== undefined)?.schedules ?? [],
    backups: told.find((answer) => answer.backups !== undefined)?.backups ?? [],
    repositories: told.find((answer) => answer.repositories !== undefined)?.repositories ?? [],
    restores: told.find((answer) => answer.restores !== undefined)?.restores ?? [],
    mirrors: told.find((answer) => answer.mirrors !== undefined)?.mirrors,
    leftVolumes: told.flatMap((answer) => answer.leftVolumes ?? []),
    blockedVolumes: told.flatMap((answer) => answer.blockedVolumes ?? []),
    copyChanges: copyChanges(goals, peers),
    trash: told.find((answer) => answer.trash !== undefined)?.trash,
    forgottenSnapshots: told.find((answer) => answer.forgottenSnapshots)?.forgottenSnapshots ?? [],
    absentData: told.find((answer) => answer.absentData?.length)?.absentData ?? [],
    isDataUnchecked: !told.some((answer) => answer.isDataChecked),
    knownVolumes: volumes,
    goneBackups: newestLook?.gone ?? [],
    hiddenVolumes: told.flatMap((answer) => answer.hiddenVolumes ?? []),
    troubledImages: told.flatMap((answer) => answer.troubledImages ?? []),
    reportedWorkers: told.flatMap((answer) => answer.reportedWorkers ?? []),
    refusedServers: told.flatMap((answer) => answer.refusedServers ?? []),
    tooFewPeers: told.find((answer) => answer.tooFewPeers)?.tooFewPeers ?? [],
    lostVolumes: told.find((answer) => answer.lostVolumes)?.lostVolumes ?? [],
    conflicts: told.flatMap((answer) => answer.conflicts ?? []),
    behind: told.flatMap((answer) => answer.behind ?? []),
    builds: distinctBuilds(told.flatMap((answer) => answer.builds ?? [])),
    levels: told.flatMap((answer) => answer.levels ?? []),
    halted: told.flatMap((answer) => answer.halted ?? []),
    silent: map.peers.map(({ number }) => number).filter((number) => !answers.has(number)),
    closedPorts: await findClosedPorts(others, unheard),
    missedBy: await missedBy,
    refusal: source.refusal(),
  });
}

/** Of {@link clusterStatus} only what the peers say of their space, which is cheap however many volumes there are. */
export async function peerSpaces(
  parts: StatusParts,
  source: ConditionSource,
): Promise<readonly Pick<PeerStatus, 'space' | 'isDrained' | 'isWitness'>[]> {
  const answers = await askAll(parts, source, { isBrief: true });
  return (parts.map.current?.peers ?? []).map((peer) => ({
    ...peer,
    ...answers.get(peer.number)?.condition,
  }));
}

/** Adds what was told to what the map says. */
function peerStatuses(
  map: ClusterMap,
  answers: ReadonlyMap<PeerNumber, PeerAnswer>,
  shards: readonly ShardStatus[],
): readonly PeerStatus[] {
  const silences = [...answers.values()].find((answer) => answer.silences)?.silences ?? [];
  return map.peers.map((peer) => {
    const silence = silences.find((known) => known.peer === peer.number);
    const { condition, hostParts } = answers.get(peer.number) ?? {};
    return {
      ...peer,
      ...condition,
      ...(hostParts && { parts: hostParts }),
      ...((peer.isDrained === true || peer.state === 'draining') && {
        left: {
          ...holdingsOf(peer.number, map.partitions, []),
          shards: shards.filter((shard) => isNeededBy(shard, peer.number)).length,
        },
      }),
      ...(silence === undefined ? {} : { silentMs: silence.silentMs }),
    };
  });
}
