/** The progress of scheduled jobs, and the claims of workers on them. */

/** A worker's claim on a job. It lasts until the job is done or released, or heartbeats stop. */
export interface JobClaim {
  /** When the run was due, ISO 8601. Identifies the run. */
  readonly due: string;
  /** Chosen at random by each worker process. */
  readonly worker: string;
  /** The name of the worker's host. */
  readonly host: string;
  /** ISO 8601. */
  readonly since: string;
}

/** The state of a job's schedule. Times are ISO 8601. */
export interface JobRuns {
  /** When the schedule was set. Runs that were due earlier are skipped. */
  readonly since: string;
  /** The due time of the latest completed run; absent before the first. */
  readonly due?: string;
  /** When the last run completed, even under an earlier schedule, and how many have. */
  readonly doneAt?: string;
  readonly done: number;
  /** When someone last requested an immediate run. */
  readonly askedAt?: string;
  readonly claim?: JobClaim;
  /** Failed attempts since the last completed run, and the time and reason of the latest. */
  readonly failures: number;
  readonly failedAt?: string;
  readonly failure?: string;
}
