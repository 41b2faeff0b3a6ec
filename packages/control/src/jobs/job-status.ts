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
  readonly lock?: ObjectLockStatus;
}

/** The Object Lock of a repository. Times are ISO 8601. */
export interface ObjectLockStatus {
  readonly days: number;
  /** See {@link isRenewalLate}. */
  readonly isLate: boolean;
  /** When the first lock ends. Absent until the first renewal. */
  readonly until?: string;
  readonly renewal?: JobStatus;
}

const DAY_MS = 86_400_000;
/** Milliseconds for the first renewal. Each one leaves the locks at least that much beyond their period. */
const FIRST_RENEWAL_MS = 2 * DAY_MS;

/** Whether a lock ends in fewer than its days, so that no renewal has succeeded for two days or more. */
export function isRenewalLate(
  {
    lockDays = 0,
    lockedUntil,
    renewRuns,
  }: Pick<RepositoryRecord, 'lockDays' | 'lockedUntil' | 'renewRuns'>,
  nowMs: number,
): boolean {
  if (lockedUntil !== undefined) return Date.parse(lockedUntil) < nowMs + lockDays * DAY_MS;
  return renewRuns !== undefined && Date.parse(renewRuns.since) + FIRST_RENEWAL_MS < nowMs;
}
