/** Jobs that schedules ask for: when each is due, and which may run beside which. Pure. */
import type { JobRuns } from '@holdfast/protocol';
import type { Schedule } from './cron.ts';

/** Milliseconds before a job that failed is tried again: after the first failure, and at most. */
export const RETRY_MS = { min: 10_000, max: 3_600_000 } as const;
/** Runs that are looked at for the longest time between two. */
const RUNS_LOOKED_AT = 32;
/** Jobs that must fail before their repository is blamed: one may have a fault of its own. */
const FAILED_JOBS_MIN = 2;
/** As in a volume's own period of backups. */
const PERIOD_MS_MAX = 366 * 86_400_000;

/** How far the runs of one job are. Milliseconds since the epoch. */
export interface JobProgress {
  /** Since when its schedule is as it is: what was due before is not made up. */
  readonly sinceMs: number;
  /** The newest time whose run was done. */
  readonly doneMs?: number;
  /** When someone asked for a run outside of the schedule. */
  readonly askedMs?: number;
  /** Tries since the last run that was done, and when the last of them ended. */
  readonly failures: number;
  readonly failedMs?: number;
}

/** The progress of a job, from what the registry keeps of its runs. */
export function jobProgress({ since, due, askedAt, failures, failedAt }: JobRuns): JobProgress {
  return {
    sinceMs: Date.parse(since),
    ...(due !== undefined && { doneMs: Date.parse(due) }),
    ...(askedAt !== undefined && { askedMs: Date.parse(askedAt) }),
    failures,
    ...(failedAt !== undefined && { failedMs: Date.parse(failedAt) }),
  };
}

/** Milliseconds between a failure and the next try: longer each time. `failures`: 1 and more. */
export function retryPauseMs(failures: number): number {
  return Math.min(RETRY_MS.max, RETRY_MS.min * 2 ** Math.min(30, failures - 1));
}

/**
 * The time whose run is wanted, of those that were missed the newest; undefined when none is, or a
 * failure is too young.
 */
export function dueJob(
  schedule: Schedule,
  { sinceMs, doneMs = 0, askedMs, failures, failedMs }: JobProgress,
  nowMs: number,
): number | undefined {
  // A clock that was put back must not hold a job up.
  const isPausing =
    failedMs !== undefined && Math.abs(nowMs - failedMs) < retryPauseMs(Math.max(1, failures));
  if (failures > 0 && isPausing) return undefined;
  const latest = schedule.latest(nowMs);
  const planned = latest !== undefined && latest > Math.max(sinceMs, doneMs) ? latest : undefined;
  const asked = askedMs !== undefined && askedMs > doneMs ? askedMs : undefined;
  if (planned === undefined || asked === undefined) return planned ?? asked;
  return Math.max(planned, asked);
}

/**
 * Since when a job that is due has been waiting: the oldest of the times that were missed. Its place in the line goes by
 * this. By the newest, all jobs of one schedule would be equal at each of its times, and the first might always win.
 */
export function dueSince(
  schedule: Schedule,
  { sinceMs, doneMs = 0, askedMs }: JobProgress,
): number {
  const planned = schedule.next(Math.max(sinceMs, doneMs)) ?? Infinity;
  return askedMs !== undefined && askedMs > doneMs ? Math.min(planned, askedMs) : planned;
}

/**
 * Milliseconds within which a run of the schedule has to succeed: twice the longest time between two of
 * its next runs, so that one may fail. At most 366 days.
 */
export function periodOf(schedule: Schedule, nowMs: number): number {
  const firstMs = schedule.next(nowMs);
  const known = PERIODS.get(schedule);
  if (known !== undefined && known.firstMs === firstMs) return known.periodMs;
  const periodMs = periodFrom(schedule, firstMs);
  PERIODS.set(schedule, { firstMs, periodMs });
  return periodMs;
}

/** The last answer for each schedule, good until its next run: the status asks for that of every volume. */
const PERIODS = new WeakMap<Schedule, { firstMs: number | undefined; periodMs: number }>();

function periodFrom(schedule: Schedule, firstMs: number | undefined): number {
  let longest = 0;
  let at = firstMs;
  for (let run = 0; run < RUNS_LOOKED_AT && at !== undefined; run++) {
    const next = schedule.next(at);
    if (next === undefined) break;
    longest = Math.max(longest, next - at);
    at = next;
  }
  return longest === 0 ? PERIOD_MS_MAX : Math.min(PERIOD_MS_MAX, 2 * longest);
}

/** A job as the choice sees it. */
export interface JobChoice {
  /** A prune needs its repository for itself. */
  readonly isAlone: boolean;
  /** Name of the repository it works in. */
  readonly repository: string;
  /** Names of the hosts that may run it; empty: all. */
  readonly hosts: readonly string[];
  /** See {@link dueSince}; undefined: it is not due. */
  readonly dueSinceMs?: number | undefined;
  /** A worker has it. */
  readonly isTaken: boolean;
  /** When its last good run ended; when its last try did, if that failed. Milliseconds since the epoch. */
  readonly succeededMs?: number;
  readonly failedMs?: number;
}

/** Repositories in which several jobs failed since any succeeded, each with the time of its last failure. */
function failingRepositories(jobs: readonly JobChoice[]): ReadonlyMap<string, number> {
  const failing = new Map<string, number>();
  for (const [name, own] of Map.groupBy(jobs, ({ repository }) => repository)) {
    const goodMs = own.reduce((last, { succeededMs = 0 }) => Math.max(last, succeededMs), 0);
    const failures = own.map(({ failedMs = 0 }) => failedMs).filter((ms) => ms > goodMs);
    const lastMs = failures.reduce((last, ms) => Math.max(last, ms), 0);
    if (failures.length >= FAILED_JOBS_MIN) failing.set(name, lastMs);
  }
  return failing;
}

/**
 * The job that a host is to run: of those that are due the one that was so first. One that needs its
 * repository for itself waits for all that runs there; nothing that was due later begins before it.
 *
 * A failure sends a job to the end of the line, and all jobs of a repository that is failing. Such a
 * repository gets no second worker from a host that has others to serve: its runs may hang.
 */
export function chooseJob<J extends JobChoice>(jobs: readonly J[], host: string): J | undefined {
  const taken = jobs.filter(({ isTaken }) => isTaken);
  const busy = new Set(taken.map(({ repository }) => repository));
  const closed = new Set(
    taken.filter(({ isAlone }) => isAlone).map(({ repository }) => repository),
  );
  const isForHost = ({ hosts }: J): boolean => hosts.length === 0 || hosts.includes(host);
  const failing = failingRepositories(jobs);
  if (jobs.some((job) => isForHost(job) && !failing.has(job.repository)))
    for (const repository of busy) if (failing.has(repository)) closed.add(repository);
  const ownPlace = ({ dueSinceMs = 0, failedMs = 0 }: J): number => Math.max(dueSinceMs, failedMs);
  const place = (job: J): number => Math.max(ownPlace(job), failing.get(job.repository) ?? 0);
  const due = jobs
    .filter(({ dueSinceMs, isTaken }) => dueSinceMs !== undefined && !isTaken)
    .sort((a, b) => place(a) - place(b) || ownPlace(a) - ownPlace(b));
  for (const job of due) {
    const { repository, isAlone } = job;
    if (closed.has(repository)) continue;
    if (isAlone && busy.has(repository)) {
      closed.add(repository);
      continue;
    }
    if (isForHost(job)) return job;
    // Another host's turn: what needs the repository alone is not overtaken meanwhile.
    if (isAlone) closed.add(repository);
  }
  return undefined;
}
