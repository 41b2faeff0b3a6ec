/** Tells other peers how this one is. */
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import type { HostPart } from '@holdfast/api/shapes/peer';
import type { RatedReason, StatusReason } from '@holdfast/api/status/reason';
import type { StoreSpace } from '@holdfast/chunk-store';
import type { ErasureWork } from '@holdfast/cold-tier/erasure/erasure-work';
import type { ShardHost } from '@holdfast/consensus';
import type { Encryption } from '@holdfast/encryption';
import type {
  HiddenOnHost,
  RefusedOnHost,
  TroubleOnHost,
  WorkerOnHost,
} from '@holdfast/history/reports/report';
import {
  type ConversionProgress,
  type CopyGoal,
  type CopyProgress,
  type DiskReport,
  type ErasureCode,
  type HoldfastError,
  membersOf,
  type PeerNumber,
  type RunningBuild,
  type ShardId,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import { copyGoals } from '@holdfast/registry';
import type { AbsentData, RepairStatus } from '@holdfast/repair';
import { type Peers, RPC } from '@holdfast/rpc';
import { type FailingWorker, withDeadline } from '@holdfast/runtime';
import type { LeaderDiskSpace } from '@holdfast/shard/free-space/leader-disk-space';
import type { MetadataCondition, StateGuard } from '@holdfast/shard/integrity/state-guard';
import type { BlockedVolume } from '@holdfast/shard/sessions/blocked-volumes';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { SystemShard } from '@holdfast/shard/system/system-shard';
import type { WireServer } from '@holdfast/wire';
import type { RepositoryStatus } from '../jobs/job-status.ts';
import type { BackupStatus } from '../jobs/overdue-backups.ts';
import type { ScheduleStatus } from '../jobs/schedule-metrics.ts';
import type { ForgottenSnapshots } from '../jobs/snapshot-expiry.ts';
import type { TrashStatus } from '../jobs/trash-metrics.ts';
import { mirrorStatus } from '../mirrors/mirror-status.ts';
import { buildsHere } from './builds.ts';
import type { KnownVolume } from './concerned-volumes.ts';
import type { LeftVolume } from './left-volumes-watch.ts';
import type { HaltedReplica, ReplicaLevel } from './levels.ts';
import type { PeerSilence } from './liveness.ts';
import type { BackupLook } from './missing-backups.ts';
import { lostVolumes } from './recovery-reasons.ts';
import type { RepairMeter, RepairProgress } from './repair-meter.ts';
import { type RestoreStatus, restoreStatuses } from './restore-status.ts';
import { tooFewPeers } from './too-few-peers.ts';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    shards: PeerAnswer;
  }
}

/** What of a peer its status needs. */
export interface StatusParts {
  readonly self: PeerNumber;
  readonly identity: { readonly clusterName: string };
  readonly raft: Pick<ShardHost, 'shards' | 'status' | 'leaderOf' | 'behind' | 'halted'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly registry: Pick<Registry, 'isLeader' | 'applied' | 'view'>;
  readonly generations: { readonly isBarred: boolean };
  readonly systemShard: () => SystemShard | undefined;
  readonly leaderDiskSpace: () => Promise<LeaderDiskSpace>;
  readonly stateGuard: Pick<StateGuard, 'condition'>;
  /** See VolumeShards.intentPeers. */
  readonly intentPeers: (shard: ShardId) => Promise<(readonly PeerNumber[])[]>;
  readonly blockedVolumes: () => readonly BlockedVolume[];
  /** See VolumeShards.levelOf. */
  readonly shardLevel: (shard: ShardId) => number | undefined;
  readonly peers: Peers;
  readonly wire: Pick<WireServer, 'callers'>;
}

/** A shard as some member of it sees it; `leader` 0 when there is none. */
export interface ShardStatus {
  readonly shard: ShardId;
  readonly leader: PeerNumber | 0;
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  /** Its voters; while they are changed, the old and the new ones. */
  readonly members: readonly PeerNumber[];
  /** Peers of intent logs that are no longer on a majority of the voters: a dead mount does not move its own. */
  readonly stillNeeded?: readonly PeerNumber[];
  /** Members that could not stand in for another one at once. Only the status of the whole cluster has them. */
  readonly behind?: readonly PeerNumber[];
}

/** What a peer says of itself. */
export interface PeerCondition {
  /** Of the cluster map that it has. */
  readonly epoch: number;
  readonly repair: RepairStatus;
  readonly repairProgress: RepairProgress;
  /** Of its chunk store. */
  readonly space: StoreSpace;
  readonly disks: readonly DiskReport[];
  readonly metadata: MetadataCondition;
  /** Of volumes whose number of copies was changed. */
  readonly copies: readonly CopyProgress[];
  readonly conversion?: ConversionProgress;
  /** Of the parts that it has. */
  readonly erasureCodes?: readonly ErasureCode[];
  /** Why its chunk store takes nothing any more. */
  readonly diskFailure?: string;
  /** Absent when there are none. */
  readonly failingWorkers?: readonly FailingWorker[];
  /** Why it cannot use the cluster's bucket. */
  readonly bucketFailure?: string;
  /** Since level 3: unused objects of the bucket that its sweep has kept, because a copy of the cluster may need them. */
  readonly unclaimedObjects?: number;
  /** What encrypts all its data. Absent if some of it is not encrypted. */
  readonly encryption?: Exclude<Encryption, 'none'>;
}

type ShardParts = Pick<StatusParts, 'raft' | 'map' | 'self'>;

/** Whether others have taken this peer's place in a shard: it hears of no leader any more, and has nothing to say. */
function isReplaced({ raft, map, self }: ShardParts, shard: ShardId): boolean {
  const members = membersOf(map.current, shard);
  return members.length > 0 && !members.includes(self) && raft.leaderOf(shard) === 0;
}

/** The shards with a replica here, as this replica sees them. */
export function shardStatuses(parts: ShardParts): readonly ShardStatus[] {
  const { raft } = parts;
  return raft.shards().flatMap((shard) => {
    const status = raft.status(shard);
    if (status === undefined || isReplaced(parts, shard)) return [];
    const { term, commit, applied, membership } = status;
    return [
      {
        shard,
        leader: raft.leaderOf(shard),
        term,
        commit,
        applied,
        members: [...new Set([...membership.voters, ...membership.votersOutgoing])] as PeerNumber[],
      },
    ];
  });
}

async function withStillNeeded(parts: StatusParts, status: ShardStatus): Promise<ShardStatus> {
  // Other replicas tell when this one is damaged.
  const logs = await parts.intentPeers(status.shard).catch(() => []);
  return { ...status, stillNeeded: peersOfThinLogs(logs, status.members) };
}

/** See {@link ShardStatus.stillNeeded}. */
export function peersOfThinLogs(
  logs: readonly (readonly PeerNumber[])[],
  voters: readonly PeerNumber[],
): PeerNumber[] {
  const isThin = (peers: readonly PeerNumber[]): boolean =>
    2 * peers.filter((peer) => voters.includes(peer)).length <= voters.length;
  return [...new Set(logs.filter(isThin).flat())];
}

/** Volumes in the registry; undefined where the system shard is not, or not any more. */
export function volumeCountHere(parts: StatusParts): number | undefined {
  return isReplaced(parts, SYSTEM_SHARD) ? undefined : parts.systemShard()?.state.volumeCount;
}

/**
 * The volumes that are ready: by this peer's replica of the registry, which needs no quorum, or else by the leader's. None if that
 * does not say in time, for which the status has a reason of its own.
 */
export async function knownVolumes(parts: StatusParts): Promise<KnownVolume[]> {
  const { registry } = parts;
  const records =
    volumeCountHere(parts) === undefined
      ? await withDeadline('the list of volumes', ASK_MS_MAX, () =>
          registry.view({ view: 'volumes' }),
        ).then(
          ({ volumes }) => volumes,
          () => [],
        )
      : Array.from(registry.applied().volumes, ({ record }) => record);
  return records.filter(({ state }) => state === 'ready');
}

/** A member of a shard that has much to catch up on. */
export interface LateMember {
  readonly shard: ShardId;
  readonly peer: PeerNumber;
}

/** What a peer tells others of itself and of the shards that it holds. */
export interface PeerAnswer {
  readonly shards: readonly ShardStatus[];
  /** See ShardHost.behind. */
  readonly behind?: readonly LateMember[];
  /** See ShardHost.halted. */
  readonly halted?: readonly HaltedReplica[];
  /** Of its volume shards. */
  readonly levels?: readonly ReplicaLevel[];
  /** Volumes in the registry; absent where the system shard is not. */
  readonly volumes?: number;
  readonly condition?: PeerCondition;
  /** The other parts of its host. */
  readonly hostParts?: readonly HostPart[];
  /** Of this peer and of the clients that are connected to it. */
  readonly builds?: readonly RunningBuild[];
  /** Absent when the disk cannot be asked. */
  readonly leaderDiskSpace?: LeaderDiskSpace;
  /** From the leader of the system shard only. */
  readonly silences?: readonly PeerSilence[];
  /** Likewise. */
  readonly schedules?: readonly ScheduleStatus[];
  /** Likewise. */
  readonly backups?: readonly BackupStatus[];
  /** Likewise. */
  readonly repositories?: readonly RepositoryStatus[];
  /** Likewise. */
  readonly restores?: readonly RestoreStatus[];
  /** Likewise. */
  readonly trash?: TrashStatus;
  readonly forgottenSnapshots?: readonly ForgottenSnapshots[];
  /** Likewise. */
  readonly copyGoals?: readonly CopyGoal[];
  /** Likewise. */
  readonly tooFewPeers?: readonly StatusReason[];
  /** Likewise. */
  readonly lostVolumes?: readonly StatusReason[];
  /** From each member of the system shard, if there are any: the lag must show without a quorum too. */
  readonly mirrors?: readonly MirrorStatus[];
  /** See conflictReasons. */
  readonly conflicts?: readonly RatedReason[];
  /** What this peer's last search found. */
  readonly absentData?: readonly AbsentData[];
  /** Whether the same peers have run since that search began. */
  readonly isDataChecked?: boolean;
  readonly backupLook?: BackupLook;
  /** What volume drivers have reported to this peer. */
  readonly hiddenVolumes?: readonly HiddenOnHost[];
  /** What mounts have reported to it. */
  readonly troubledImages?: readonly TroubleOnHost[];
  /** What drivers have reported to it. */
  readonly reportedWorkers?: readonly WorkerOnHost[];
  /** Likewise. */
  readonly refusedServers?: readonly RefusedOnHost[];
  /** Of the shards that this peer leads. */
  readonly leftVolumes?: readonly LeftVolume[];
  /** Likewise. */
  readonly blockedVolumes?: readonly BlockedVolume[];
}

/** Where a peer's condition comes from. */
export interface ConditionSource {
  readonly hostParts: () => readonly HostPart[];
  readonly failingWorkers: () => readonly FailingWorker[];
  readonly conflicts: () => readonly RatedReason[];
  readonly repair: () => RepairStatus;
  readonly repairMeter: RepairMeter;
  readonly space: () => Promise<StoreSpace>;
  readonly disks: () => readonly DiskReport[];
  readonly diskFailure: () => HoldfastError | undefined;
  readonly encryption: () => Encryption;
  readonly bucketFailure: () => string | undefined;
  readonly unclaimedObjects: () => number;
  /** See HeartbeatSender.refusal. */
  readonly refusal: () => HoldfastError | undefined;
  readonly silences: () => readonly PeerSilence[];
  readonly schedules: () => readonly ScheduleStatus[];
  readonly backups: () => readonly BackupStatus[];
  readonly repositories: () => readonly RepositoryStatus[];
  readonly trash: () => TrashStatus | undefined;
  readonly forgottenSnapshots: () => readonly ForgottenSnapshots[];
  readonly absentData: () => readonly AbsentData[];
  readonly isDataChecked: () => boolean;
  readonly goneBackups: () => BackupLook | undefined;
  readonly hiddenVolumes: () => readonly HiddenOnHost[];
  readonly troubledImages: () => readonly TroubleOnHost[];
  readonly reportedWorkers: () => readonly WorkerOnHost[];
  readonly refusedServers: () => readonly RefusedOnHost[];
  readonly leftVolumes: (countMax: number) => Promise<readonly LeftVolume[]>;
  readonly copies: () => readonly CopyProgress[];
  readonly erasure: Pick<ErasureWork, 'progress' | 'codes'>;
}

/** A peer that went back in time has no shard open, and is late in all of which it is a member. */
function lateMembers(
  { raft, map, self, generations }: StatusParts,
  here: readonly ShardStatus[],
): LateMember[] {
  if (!generations.isBarred)
    return here.flatMap(({ shard }) => raft.behind(shard).map((peer) => ({ shard, peer })));
  const own = (map.current?.shards ?? []).filter(({ members }) => members.includes(self));
  return own.map(({ shard }) => ({ shard, peer: self }));
}

function levelsHere(
  { raft, self, shardLevel }: StatusParts,
  shards: readonly ShardStatus[],
): Pick<PeerAnswer, 'halted' | 'levels'> {
  return {
    halted: raft.halted().map((shard) => ({ shard, peer: self })),
    levels: shards.flatMap(({ shard }) => {
      const level = shardLevel(shard);
      return level === undefined ? [] : [{ shard, level }];
    }),
  };
}

function mirrorsHere({ systemShard }: StatusParts): Pick<PeerAnswer, 'mirrors'> {
  const mirrors = systemShard()?.state.mirrors ?? [];
  return mirrors.length === 0 ? {} : { mirrors: mirrors.map((one) => mirrorStatus(one)) };
}

/** Schedules, backups, and restores, told in one answer. */
const TOLD_MAX = 256;

/** {@link PeerAnswer} of this peer. `isBrief`: without what it knows of each volume and session, which takes long with thousands. */
export async function answerHere(
  parts: StatusParts,
  source: ConditionSource,
  { isBrief = false } = {},
): Promise<PeerAnswer> {
  // A disk that fails: the rest still tells.
  const space = await source.space().catch(() => undefined);
  const diskSpace = await parts.leaderDiskSpace().catch(() => undefined);
  const [volumes, epoch] = [volumeCountHere(parts), parts.map.current?.epoch ?? 0];
  const [trash, backupLook] = [source.trash(), isBrief ? undefined : source.goneBackups()];
  const [failure, { progress: conversion, codes }] = [
    source.diskFailure()?.message,
    source.erasure,
  ];
  const [encryption, bucketFailure] = [source.encryption(), source.bucketFailure()];
  const [repair, failingWorkers] = [source.repair(), source.failingWorkers()];
  const repairProgress = source.repairMeter.note(repair.behindPartitions, performance.now());
  const here = shardStatuses(parts);
  const shards = isBrief ? here : await Promise.all(here.map((one) => withStillNeeded(parts, one)));
  return {
    shards,
    hostParts: source.hostParts(),
    conflicts: source.conflicts(),
    builds: isBrief ? [] : buildsHere(parts.self, parts.map.current, parts.wire.callers),
    behind: lateMembers(parts, here),
    ...levelsHere(parts, here),
    blockedVolumes: parts.blockedVolumes().slice(0, TOLD_MAX),
    absentData: source.absentData().slice(0, TOLD_MAX),
    isDataChecked: source.isDataChecked(),
    ...(backupLook && { backupLook }),
    hiddenVolumes: source.hiddenVolumes().slice(0, TOLD_MAX),
    troubledImages: source.troubledImages().slice(0, TOLD_MAX),
    reportedWorkers: source.reportedWorkers().slice(0, TOLD_MAX),
    refusedServers: source.refusedServers().slice(0, TOLD_MAX),
    leftVolumes: isBrief ? [] : await source.leftVolumes(TOLD_MAX),
    ...(volumes === undefined ? {} : { volumes, ...mirrorsHere(parts) }),
    ...(space === undefined
      ? {}
      : {
          condition: {
            epoch,
            repair,
            repairProgress,
            space,
            disks: source.disks(),
            metadata: parts.stateGuard.condition(),
            copies: isBrief ? [] : source.copies(),
            ...(conversion && { conversion }),
            ...(codes.length > 0 && { erasureCodes: codes }),
            ...(failure && { diskFailure: failure }),
            ...(bucketFailure && { bucketFailure }),
            ...(failingWorkers.length > 0 && { failingWorkers }),
            ...(source.unclaimedObjects() > 0 && { unclaimedObjects: source.unclaimedObjects() }),
            ...(encryption !== 'none' && { encryption }),
          },
        }),
    ...(diskSpace === undefined ? {} : { leaderDiskSpace: diskSpace }),
    ...(trash === undefined ? {} : { trash }),
    ...(parts.registry.isLeader && !isBrief && knownToLeader(parts, source)),
  };
}

function knownToLeader(parts: StatusParts, source: ConditionSource): Partial<PeerAnswer> {
  const volumes = [...parts.registry.applied().volumes];
  return {
    silences: source.silences(),
    forgottenSnapshots: source.forgottenSnapshots().slice(0, TOLD_MAX),
    tooFewPeers: tooFewPeers(volumes, parts.map.current?.peers ?? []),
    lostVolumes: lostVolumes(volumes),
    schedules: source.schedules().slice(0, TOLD_MAX),
    backups: source.backups().slice(0, TOLD_MAX),
    repositories: source.repositories().slice(0, TOLD_MAX),
    // All of them: only with each peer's progress can anybody tell which are open.
    copyGoals: copyGoals(volumes),
    restores: restoreStatuses(volumes).slice(0, TOLD_MAX),
  };
}

/** Milliseconds that a peer has to tell how it is. */
const ASK_MS_MAX = 1_000;

/** Asks a peer how it is; undefined when it does not say in time. */
export async function ask(
  { peers }: Pick<StatusParts, 'peers'>,
  peer: PeerNumber,
  how: { readonly isBrief?: boolean } = {},
): Promise<PeerAnswer | undefined> {
  try {
    return await peers.to(peer).call(RPC.shards, how, { deadlineMs: ASK_MS_MAX });
  } catch {
    return undefined; // what it holds alone shows no leader, what it has no figures
  }
}

/** Peers asked at a time. */
const ASKED_MAX = 32;

/** The answers of this peer, and of all running ones that give one in time. */
export async function askAll(
  parts: StatusParts,
  source: ConditionSource,
  how: { readonly isBrief?: boolean } = {},
): Promise<ReadonlyMap<PeerNumber, PeerAnswer>> {
  const answers = new Map([[parts.self, await answerHere(parts, source, how)]]);
  const others = (parts.map.current?.peers ?? []).filter(
    ({ number, state }) => number !== parts.self && (state === 'up' || state === 'draining'),
  );
  for (let first = 0; first < others.length; first += ASKED_MAX) {
    const asked = others.slice(first, first + ASKED_MAX).map(async ({ number }) => {
      const answer = await ask(parts, number, how);
      if (answer !== undefined) answers.set(number, answer);
    });
    await Promise.all(asked);
  }
  return answers;
}
