/** Puts together `holdfast status`: what there is, what is wrong, and what to do about it. */

import type { HiddenOnHost, TroubleOnHost } from '@holdfast/history/reports/report';
import {
  type ClusterMap,
  HoldfastError,
  holdingsOf,
  holdingsText,
  isEmpty,
  isLeftVoting,
  levelOf,
  type PeerHoldings,
  type PeerNumber,
  type PeerRecord,
  type RunningBuild,
} from '@holdfast/protocol';
import { volumeShardsFor, votersFor } from '@holdfast/registry';
import type { AbsentData } from '@holdfast/repair';
import { WRITE_BACK_FREE_BYTES } from '@holdfast/state-store';
import type { RepositoryStatus } from '../jobs/job-status.ts';
import type { BackupStatus } from '../jobs/overdue-backups.ts';
import type { ScheduleStatus } from '../jobs/schedule-metrics.ts';
import type { TrashStatus } from '../jobs/trash-metrics.ts';
import type { BlockedVolume } from '../shards/sessions/blocked-volumes.ts';
import { maybeUnreadable, unreadable } from './absent-data-reasons.ts';
import { distinctBuilds, mixedBuilds } from './builds.ts';
import {
  type ClosedPort,
  closedPortReason,
  findClosedPorts,
  findListening,
} from './closed-ports.ts';
import { type KnownVolume, withShardVolumes } from './concerned-volumes.ts';
import { type CopyChange, copyChanges, thinner } from './copy-changes.ts';
import {
  failedDisks,
  failingBucket,
  fetchedMetadata,
  lostMetadata,
  troubledDisks,
} from './disk-reasons.ts';
import { fewCopies } from './few-copies.ts';
import { hiddenByDocker } from './hidden-volumes.ts';
import { downParts, type HostPart, shakyParts } from './host-parts.ts';
import { troubledImages } from './image-reasons.ts';
import type { LeftVolume } from './left-volumes-watch.ts';
import {
  type HaltedReplica,
  haltedPeers,
  haltedReason,
  type LevelStatus,
  levelReminders,
  levelStatus,
  type ReplicaLevel,
  refusedBuilds,
} from './levels.ts';
import {
  askAll,
  type ConditionSource,
  knownVolumes,
  type LateMember,
  type PeerAnswer,
  type PeerCondition,
  type ShardStatus,
  type StatusParts,
  shardStatuses,
} from './peer-answer.ts';
import { leaderFirst, type Silences, unanswering } from './reachability.ts';
import { unfinishedRecovery } from './recovery-reasons.ts';
import type { RestoreStatus } from './restore-status.ts';
import { isNeededBy, mayHaveOnlyLog, mergeShards, withLateMembers } from './shard-members.ts';
import { leaderless, slowPeer } from './slow-peers.ts';
import { hostNamed, shardNumbered } from './subject.ts';
import { impossibleCopies, missingClasses, withoutSpace } from './unmet-policies.ts';
import {
  blocked,
  crowdedOut,
  failing,
  incomplete,
  late,
  leftIncomplete,
  type RatedReason,
  rated,
  type StatusReason,
  shortened,
  unbacked,
} from './volume-reasons.ts';
import { type RunningWork, runningWork } from './work.ts';

export type { StatusReason } from './volume-reasons.ts';

/** A peer with what is known of it now; what nobody could tell is absent. */
export interface PeerStatus extends PeerRecord, Partial<PeerCondition> {
  /** Milliseconds since its last heartbeat to the leader of the system shard. */
  readonly silentMs?: number;
  /** It does not answer in time, or counts as down, but its process is there. */
  readonly isSlow?: true;
  /** While it is emptied, and after that: what it still has that others are to get. */
  readonly left?: PeerHoldings;
  /** The mount and the volume driver of its host, as far as `holdfast run` is to run them there; and other mounts that fail. */
  readonly parts?: readonly HostPart[];
}

/** ok: all promises hold with all copies; warning: they hold; error: some operations fail. */
export type Health = 'ok' | 'warning' | 'error';

/** The whole of it. */
export interface ClusterStatus {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly health: Health;
  readonly reasons: readonly RatedReason[];
  /** What is left to do of an upgrade. It does not count for the health, which an upgrade waits for between two hosts. */
  readonly reminders: readonly RatedReason[];
  /** Of all peers that answer, and of all clients that are connected to them. */
  readonly builds: readonly RunningBuild[];
  readonly work: readonly RunningWork[];
  readonly level: LevelStatus;
  readonly epoch: number;
  /** The peer that answers. */
  readonly answeredBy: PeerNumber;
  readonly nodes: readonly PeerStatus[];
  readonly shards: readonly ShardStatus[];
  readonly partitions: { readonly settled: number; readonly moving: number };
  readonly volumes: number;
  /** Snapshot schedules, late ones first, the first of them; none while nobody leads. */
  readonly schedules: readonly ScheduleStatus[];
  /** Volumes that have a backup or should, overdue ones first, the first of them; none while nobody leads. */
  readonly backups: readonly BackupStatus[];
  /** Repositories known by name, the first of them; none while nobody leads. */
  readonly repositories: readonly RepositoryStatus[];
  /** Volumes that are being filled from a backup, failed ones first, the first of them; none while nobody leads. */
  readonly restores: readonly RestoreStatus[];
  /** Volumes that the last search found left incomplete; at most 256 from each peer. */
  readonly leftVolumes: readonly LeftVolume[];
  /** Volumes whose data does not have the number of copies yet that was asked for, the first of them. */
  readonly copyChanges: readonly CopyChange[];
  /** Removed volumes that can be brought back; absent while nobody leads. */
  readonly trash?: TrashStatus;
}

/** What {@link describeCluster} looks at. */
interface StatusInput extends Silences {
  readonly clusterName: string;
  readonly map: ClusterMap;
  readonly peers: readonly PeerStatus[];
  readonly volumes: number;
  readonly schedules: readonly ScheduleStatus[];
  readonly backups: readonly BackupStatus[];
  readonly repositories: readonly RepositoryStatus[];
  readonly restores: readonly RestoreStatus[];
  readonly copyChanges: readonly CopyChange[];
  readonly trash?: TrashStatus | undefined;
  readonly leftVolumes?: readonly LeftVolume[];
  readonly blockedVolumes?: readonly BlockedVolume[];
  readonly absentData?: readonly AbsentData[];
  /** Whether no search for absent data has ended since peers have come or gone. */
  readonly isDataUnchecked?: boolean;
  readonly knownVolumes?: readonly KnownVolume[];
  readonly hiddenVolumes?: readonly HiddenOnHost[];
  readonly troubledImages?: readonly TroubleOnHost[];
  readonly behind?: readonly LateMember[];
  readonly tooFewPeers?: readonly StatusReason[];
  readonly lostVolumes?: readonly StatusReason[];
  readonly conflicts?: readonly RatedReason[];
  readonly closedPorts?: readonly ClosedPort[];
  readonly builds?: readonly RunningBuild[];
  readonly levels?: readonly ReplicaLevel[];
  readonly halted?: readonly HaltedReplica[];
  /** What the others say who refuse this peer. */
  readonly refusal?: HoldfastError | undefined;
}

/** What is wrong, by its severity. */
function reasonsOf(
  input: StatusInput,
  moving: number,
  leftVolumes: readonly LeftVolume[],
): Record<'errors' | 'warnings', StatusReason[]> {
  const { map, peers, shards, halted = [], knownVolumes: volumes = [] } = input;
  const found = unreadable(input.absentData ?? [], peers);
  const missed = input.isDataUnchecked ? [...found, ...maybeUnreadable(volumes, peers)] : found;
  const lost = lostMetadata(peers, shards);
  const barred = (input.conflicts ?? [])
    .filter(({ code }) => code === 'peer.went-back')
    .map(({ subject }) => subject.name);
  const stopped = shards
    .filter(({ leader }) => leader === 0)
    .map((one) => leaderless(one, peers, barred));
  const copies = impossibleCopies(volumes, peers);
  const images = troubledImages(input.troubledImages ?? [], volumes);
  const closed = input.closedPorts ?? [];
  // Mounts can do without the chunks of one peer, but not without a leader.
  const leads = ({ peer }: ClosedPort) => shards.some(({ leader }) => leader === peer.number);
  const errors = [
    ...[...lost, ...stopped].map((reason) => withShardVolumes(reason, volumes)),
    ...(input.lostVolumes ?? []),
    ...conflictsOf(input, 'error'),
    ...missed,
    ...blocked(input.blockedVolumes ?? []).map((reason) => withShardVolumes(reason, volumes)),
    ...closed.filter(leads).map(closedPortReason),
    ...peers.flatMap((peer) => downParts(peer, volumes)),
    ...hiddenByDocker(input.hiddenVolumes ?? [], volumes),
    ...(input.tooFewPeers ?? []),
    ...withoutSpace(volumes, peers),
    ...copies.errors,
    ...images.errors,
  ];
  const warnings = [
    ...haltedPeers(peers, halted),
    ...refusedBuilds(input.builds ?? [], levelOf(map)),
    ...unanswering(input),
    ...closed.filter((port) => !leads(port)).map(closedPortReason),
    ...absent(input, missed.length > 0),
    ...peers.flatMap(shakyParts),
    ...unfinishedRecovery(map),
    ...conflictsOf(input, 'warning'),
    ...growing(map, shards),
    ...addingShards(map),
    ...thinLogs(peers, shards),
    ...movingReasons(moving),
    ...fewCopies(map, shards),
    ...copies.warnings,
    ...images.warnings,
    ...missingClasses(volumes, peers),
    ...failedDisks(peers),
    ...failingBucket(peers),
    ...peers.flatMap(troubledDisks),
    ...(lost.length === 0 ? fetchedMetadata(peers) : []),
    ...peers.flatMap((peer) => [...unrepaired(peer), ...crowded(peer), ...catchingUp(peer, input)]),
    ...late(input.schedules),
    ...unbacked(input.backups),
    ...failing(input.backups, input.repositories),
    ...incomplete(input.restores),
    ...leftIncomplete(leftVolumes),
    ...shortened('copies.changing', thinner(input.copyChanges)),
    ...crowdedOut(input.trash),
  ];
  return { errors, warnings };
}

/** Makes the answer. `nowMs`: since the epoch. */
export function describeCluster(input: StatusInput, nowMs = Date.now()): ClusterStatus {
  const { map, peers, shards, trash, halted = [] } = input;
  const moving = map.partitions.filter((partition) => partition.previous !== undefined).length;
  // The last leader of a shard and the new one may tell of the same.
  const leftVolumes = [...new Map(input.leftVolumes?.map((one) => [one.volume, one])).values()];
  // All else that a refused peer knows is of the past.
  const { errors, warnings } =
    input.refusal === undefined
      ? reasonsOf(input, moving, leftVolumes)
      : { errors: [refused(input.refusal)], warnings: [] };
  return {
    clusterId: map.clusterId,
    clusterName: input.clusterName,
    health: errors.length > 0 ? 'error' : warnings.length > 0 ? 'warning' : 'ok',
    reasons: [...rated('error', errors), ...rated('warning', warnings)],
    work: runningWork(input, moving, nowMs),
    ...upgradeOf(input),
    epoch: map.epoch,
    answeredBy: input.self,
    nodes: peers,
    shards: withLateMembers(shards, [...(input.behind ?? []), ...halted]),
    partitions: { settled: map.partitions.length - moving, moving },
    volumes: input.volumes,
    schedules: input.schedules,
    backups: input.backups,
    repositories: input.repositories,
    restores: input.restores,
    leftVolumes,
    copyChanges: input.copyChanges,
    ...(trash !== undefined && { trash }),
  };
}

/** Several peers may tell of the same. */
function conflictsOf({ conflicts = [] }: StatusInput, wanted: Health): StatusReason[] {
  const all = conflicts.filter(({ severity }) => severity === wanted);
  return [...new Map(all.map((reason) => [reason.message, reason])).values()];
}

function upgradeOf(input: StatusInput): Pick<ClusterStatus, 'reminders' | 'builds' | 'level'> {
  const { map, builds = [], levels: replicas = [] } = input;
  const level = levelStatus({ current: levelOf(map), peers: map.peers, builds, replicas });
  return {
    reminders: rated('info', [...mixedBuilds(builds), ...levelReminders(level)]),
    builds,
    level,
  };
}

function refused(refusal: HoldfastError): StatusReason {
  if (refusal.code === 'OTHER_VERSION') {
    const message = `the other peers refuse this host: ${refusal.message}`;
    return { code: 'host.refused', message, fix: 'upgrade this host; its data is sound' };
  }
  if (refusal.detail['isByDate'] === true) {
    return {
      code: 'host.refused',
      message: `another peer refuses this host, so what is shown here may be out of date: ${refusal.message}`,
      command: 'holdfast doctor',
      fix: "check the clocks of all hosts, first that of the leader of shard 0; 'holdfast doctor' compares a host's clock with its certificate",
    };
  }
  return {
    code: 'host.refused',
    message: `the cluster refuses this host, so all that is shown here is out of date: ${refusal.message}`,
    fix: 'ask another host how the cluster is; if this one was removed and is to join again, stop Holdfast here, export what you miss (holdfast volume export --offline), empty its data directory (/var/lib/holdfast), delete /etc/holdfast, start it, and join',
  };
}

function absent(input: StatusInput, isDataAbsent: boolean): StatusReason[] {
  const { peers, shards } = input;
  const first = leaderFirst(input);
  const reasonOf = (peer: PeerStatus): StatusReason => ({
    code: `peer.${peer.state}`,
    message: `peer ${peer.number} '${peer.name}' is ${peer.state}${leftText(peer)}`,
    subject: hostNamed(peer.name),
    ...(peer.state === 'draining' &&
    peer.left !== undefined &&
    isLeftVoting(peer.left, peers, shards)
      ? {
          fix: `add a peer, which takes its shards, or give it data again with 'holdfast node activate ${peer.name}'`,
          command: `holdfast node activate ${peer.name}`,
        }
      : wayOut(peer, isDataAbsent, first)),
  });
  // Such a peer does not start, and the advice to replace it would lose its files.
  const forked = (input.conflicts ?? [])
    .filter(({ code }) => code === 'history.forked')
    .map(({ subject }) => subject.name);
  return peers
    .filter((peer) => peer.state !== 'up' && !forked.includes(peer.name))
    .map((peer) =>
      peer.isSlow && peer.state === 'down' && first === undefined ? slowPeer(peer) : reasonOf(peer),
    );
}

function leftText({ left }: PeerStatus): string {
  if (left === undefined) return '';
  return isEmpty(left) ? ', and empty' : `: ${holdingsText(left)} left`;
}

function wayOut(
  peer: PeerStatus,
  isDataAbsent: boolean,
  first: string | undefined,
): Pick<StatusReason, 'fix' | 'command'> {
  const { name, state, isDrained, left } = peer;
  if (peer.diskFailure !== undefined) return { fix: 'as for disk.failed' };
  if (first !== undefined && state !== 'draining') return { fix: first };
  const start = `start ${name}, or Holdfast there (its container, its service, or 'holdfast run')`;
  if (isDataAbsent && state !== 'draining') return { fix: start };
  // Without --force, both 'node rm' and 'node replace' are refused while the peer may have the only copy of something.
  const remove = `holdfast node rm ${name}`;
  if (isDrained === true && left !== undefined && isEmpty(left))
    return {
      fix: `stop it, or have it forgotten with '${remove}'; 'holdfast node activate ${name}' gives it data again`,
      command: remove,
    };
  if (state === 'draining') return { fix: 'nothing: its data is being copied to others' };
  if (isDrained === true)
    return {
      fix: `${start}, and others get the rest; if it will not come back, '${remove}'`,
      command: remove,
    };
  const orWait = state === 'out' ? ', or wait if it has just joined and is starting' : '';
  const command = `holdfast node replace ${name}`;
  return { fix: `${start}${orWait}; if it will not come back, '${command}'`, command };
}

/** Shards that cannot lose as many peers as they should. */
function growing(map: ClusterMap, shards: readonly ShardStatus[]): StatusReason[] {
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

function addingShards(map: ClusterMap): StatusReason[] {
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

function thinLogs(peers: readonly PeerStatus[], shards: readonly ShardStatus[]): StatusReason[] {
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

function movingReasons(moving: number): StatusReason[] {
  if (moving === 0) return [];
  return [
    {
      code: 'partitions.moving',
      message: `${moving} partitions are being copied to their new replicas`,
      fix: 'nothing: it ends by itself while their old and new peers are up and have space',
    },
  ];
}

/** A peer whose copies are not all there. */
function unrepaired({ number, name, repair }: PeerStatus): StatusReason[] {
  if (repair === undefined || (repair.behindPartitions === 0 && repair.missingChunks === 0))
    return [];
  const { behindPartitions, missingChunks } = repair;
  return [
    {
      code: 'repair.behind',
      message: `peer ${number} '${name}' lacks copies: ${behindPartitions} partitions behind, ${missingChunks} chunks missing`,
      subject: hostNamed(name),
      fix: 'nothing: repair fetches them while the peers that hold them are up',
    },
  ];
}

/** A peer that is up, and yet could not stand in for another member of its shards. */
function catchingUp(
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

/** Space below both is worth a word: a share of what a peer has, and bytes. */
const FREE_SHARE_MIN = 0.05;
const FREE_BYTES_MIN = 5 * 2 ** 30;
/** The share for a disk so small that writes get slow before that. */
const SLOW_SHARE_MIN = 0.25;

function crowded({ number, name, space }: PeerStatus): StatusReason[] {
  if (space === undefined) return [];
  const { freeBytes, totalBytes } = space;
  const hasSlowed = freeBytes < WRITE_BACK_FREE_BYTES && totalBytes > WRITE_BACK_FREE_BYTES;
  const share = hasSlowed ? SLOW_SHARE_MIN : FREE_SHARE_MIN;
  if (freeBytes >= FREE_BYTES_MIN || freeBytes >= totalBytes * share) return [];
  return [
    {
      code: 'space.low',
      message: `peer ${number} '${name}' has ${freeBytes} of ${totalBytes} bytes left for data`,
      subject: hostNamed(name),
      command: 'holdfast df',
      fix: `remove files, add peers, or give ${name} more space ('holdfast disk add', or --capacity)`,
    },
  ];
}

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
  const others = map.peers.filter(({ number }) => number !== parts.self && answers.has(number));
  return describeCluster({
    clusterName: parts.identity.clusterName,
    self: parts.self,
    map,
    peers,
    shards,
    volumes: told.find((answer) => answer.volumes !== undefined)?.volumes ?? 0,
    schedules: told.find((answer) => answer.schedules !== undefined)?.schedules ?? [],
    backups: told.find((answer) => answer.backups !== undefined)?.backups ?? [],
    repositories: told.find((answer) => answer.repositories !== undefined)?.repositories ?? [],
    restores: told.find((answer) => answer.restores !== undefined)?.restores ?? [],
    leftVolumes: told.flatMap((answer) => answer.leftVolumes ?? []),
    blockedVolumes: told.flatMap((answer) => answer.blockedVolumes ?? []),
    copyChanges: copyChanges(goals, peers),
    trash: told.find((answer) => answer.trash !== undefined)?.trash,
    absentData: told.find((answer) => answer.absentData?.length)?.absentData ?? [],
    isDataUnchecked: !told.some((answer) => answer.isDataChecked),
    knownVolumes: volumes,
    hiddenVolumes: told.flatMap((answer) => answer.hiddenVolumes ?? []),
    troubledImages: told.flatMap((answer) => answer.troubledImages ?? []),
    tooFewPeers: told.find((answer) => answer.tooFewPeers)?.tooFewPeers ?? [],
    lostVolumes: told.find((answer) => answer.lostVolumes)?.lostVolumes ?? [],
    conflicts: told.flatMap((answer) => answer.conflicts ?? []),
    behind: told.flatMap((answer) => answer.behind ?? []),
    builds: distinctBuilds(told.flatMap((answer) => answer.builds ?? [])),
    levels: told.flatMap((answer) => answer.levels ?? []),
    halted: told.flatMap((answer) => answer.halted ?? []),
    silent: map.peers.map(({ number }) => number).filter((number) => !answers.has(number)),
    closedPorts: await findClosedPorts(others),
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

/** Why this peer cannot do its work now; empty when it can. */
export function notReady(
  parts: Pick<StatusParts, 'host' | 'map' | 'self' | 'stateGuard'>,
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
  const halted = parts.host.halted();
  if (halted.length > 0) reasons.push(haltedReason('this peer', halted));
  if (parts.map.current === undefined)
    reasons.push({
      code: 'map.absent',
      message: 'no map of the cluster has been seen yet',
      fix: 'start the other peers, or look at the firewall between them',
    });
  if (!isHeard)
    reasons.push({
      code: 'cluster.silent',
      message: 'the leader of the system shard does not answer',
      fix: 'start peers until more than half run, or look at the firewall between them',
    });
  for (const status of shardStatuses(parts)) {
    const { shard, leader } = status;
    if (parts.map.current?.shards.some((one) => one.shard === shard && one.isOpening)) continue;
    if (leader === 0)
      reasons.push({
        ...leaderless(status, []),
        fix: "'holdfast status' says why, and what to do",
      });
    else if (parts.host.behind(shard).includes(parts.self)) {
      reasons.push({
        code: 'shard.behind',
        message: `this peer is behind with the metadata of shard ${shard}`,
        fix: 'nothing: it catches up by itself',
      });
    }
  }
  return reasons;
}
