/** Puts together what manages the cluster: jobs, health, space, history, and the answers to the table of calls. */

import type { DiskSet } from '@holdfast/chunk-store';
import { BucketSettings } from '@holdfast/cold-tier/bucket-settings';
import { AuthorityReplacement } from '@holdfast/control/access/authority';
import { tokenMaker } from '@holdfast/control/access/tokens';
import { accessHandlers } from '@holdfast/control/calls/access';
import { attachmentHandlers } from '@holdfast/control/calls/attachments';
import { authorityHandlers } from '@holdfast/control/calls/authority';
import { backupHandlers } from '@holdfast/control/calls/backups';
import { bucketHandlers } from '@holdfast/control/calls/bucket';
import { clusterHandlers } from '@holdfast/control/calls/cluster';
import { diskHandlers } from '@holdfast/control/calls/disks';
import { CallDispatcher } from '@holdfast/control/calls/dispatcher';
import type { ApiHandlers } from '@holdfast/control/calls/handlers';
import { historyHandlers } from '@holdfast/control/calls/history';
import { hookHandlers } from '@holdfast/control/calls/hooks';
import { mirrorHandlers } from '@holdfast/control/calls/mirrors';
import { peerHandlers } from '@holdfast/control/calls/peers';
import { repositoryHandlers } from '@holdfast/control/calls/repositories';
import { restoreHandlers } from '@holdfast/control/calls/restores';
import { scheduleHandlers } from '@holdfast/control/calls/schedules';
import { snapshotHandlers } from '@holdfast/control/calls/snapshots';
import { trashHandlers } from '@holdfast/control/calls/trash';
import { type VolumeCallParts, volumeHandlers } from '@holdfast/control/calls/volumes';
import { FireSurvey } from '@holdfast/control/fire/fire-survey';
import { AbsentDataWatch } from '@holdfast/control/health/absent-data-watch';
import { clusterStatus, peerSpaces } from '@holdfast/control/health/gather';
import { HealthMetrics } from '@holdfast/control/health/health-metrics';
import { LeftVolumesWatch } from '@holdfast/control/health/left-volumes-watch';
import {
  answerHere,
  type ConditionSource,
  type StatusParts,
} from '@holdfast/control/health/peer-answer';
import { whoMisses } from '@holdfast/control/health/reachability';
import { RepairMeter } from '@holdfast/control/health/repair-meter';
import type { ClusterStatus } from '@holdfast/control/health/status';
import { ClusterWebhook } from '@holdfast/control/history/cluster-webhook';
import { HealthWatch } from '@holdfast/control/history/health-watch';
import { noteHostStates } from '@holdfast/control/history/host-events';
import { PeerHistory } from '@holdfast/control/history/peer-history';
import { BackupJobs } from '@holdfast/control/jobs/backup-jobs';
import { FirstBackups } from '@holdfast/control/jobs/first-backups';
import { HookRequests } from '@holdfast/control/jobs/hook-requests';
import { BackupWatch } from '@holdfast/control/jobs/overdue-backups';
import { SnapshotExpiry } from '@holdfast/control/jobs/snapshot-expiry';
import { SnapshotSchedules } from '@holdfast/control/jobs/snapshot-schedules';
import { TrashKeeper } from '@holdfast/control/jobs/trash-keeper';
import { spacesOf } from '@holdfast/control/jobs/trash-space';
import { SpaceSurvey } from '@holdfast/control/space/space-survey';
import { VolumeGroups } from '@holdfast/control/volumes/groups';
import { OutageSnapshots } from '@holdfast/control/volumes/outage-snapshots';
import { levelOf } from '@holdfast/protocol';
import { ChunkPeers, chunkPeersOf, fsck } from '@holdfast/repair';
import { isOwnAddress } from '@holdfast/rpc';
import { certificateDigest } from '@holdfast/rpc/certificates';
import { sharingRuns } from '@holdfast/runtime';
import { serveShards } from '@holdfast/shard/calls/shard-calls';
import type { Core } from './core.ts';
import type { OpenChunks } from './open-chunks.ts';
import type { Service } from './teardown.ts';

/** What the peer's membership tells the status. */
export type MembershipFacts = Pick<
  ConditionSource,
  'hostParts' | 'conflicts' | 'refusal' | 'silences'
>;

/** The control plane of one peer. */
export interface ControlPlane {
  readonly dispatcher: CallDispatcher;
  /** The cluster as this peer finds it. */
  readonly status: () => Promise<ClusterStatus>;
  readonly statusParts: StatusParts;
  /** To be started when other peers can reach this one. */
  readonly services: Readonly<Record<string, Service>>;
}

/** Makes it, and adds to the peer's servers what other peers ask of it. Nothing runs yet. */
export function openControl(
  core: Core,
  chunks: OpenChunks,
  facts: MembershipFacts,
  recovery: ApiHandlers['recovery'],
): ControlPlane {
  const { self, identity, config, map, peers, registry, rpc, outbox, metrics, workers } = core;
  const { queryShard, systemShard, replicaState, stopping, raft } = core;
  const statusParts = statusPartsOf(core);
  // The status shows what the jobs do, and the jobs go by the status.
  const status = sharingRuns(() => clusterStatus(statusParts, source));
  const spaces = async () => spacesOf(await peerSpaces(statusParts, source));
  const groups = new VolumeGroups({ ...core, caller: core.shardCaller, look: queryShard });
  const jobs = openJobs(core, chunks, { spaces, groups });
  const past = openHistory(core, chunks.store, status);
  const askHistory = past.history.ask;
  const replicas = { self, raft, map, peers, systemShard, replicaState, stopping };
  const space = new SpaceSurvey(
    { ...replicas, rpc, queryShard, registry, config, askHistory },
    chunks,
  );
  const fire: FireSurvey = new FireSurvey({ ...core, space, status });
  const source = conditionSource({ ...facts, ...jobs, ...past, chunks, workers, fire });
  serveShards(rpc, core.shardCalls, (how) => answerHere(statusParts, source, how));
  const { volumes, snapshots } = core;
  const { store, encryption, findAbsent } = chunks;
  const shown = statusForAdmins(core, statusParts, source);
  const createToken = tokenMaker(() => certificateDigest(identity.authority.cert), registry);
  const authority = new AuthorityReplacement(core);
  const withDisks = async () => (await clusterStatus(statusParts, source)).nodes;
  const check: VolumeCallParts['fsck'] = (request, { onProgress, signal }) =>
    fsck(chunks.fsckParts, request, { onProgress, signal: AbortSignal.any([signal, stopping]) });
  const common = { registry, map, space };
  const handlers: ApiHandlers = {
    cluster: clusterHandlers({
      ...common,
      status: shown,
      peerStatus: status,
      askHistory,
      config,
      fire,
    }),
    nodes: peerHandlers({ registry, map, status: shown, findAbsent, createToken }),
    disks: diskHandlers({ self, store, map, encryption }),
    recovery,
    volumes: volumeHandlers({ ...common, volumes, snapshots, spaces, queryShard, fsck: check }),
    ...volumeWorkHandlers(core, jobs, groups),
    bucket: bucketHandlers(
      new BucketSettings({ registry, map, known: chunks.bucket, peers: withDisks }),
    ),
    mirrors: mirrorHandlers({ ...core, groups, createToken }),
    tokens: accessHandlers({ registry, createToken }),
    authority: authorityHandlers(authority),
    history: historyHandlers(askHistory, past.webhook),
  };
  const dispatcher = new CallDispatcher(handlers, {
    ...common,
    outbox,
    volumeName: (volume) => systemShard()?.state.volume(volume)?.name,
  });
  const health = new HealthMetrics({ registry, status, space, metrics, workers });
  const firstBackups = new FirstBackups({ registry, space, workers, now: Date.now, clock });
  const { backups: _, hooks: _hooks, ...running } = jobs;
  return {
    dispatcher,
    status,
    statusParts,
    services: { ...running, ...past, fire, health, groups, authority, firstBackups },
  };
}

/** The calls about what is done with volumes that exist. */
function volumeWorkHandlers(core: Core, jobs: ReturnType<typeof openJobs>, groups: VolumeGroups) {
  const { registry, map, volumes, snapshots, freezes } = core;
  const { expiry } = jobs;
  return {
    attachments: attachmentHandlers({ registry, volumes, freezes }),
    snapshots: snapshotHandlers(snapshots, groups, registry, expiry),
    trash: trashHandlers({ map, registry, volumes }),
    repositories: repositoryHandlers(registry, expiry, () => levelOf(map.current)),
    backups: backupHandlers({ registry, jobs: jobs.backupJobs, expiry }),
    schedules: scheduleHandlers({ registry }),
    hooks: hookHandlers(jobs.hooks),
    restores: restoreHandlers({ registry, volumes }),
  };
}

function clock(): number {
  return performance.now();
}

function statusPartsOf(core: Core): StatusParts {
  const { self, identity, raft, map, registry, generations, systemShard, peers, wire } = core;
  const { leaderDiskSpace, stateGuard, intentPeers, blockedVolumes, shardLevel } = core;
  const ofShards = { leaderDiskSpace, stateGuard, intentPeers, blockedVolumes, shardLevel };
  const ofPeer = { self, identity, map, registry, generations, systemShard, peers, wire };
  return { ...ofPeer, ...ofShards, raft };
}

function openJobs(
  core: Core,
  { store, findAbsent }: OpenChunks,
  { spaces, groups }: Pick<VolumeCallParts, 'spaces'> & { readonly groups: VolumeGroups },
) {
  const { config, map, registry, volumes, snapshots, queryShard, queryStale } = core;
  const { metrics, log, workers } = core;
  const common = { registry, now: Date.now, metrics, log, workers };
  const backupJobs = new BackupJobs({ ...common, snapshots, clock });
  const hooks = new HookRequests({ registry, log, clock });
  const badCopies = (): number => badCopiesOf(store);
  const absent = new AbsentDataWatch({ map, registry, config, workers, findAbsent, badCopies });
  return {
    backupJobs,
    hooks,
    schedules: new SnapshotSchedules({ ...common, snapshots, groups, hooks }),
    backups: new BackupWatch({ registry, now: Date.now, metrics, jobs: backupJobs }),
    trash: new TrashKeeper({ ...common, volumes, queryShard, spaces }),
    expiry: new SnapshotExpiry({ ...common, snapshots }),
    absent,
    outages: new OutageSnapshots({ ...core, findAbsent, knownAbsent: () => absent.status() }),
    left: new LeftVolumesWatch({ registry, raft: core.raft, queryStale, queryShard, workers }),
  };
}

/** A disk that is out counts as one, which makes the peer look for data that nobody has now. */
function badCopiesOf({ damaged, disks }: DiskSet): number {
  return damaged.size + disks.all.length - disks.members.length;
}

function openHistory(core: Core, store: DiskSet, status: () => Promise<ClusterStatus>) {
  const { self, identity, config, map, peers, registry, systemShard, stopping } = core;
  const { outbox, meter, log, workers } = core;
  const common = { self, identity, map, outbox, workers };
  const space = () => store.space();
  const history = new PeerHistory({ ...common, config, peers, meter, log, space });
  history.serve(core.rpc, core.wire);
  noteHostStates({ map, registry, outbox });
  return {
    history,
    webhook: new ClusterWebhook({ ...common, registry, systemShard, stopping }),
    healthEvents: new HealthWatch({ history, status, outbox, workers }),
  };
}

interface Sources extends MembershipFacts, ReturnType<typeof openJobs> {
  readonly history: PeerHistory;
  readonly fire: FireSurvey;
  readonly chunks: OpenChunks;
  readonly workers: Core['workers'];
}

/** What this peer says of itself in the status. */
function conditionSource(sources: Sources): ConditionSource {
  const { hostParts, conflicts, refusal, silences, history, workers } = sources;
  const { schedules, backups, backupJobs, trash, absent, left } = sources;
  const { store, repair, copies, encryption, bucket, bucketWork, erasure } = sources.chunks;
  return {
    hostParts,
    conflicts,
    refusal,
    silences,
    failingWorkers: () => workers.failing(),
    repair: () => repair.status(),
    repairMeter: new RepairMeter(),
    copies: () => copies.progress(),
    erasure,
    space: () => store.space(),
    disks: () => store.report(),
    diskFailure: () => store.failure,
    encryption: () => encryption.of(store.report()),
    bucketFailure: () => bucket.failure,
    unclaimedObjects: () => bucketWork.keptObjects(),
    absentData: () => absent.status(),
    isDataChecked: () => absent.isChecked,
    goneBackups: () => sources.fire.goneBackups(),
    refusedServers: () => history.refusedServers(),
    hiddenVolumes: () => history.hiddenVolumes(),
    troubledImages: () => history.troubledImages(),
    reportedWorkers: () => history.failingWorkers(),
    leftVolumes: (countMax) => left.status(countMax),
    schedules: () => schedules.status(),
    backups: () => backups.status(),
    repositories: () => backupJobs.repositories(),
    trash: () => trash.status(),
    forgottenSnapshots: () => sources.expiry.status(),
  };
}

/** With what others see of this peer. */
function statusForAdmins(
  { self, config, identity, book, map, settings, teardown }: Core,
  parts: StatusParts,
  source: ConditionSource,
): () => Promise<ClusterStatus> {
  const others = new ChunkPeers(chunkPeersOf({ config, identity, book }));
  teardown.add('status of others', () => others.close());
  const asking = { self, isOwn: isOwnAddress(settings.address), call: others.call };
  return sharingRuns(() =>
    clusterStatus(parts, source, whoMisses({ ...asking, peers: map.current?.peers ?? [] })),
  );
}
