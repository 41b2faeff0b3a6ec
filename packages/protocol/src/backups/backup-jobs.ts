/** Scheduled jobs on backup repositories. */
import type { VolumeRecord } from '../cluster/cluster.ts';
import type { VolumeNumber } from '../ids.ts';
import type { RepositoryAccess } from './repositories.ts';

/** Identifies a job: the backup of a volume, or maintenance of a repository. */
export type JobName =
  | { readonly kind: 'backup'; readonly volume: VolumeNumber }
  | { readonly kind: 'prune' | 'verify'; readonly repository: string };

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
  /** For a prune: the volumes whose scheduled backups go into the repository. */
  readonly volumes: readonly VolumeRecord[];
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
