/** How scheduled jobs are shown in the cluster's status. */
import type { RepositoryRecord, RunProgress } from '@holdfast/protocol';

/** A run that a worker has, and how far it says that it is. */
export interface RunStatus {
  readonly host: string;
  /** ISO 8601. */
  readonly since: string;
  readonly progress?: RunProgress;
}

/** A job's schedule as `holdfast status` shows it. Times are ISO 8601. */
export interface JobStatus {
  readonly schedule: string;
  /** When the next run is due; in the past when it waits for a worker. */
  readonly nextAt?: string;
  readonly doneAt?: string;
  readonly running?: RunStatus;
  /** Tries that failed since the last run that was done. */
  readonly failures: number;
  readonly failedAt?: string;
  readonly failure?: string;
  /** When it is tried again. */
  readonly retryAt?: string;
  /** What it waits for: the volume is incomplete. */
  readonly waits?: string;
}

/** A repository that is known by name, as `holdfast status` shows it. */
export interface RepositoryStatus {
  readonly name: string;
  readonly place: string;
  readonly prune?: JobStatus;
  readonly verify?: JobStatus;
  readonly verification?: RepositoryRecord['lastVerification'];
}
