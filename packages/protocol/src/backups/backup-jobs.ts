/** Scheduled jobs on backup repositories. */
import type { VolumeRecord } from '../cluster/cluster.ts';
import type { VolumeNumber } from '../ids.ts';
import type { RepositoryAccess } from './repositories.ts';

/** Identifies a job: the backup of a volume, or maintenance of a repository. */
export type JobName =
  | { readonly kind: 'backup'; readonly volume: VolumeNumber }
  | { readonly kind: 'prune' | 'verify' | 'renew'; readonly repository: string };

/** A job's unique key: `backup/7`, `prune/nightly`. */
export function jobKey(job: JobName): string {
  return `${job.kind}/${job.kind === 'backup' ? job.volume : job.repository}`;
}

/** The progress of a run. */
export interface RunProgress {
  readonly files: number;
  readonly bytes: number;
  /** The total to process, as far as it is known. */
  readonly bytesExpected?: number;
}

/** Everything that a worker needs for a run that it has claimed. */
export interface JobOrder extends RepositoryAccess {
  readonly job: JobName;
  /** When the run was due, ISO 8601. Identifies the run. */
  readonly due: string;
  /** For a backup: the volume to back up. */
  readonly volume?: VolumeRecord;
  /** For a backup of a volume that is in a group with others. Since feature level 4. */
  readonly group?: GroupOrder;
  /** For a prune: the volumes whose scheduled backups go into the repository. */
  readonly volumes: readonly VolumeRecord[];
}

/** The volumes that one run backs up at one instant. The claim on one volume's job stands for them all. */
export interface GroupOrder {
  readonly name: string;
  /** With the volume of the job. `due` is absent if a volume's own schedule wants no backup now. */
  readonly members: readonly { readonly volume: VolumeRecord; readonly due?: string }[];
  /** The names of those that cannot be backed up now, because they are incomplete. */
  readonly incomplete: readonly string[];
}

/** What came of a member that was due in the run of another volume's job. */
export interface MemberEnd {
  readonly volume: VolumeNumber;
  readonly due: string;
  readonly failure?: string;
}

/** A worker's progress report for a run that it has claimed. */
export interface RunReport {
  readonly job: JobName;
  readonly due: string;
  readonly progress?: RunProgress;
}

/** The outcome of a run. It succeeded if it has neither `failure` nor `waits`. */
export interface RunEnd {
  readonly failure?: string | undefined;
  /** The volume is incomplete, so the run has to wait. This does not count as a failure. */
  readonly waits?: boolean | undefined;
  /** For the run of a group. Since feature level 4. */
  readonly others?: readonly MemberEnd[] | undefined;
  /** A UUID that makes the report idempotent: a retry with the same one gets the first reply. */
  readonly request?: string | undefined;
}

/** The timing of job claims, in milliseconds. */
export const JOB_TIMES = {
  /** After so long without a heartbeat, a worker loses its job and stops by itself. */
  claimMs: 15_000,
  /** The interval between heartbeats. */
  renewMs: 3_000,
} as const;
