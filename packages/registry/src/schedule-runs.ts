/** Keeps what a volume's schedules have done in step with its policy. */
import type { SnapshotRuns, VolumePolicy, VolumeRecord } from '@holdfast/protocol';
import { runsOf } from './backup-jobs.ts';

/** The record under another policy. A schedule with other times begins at `time`, ISO 8601. */
export function withPolicy(record: VolumeRecord, policy: VolumePolicy, time: string): VolumeRecord {
  const { snapshotRuns: runs, backupRuns: backups, ...rest } = record;
  const isSame = policy.snapshotSchedule === rest.policy.snapshotSchedule;
  const snapshotRuns = isSame ? runs : runsAnew(policy, runs, time);
  const before = { schedule: rest.policy.backupSchedule, runs: backups };
  const backupRuns = runsOf(policy.backupSchedule, before, time);
  return {
    ...rest,
    policy,
    ...(snapshotRuns !== undefined && { snapshotRuns }),
    ...(backupRuns !== undefined && { backupRuns }),
  };
}

/** Another schedule begins now; what the one before made is still the last that was made. */
function runsAnew(
  policy: VolumePolicy,
  before: SnapshotRuns | undefined,
  since: string,
): SnapshotRuns | undefined {
  if (policy.snapshotSchedule === undefined) return undefined;
  const { due: _, ...last } = before ?? { since };
  return { ...last, since };
}
