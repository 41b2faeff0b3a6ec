import { type RatedReason, rated, type StatusReason, shortened } from '@holdfast/api/status/reason';
import { levelOf } from '@holdfast/protocol';
import { troubledMirrors } from '../mirrors/mirror-status.ts';
import { uncheckedData, unreadableData } from './absent-data-reasons.ts';
import { replacedAuthority } from './authority-reasons.ts';
import { closedPortReason } from './closed-ports.ts';
import { concerning, type KnownVolume, withShardVolumes } from './concerned-volumes.ts';
import { changingCopies } from './copy-changes.ts';
import {
  failedDisks,
  failingBucket,
  fetchedMetadata,
  lostMetadata,
  troubledDisks,
} from './disk-reasons.ts';
import { fewCopies } from './few-copies.ts';
import { groupsApart } from './group-reasons.ts';
import { hiddenByDocker } from './hidden-volumes.ts';
import { failedHooks } from './hook-reasons.ts';
import { downParts, shakyParts } from './host-parts.ts';
import { troubledImages } from './image-reasons.ts';
import { leaderlessShards } from './leaderless-shards.ts';
import { haltedPeers, refusedBuilds } from './levels.ts';
import { goneBackups } from './missing-backups.ts';
import {
  absentPeers,
  failingWorkers,
  lowSpace,
  missingCopies,
  movingPartitions,
} from './peer-reasons.ts';
import { silentPeers } from './reachability.ts';
import { forkedHosts, unfinishedRecovery } from './recovery-reasons.ts';
import { addingShards, growingShards, laggingMember, thinLogs } from './shard-reasons.ts';
import type { Health, StatusInput } from './status.ts';
import { impossibleCopies, missingClasses, unmetErasure, withoutSpace } from './unmet-policies.ts';
import {
  blockedVolumes,
  endingLocks,
  failedRestores,
  failingBackups,
  incompleteVolumes,
  lateSchedules,
  overdueBackups,
  trashUsingSpace,
} from './volume-reasons.ts';

/** What the checks look at: the input, and what several of them need. */
interface Facts extends StatusInput {
  readonly known: readonly KnownVolume[];
  /** Partitions that are being copied. */
  readonly moving: number;
  readonly unreadableReasons: readonly StatusReason[];
  readonly lostShards: readonly StatusReason[];
}

/** Pure. It finds nothing when all is well, and each reason has its remedy. */
type Check = (facts: Facts) => readonly StatusReason[];

/** Some operations fail. */
const ERRORS: readonly Check[] = [
  ({ lostShards, known }) => lostShards.map((reason) => withShardVolumes(reason, known)),
  (facts) => leaderlessShards(facts, facts.known),
  ({ lostVolumes = [] }) => lostVolumes,
  // Nothing here knows what the other side of a fork has written, so any volume may lack something.
  (facts) =>
    conflictsOf(facts, 'error').map((one) =>
      one.code === 'history.forked' ? concerning(one, facts.known) : one,
    ),
  ({ unreadableReasons }) => unreadableReasons.filter((reason) => !isOnlyOfTrash(reason)),
  ({ blockedVolumes: all = [], known }) =>
    blockedVolumes(all).map((one) => withShardVolumes(one, known)),
  // Mounts can do without the chunks of one peer, but not without a leader.
  (facts) => closedPortsOf(facts, { isLeader: true }),
  ({ peers, known }) => peers.flatMap((peer) => downParts(peer, known)),
  ({ hiddenVolumes = [], known }) => hiddenByDocker(hiddenVolumes, known),
  ({ tooFewPeers = [] }) => tooFewPeers,
  ({ known, peers }) => withoutSpace(known, peers),
  ({ known, peers }) => impossibleCopies(known, peers).errors,
  ({ troubledImages: all = [], known }) => troubledImages(all, known).errors,
];

/** All promises hold, but not with all copies, or not for long. */
const WARNINGS: readonly Check[] = [
  ({ unreadableReasons }) => unreadableReasons.filter(isOnlyOfTrash),
  ({ peers, halted = [] }) => haltedPeers(peers, halted),
  ({ builds = [], map }) => refusedBuilds(builds, levelOf(map)),
  ({ map }) => replacedAuthority(map),
  silentPeers,
  (facts) => closedPortsOf(facts, { isLeader: false }),
  (facts) => absentPeers(facts, facts.unreadableReasons.length > 0),
  ({ peers }) => peers.flatMap(shakyParts),
  ({ map }) => unfinishedRecovery(map),
  (facts) => conflictsOf(facts, 'warning'),
  ({ map, shards }) => growingShards(map, shards),
  ({ map }) => addingShards(map),
  ({ peers, shards }) => thinLogs(peers, shards),
  ({ moving }) => movingPartitions(moving),
  ({ map, shards }) => fewCopies(map, shards),
  ({ known, peers }) => impossibleCopies(known, peers).warnings,
  ({ troubledImages: all = [], known }) => troubledImages(all, known).warnings,
  ({ known, peers }) => unmetErasure(known, peers),
  ({ known, peers }) => missingClasses(known, peers),
  ({ peers }) => failedDisks(peers),
  ({ peers }) => failingBucket(peers),
  ({ peers }) => peers.flatMap(troubledDisks),
  ({ peers, lostShards }) => (lostShards.length === 0 ? fetchedMetadata(peers) : []),
  (facts) =>
    facts.peers.flatMap((peer) => [
      ...missingCopies(peer),
      ...lowSpace(peer),
      ...laggingMember(peer, facts),
    ]),
  ({ schedules }) => lateSchedules(schedules),
  ({ known }) => failedHooks(known),
  ({ known }) => groupsApart(known),
  goneBackups,
  ({ backups, repositories }) => overdueBackups(backups, repositories),
  ({ backups, repositories }) => failingBackups(backups, repositories),
  ({ repositories }) => endingLocks(repositories),
  ({ restores }) => failedRestores(restores),
  ({ mirrors = [] }) => troubledMirrors(mirrors),
  ({ leftVolumes = [] }) => incompleteVolumes(leftVolumes),
  ({ copyChanges: changes }) => shortened('copies.changing', changingCopies(changes)),
  ({ trash }) => trashUsingSpace(trash),
  failingWorkers,
];

/** What is wrong, errors first. `moving`: partitions that are being copied. */
export function checkHealth(input: StatusInput, moving: number): RatedReason[] {
  const { peers, shards, knownVolumes: known = [], absentData = [], isDataUnchecked } = input;
  const forked = forkedHosts(input.conflicts);
  const marked = peers.map((peer) => ({ ...peer, isForked: forked.includes(peer.name) }));
  const unreadableReasons = [
    ...unreadableData(absentData, marked),
    ...(isDataUnchecked ? uncheckedData(known, marked) : []),
  ];
  const lostShards = lostMetadata(peers, shards);
  const facts = { ...input, known, moving, unreadableReasons, lostShards };
  const run = (checks: readonly Check[]) => checks.flatMap((check) => check(facts));
  return [...rated('error', run(ERRORS)), ...rated('warning', run(WARNINGS))];
}

/** Nobody reads a volume in the trash, so no operation fails. */
function isOnlyOfTrash({ volumes = [] }: StatusReason): boolean {
  return volumes.length === 0;
}

function closedPortsOf(
  { closedPorts = [], shards }: Facts,
  { isLeader }: { readonly isLeader: boolean },
): StatusReason[] {
  return closedPorts
    .filter(({ peer }) => shards.some(({ leader }) => leader === peer.number) === isLeader)
    .map(closedPortReason);
}

/** Several peers may tell of the same. */
function conflictsOf({ conflicts = [] }: Facts, wanted: Health): StatusReason[] {
  const all = conflicts.filter(({ severity }) => severity === wanted);
  return [...new Map(all.map((reason) => [reason.message, reason])).values()];
}
