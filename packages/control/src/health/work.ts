/** Lists the work that is under way in a cluster, with its progress. */
import type { WORK_KINDS } from '@holdfast/api/shapes/status';
import {
  CLUSTER,
  hostNamed,
  repositoryNamed,
  type Subject,
  volumeNamed,
} from '@holdfast/api/status/subject';
import {
  bytesText,
  conversionText,
  countText,
  dueBytesOf,
  holdingsText,
  isEmpty,
  type PeerHoldings,
  type PeerRecord,
  sumOfConversions,
} from '@holdfast/protocol';
import type { JobStatus, RepositoryStatus } from '../jobs/job-status.ts';
import type { BackupStatus } from '../jobs/overdue-backups.ts';
import type { CopyChange } from './copy-changes.ts';
import type { PeerCondition } from './peer-answer.ts';
import type { RestoreStatus } from './restore-status.ts';

/** Something that the cluster does by itself, and that will end. */
export interface RunningWork {
  readonly kind: (typeof WORK_KINDS)[number];
  readonly subject: Subject;
  readonly message: string;
  /** The share that is done, 0 to 1; absent if the whole is not known. */
  readonly done?: number;
  /** Milliseconds that it takes if it goes on as fast as so far; absent until something is done. */
  readonly leftMs?: number;
}

type Peer = PeerRecord & Partial<PeerCondition> & { readonly left?: PeerHoldings };

/** What {@link runningWork} looks at. */
interface WorkInput {
  readonly peers: readonly Peer[];
  readonly backups: readonly BackupStatus[];
  readonly repositories: readonly RepositoryStatus[];
  readonly restores: readonly RestoreStatus[];
  readonly copyChanges: readonly CopyChange[];
}

type Progress = Pick<RunningWork, 'done' | 'leftMs'>;

/** `moving`: partitions that are not in their place. `nowMs`: since the epoch. */
export function runningWork(input: WorkInput, moving: number, nowMs: number): RunningWork[] {
  const running = (kind: RunningWork['kind'], subject: Subject, job: JobStatus | undefined) => {
    if (job?.running === undefined) return [];
    const { host, since, progress } = job.running;
    const what = kind === 'verify' ? 'verification' : kind;
    const message = `the ${what} of ${subject.kind} '${subject.name}' runs on ${host}`;
    const { bytes = 0, bytesExpected = 0 } = progress ?? {};
    const elapsedMs = nowMs - Date.parse(since);
    return [{ kind, subject, message, ...progressOf(bytes, bytesExpected, elapsedMs) }];
  };
  return [
    ...copying(input.peers, moving),
    ...input.peers.flatMap(drainingDisks),
    ...input.copyChanges.map(changingCopies),
    ...converting(input.peers),
    ...input.backups.flatMap(({ volume, job }) => running('backup', volumeNamed(volume), job)),
    ...input.repositories.flatMap(({ name, prune, verify }) => [
      ...running('prune', repositoryNamed(name), prune),
      ...running('verify', repositoryNamed(name), verify),
    ]),
    ...input.restores
      .filter(({ state }) => state === 'restoring')
      .map(
        ({ volume, from, percent, since }): RunningWork => ({
          kind: 'restore',
          subject: volumeNamed(volume),
          message: `volume '${volume}' is being filled from ${from}`,
          ...(percent !== undefined && progressOf(percent, 100, nowMs - Date.parse(since))),
        }),
      ),
  ];
}

function progressOf(count: number, total: number, elapsedMs: number): Progress {
  if (total <= 0) return {};
  const done = Math.min(1, count / total);
  if (done <= 0 || !(elapsedMs > 0)) return { done };
  return { done, leftMs: Math.round((elapsedMs * (1 - done)) / done) };
}

/** The repair of these peers as one. They work at the same time, so it ends with the slowest. */
function repairOf(peers: readonly Peer[]): Progress {
  const each = peers.flatMap(({ repair, repairProgress }) => {
    if (repair === undefined || repairProgress === undefined) return [];
    const { partitions, elapsedMs } = repairProgress;
    const count = partitions - repair.behindPartitions;
    return partitions === 0
      ? []
      : { count, partitions, ...progressOf(count, partitions, elapsedMs) };
  });
  if (each.length === 0) return {};
  const done =
    each.reduce((sum, { count }) => sum + count, 0) /
    each.reduce((sum, { partitions }) => sum + partitions, 0);
  const leftMs = Math.max(...each.map((one) => one.leftMs ?? Number.POSITIVE_INFINITY));
  return Number.isFinite(leftMs) ? { done, leftMs } : { done };
}

/** A drain and a rebalancing are the repair of the peers that get the partitions. */
function copying(peers: readonly Peer[], moving: number): RunningWork[] {
  const drains = peers.flatMap(({ name, state, left }): RunningWork | [] => {
    if (state !== 'draining' || left === undefined || isEmpty(left)) return [];
    const message = `host '${name}' is being drained: ${holdingsText(left)} left`;
    return { kind: 'drain', subject: hostNamed(name), message, ...(moving > 0 && repairOf(peers)) };
  });
  if (moving > 0 && drains.length > 0) return drains;
  if (moving > 0) {
    const message = `${countText(moving, 'partition')} moving to other peers`;
    return [{ kind: 'rebalance', subject: CLUSTER, message, ...repairOf(peers) }];
  }
  const repairs = peers.flatMap((peer): RunningWork | [] => {
    const { behindPartitions = 0, missingChunks = 0 } = peer.repair ?? {};
    if (behindPartitions + missingChunks === 0) return [];
    const message = `host '${peer.name}' fetches ${countText(missingChunks, 'missing chunk')}`;
    return { kind: 'repair', subject: hostNamed(peer.name), message, ...repairOf([peer]) };
  });
  return [...drains, ...repairs];
}

function changingCopies({ volume, copies, missingBytes, surplusBytes }: CopyChange): RunningWork {
  const left = missingBytes + surplusBytes;
  return {
    kind: 'copies',
    subject: volumeNamed(volume),
    message: `volume '${volume}' changes to ${countText(copies, 'copy', 'copies')}${left > 0 ? `: ${bytesText(left)} left` : ''}`,
  };
}

function converting(peers: readonly Peer[]): RunningWork[] {
  const left = sumOfConversions(peers.map(({ conversion }) => conversion));
  if (left === undefined || dueBytesOf(left) === 0) return [];
  return [
    { kind: 'erasure', subject: CLUSTER, message: conversionText({ ...left, warmBytes: 0 }) },
  ];
}

function drainingDisks({ name, disks = [] }: Peer): RunningWork[] {
  return disks
    .filter(({ state }) => state === 'draining')
    .map(({ path, usedBytes }) => ({
      kind: 'drain',
      subject: hostNamed(name),
      message: `the disk ${path} of ${name} is being emptied: ${bytesText(usedBytes)} left`,
    }));
}
