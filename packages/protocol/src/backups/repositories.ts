/** Repositories of backups that the cluster knows by name. */

import type { JobRuns } from './job-runs.ts';

/** The maximum length of a repository's name, which is used as a metric label. */
export const REPOSITORY_NAME_MAX = 64;

/** Nobody can shorten a lock, so a mistyped number must not last for ages. Backups that are kept longer have theirs renewed. */
export const LOCK_DAYS_MAX = 366;
/** Why a place cannot be locked, for people. */
export const ONLY_S3_LOCKS =
  'only a repository in a bucket of S3 can have Object Lock, not one in a directory or in Azure';
/** When the locks of a repository are renewed, in cron's form. */
export const RENEWAL_SCHEDULE = '0 0 * * *';

/** Whether a word may name a repository: letters, digits, '_', '.' and '-', a letter or digit first. */
export function isRepositoryName(text: string): boolean {
  return text.length <= REPOSITORY_NAME_MAX && /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/.test(text);
}

/** The public part of a repository's settings, without secrets. */
export interface RepositoryRecord {
  readonly name: string;
  /** An absolute directory, or a store as `holdfast backup --repo` takes it: `s3:https://HOST/BUCKET/PREFIX`, `azure:CONTAINER:/PREFIX`. */
  readonly place: string;
  /** The repository's own id, 64 hexadecimal digits. */
  readonly id: string;
  /** Names of the peers that may use it, such as those that have its directory. Empty: all. */
  readonly hosts: readonly string[];
  /** Region that requests are signed for. */
  readonly region?: string;
  /** PEM of the authority that signed the store's certificate. */
  readonly ca?: string;
  /** Whether the bucket goes in the URL's path instead of its host. Default: true except on AWS. */
  readonly pathStyle?: boolean;
  /** The blob endpoint of an Azure account, if it is not the standard one. */
  readonly endpoint?: string;
  /** Rate limits for each host, in bytes per second; absent: no limit. */
  readonly sendBytesPerSecond?: number;
  readonly fetchBytesPerSecond?: number;
  /** The settings that are saved there have all secrets of the cluster, and not only its own. Since feature level 4. */
  readonly holdsAllSecrets?: boolean;
  /** Days for which Object Lock keeps each state of the repository, 1 to {@link LOCK_DAYS_MAX}. Since feature level 4, like the next two. */
  readonly lockDays?: number;
  /** The daily renewal of those locks. */
  readonly renewRuns?: JobRuns;
  /** ISO 8601: when the first lock ends, as of the last renewal. */
  readonly lockedUntil?: string;
  /** Schedules for pruning and verifying: five cron fields, in UTC. Absent: not scheduled. */
  readonly pruneSchedule?: string;
  readonly verifySchedule?: string;
  /** The data is split into this many parts, and each verification reads the next. 0: none. */
  readonly verifyParts: number;
  readonly pruneRuns?: JobRuns;
  readonly verifyRuns?: JobRuns;
  /** What the last verification by schedule found. */
  readonly lastVerification?: LastVerification;
  /** Names of the credentials stored with it. If empty, each host uses its own. */
  readonly credentialNames: readonly string[];
  /** ISO 8601. */
  readonly createdAt: string;
}

/**
 * The secrets that open a repository and its store. They never appear in output, logs or metrics.
 */
export interface RepositorySecrets {
  readonly password: string;
  /** The store's credentials, keyed by the environment variables that its own tools read. */
  readonly credentials: Readonly<Record<string, string>>;
}

/** A repository together with its secrets. Only for administrators and peers. */
export interface RepositoryAccess {
  readonly repository: RepositoryRecord;
  readonly secrets: RepositorySecrets;
}

/** The result of the last verification of the repository that has a volume's last backup. */
export interface LastVerification {
  /** ISO 8601. */
  readonly at: string;
  /** Share of the data that was read and checked, 0 … 1. */
  readonly readShare: number;
  readonly problems: number;
}
