/** How far scheduled jobs are, and which worker has one. */

/** A worker has a job: nobody else runs it until it is done, given back, or the worker falls silent. */
export interface JobClaim {
  /** When the run was due, ISO 8601: what the run is known by. */
  readonly due: string;
  /** Chosen at random by each worker process. */
  readonly worker: string;
  /** Name of its host. */
  readonly host: string;
  /** ISO 8601. */
  readonly since: string;
}

/** How far a job's schedule is. Times are ISO 8601. */
export interface JobRuns {
  /** When the schedule was set: what was due before is not made up. */
  readonly since: string;
  /** The newest time that was due whose run is done; absent before the first. */
  readonly due?: string;
  /** When the last run was done, by an earlier schedule too, and how many were. */
  readonly doneAt?: string;
  readonly done: number;
  /** When someone last asked for a run at once. */
  readonly askedAt?: string;
  readonly claim?: JobClaim;
  /** Tries that failed since the last run that was done; when and why the last one did. */
  readonly failures: number;
  readonly failedAt?: string;
  readonly failure?: string;
}
