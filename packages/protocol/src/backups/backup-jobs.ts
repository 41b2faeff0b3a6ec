/** Work on repositories of backups that schedules ask for. */
import type { VolumeRecord } from '../cluster/cluster.ts';
import type { VolumeNumber } from '../ids.ts';
import type { RepositoryAccess } from './repositories.ts';

/** Which job: a volume's backup, or the upkeep of a repository. */
export type JobName =
  | { readonly kind: 'backup'; readonly volume: VolumeNumber }
  | { readonly kind: 'prune' | 'verify'; readonly repository: string };

/** A job as text, one for each: `backup/7`, `prune/nightly`. */
export function jobKey(job: JobName): string {
  return `${job.kind}/${job.kind === 'backup' ? job.volume : job.repository}`;
}

/** How far a run is. */
export interface RunProgress {
  readonly files: number;
  readonly bytes: number;
  /** What there is to do, as far as it is known. */
  readonly bytesExpected?: number;
}

/** All that a worker is told of a run that it has. */
export interface JobOrder extends RepositoryAccess {
  readonly job: JobName;
  /** ISO 8601: what the run is known by. */
  readonly due: string;
  /** Of a backup. */
  readonly volume?: VolumeRecord;
  /** Of a prune: volumes that are backed up into the repository by schedule. */
  readonly volumes: readonly VolumeRecord[];
}

/** A worker's word on a run that it has. */
export interface RunReport {
  readonly job: JobName;
  readonly due: string;
  readonly progress?: RunProgress;
}

/** What came of a run: without `failure` and `waits` it is done. */
export interface RunEnd {
  readonly failure?: string | undefined;
  /** The volume is incomplete: its time has not come, and it is no failure. */
  readonly waits?: boolean | undefined;
  /** A UUID, the same each time that this end is told: then it is answered as the first time. */
  readonly request?: string | undefined;
}

/** Times of claims on jobs, milliseconds. */
export const JOB_TIMES = {
  /** A worker that was not heard of for so long has lost its job, and stops by itself. */
  claimMs: 15_000,
  /** Between two signs of life. */
  renewMs: 3_000,
} as const;
