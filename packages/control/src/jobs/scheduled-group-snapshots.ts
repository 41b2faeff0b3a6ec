/** Takes the scheduled snapshots of a group at one instant, and tells which older ones its rules keep. */
import {
  describeFailure,
  GROUP_VOLUMES_MAX,
  HoldfastError,
  isIncompleteError,
  isOneInstant,
  type VolumeGroup,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { parseKeep, scheduledName, unkeptAmong } from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeGroups } from '../volumes/groups.ts';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';

/** What the functions here work with. */
export interface GroupScheduleParts {
  readonly registry: Pick<Registry, 'isLeader' | 'execute'>;
  readonly snapshots: Pick<VolumeSnapshots, 'list'>;
  readonly groups: Pick<VolumeGroups, 'createScheduled'>;
  readonly log: Pick<Log, 'warn'>;
}

/** The volumes of a group whose schedules want a snapshot of the same time. */
export interface DueGroup {
  readonly group: VolumeGroup<VolumeRecord>;
  readonly due: readonly VolumeRecord[];
  /** Milliseconds since the epoch. */
  readonly dueMs: number;
}

/**
 * Gives all volumes their snapshot, or notes in the registry why it could not. The run of each volume then finds its snapshot,
 * or takes one by itself. `around` runs the hooks. A standby's copies wait instead, and it resolves to why.
 * Throws the registry's outages.
 */
export async function takeTogether(
  parts: GroupScheduleParts,
  { group, due, dueMs }: DueGroup,
  around: (take: () => Promise<unknown>) => Promise<unknown>,
): Promise<string | undefined> {
  const { registry, snapshots, groups, log } = parts;
  const time = new Date(dueMs).toISOString();
  // These are further tries of volumes whose group has had its run.
  if (due.length < 2 || group.volumes.some((one) => one.snapshotRuns?.due === time))
    return undefined;
  const areCopies = due.some(({ isStandby }) => isStandby);
  const name = scheduledName(dueMs);
  const take = async (): Promise<void> => {
    if (due.length > GROUP_VOLUMES_MAX)
      throw new HoldfastError(
        'CONFLICT',
        `it has ${due.length} volumes, and a group at most ${GROUP_VOLUMES_MAX}`,
      );
    const lists = await Promise.all(due.map((volume) => snapshots.list(volume)));
    const found = lists.flat().filter((one) => one.name === name);
    // By a leader that has died before it could note that.
    if (found.length === due.length && isOneInstant(found)) return;
    const create = () => groups.createScheduled(due, dueMs);
    // No program here writes to a copy.
    await (areCopies ? create() : around(create));
  };
  const [outcome] = await Promise.allSettled([take()]);
  const failure = outcome.status === 'rejected' ? describeFailure(outcome.reason) : undefined;
  if (areCopies && outcome.status === 'rejected' && isIncompleteError(outcome.reason))
    return failure;
  if (!registry.isLeader) return undefined;
  if (failure === undefined && due.every((one) => one.groupFailures?.snapshot === undefined))
    return undefined;
  if (failure !== undefined) log.warn({ event: 'schedule.apart', group: group.name, failure });
  const volumes = due.map(({ number }) => number);
  await registry.execute({
    op: 'note-group-run',
    kind: 'snapshot',
    volumes,
    ...(failure !== undefined && { failure }),
  });
  return undefined;
}

/** The times of the snapshots that the rule of any of the volumes keeps, in nanoseconds. Throws an outage. */
export async function keptInstants(
  { snapshots }: Pick<GroupScheduleParts, 'snapshots'>,
  volumes: readonly VolumeRecord[],
): Promise<ReadonlySet<bigint>> {
  const kept = await Promise.all(
    volumes.map(async (volume) => {
      const listed = await snapshots.list(volume);
      const present = listed.map(({ name }) => ({ name, isHeld: false }));
      const { policy } = parseKeep(volume.policy.snapshotKeep ?? 'last=all');
      const unkept = new Set(unkeptAmong(present, policy).map(({ name }) => name));
      return listed.filter(({ name }) => !unkept.has(name)).map(({ timeNs }) => timeNs);
    }),
  );
  return new Set(kept.flat());
}
