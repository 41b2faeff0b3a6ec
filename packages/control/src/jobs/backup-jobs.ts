/** Hands out scheduled backups, prunes, verifications and renewals of locks to workers, on the leader of the system shard. */

import {
  type GroupOrder,
  HoldfastError,
  JOB_TIMES,
  type JobClaim,
  type JobName,
  type JobOrder,
  type JobRuns,
  jobKey,
  levelOf,
  RENEWAL_SCHEDULE,
  type RepositoryRecord,
  type RunEnd,
  type RunProgress,
  type RunReport,
  type VolumeGroup,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { RegistryState } from '@holdfast/registry';
import type { Log } from '@holdfast/runtime';
import { type Rounds, type Workers, withDeadline } from '@holdfast/runtime';
import {
  chooseJob,
  dueJob,
  dueSince,
  type JobChoice,
  jobProgress,
  retryPauseMs,
  Schedule,
} from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';
import type { Registry as MetricsRegistry } from 'prom-client';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';
import { BackupJobMetrics } from './backup-job-metrics.ts';
import { isRenewalLate, type JobStatus, type RepositoryStatus } from './job-status.ts';
import { oncePerScrape } from './once-per-scrape.ts';
import { QuietSpell } from './quiet-spell.ts';
import { backupGroups } from './scheduled-groups.ts';

/** Milliseconds between looks for workers that fell silent. */
const LOOK_MS = 1_000;
/** Milliseconds for a look whether a volume is incomplete; until it is looked at again. */
const INCOMPLETE_LOOK_MS = 2_000;
const WAIT_MS = 5_000;
/** Milliseconds after which a job that no worker asked for any more is not said to wait. */
const FORGET_WAITS_MS = 60_000;

/** What {@link BackupJobs} works with. */
export interface BackupJobsOptions {
  readonly registry: Pick<
    Registry,
    'isLeader' | 'assertLeader' | 'applied' | 'read' | 'execute' | 'executeAsLeader'
  >;
  /** Milliseconds since the epoch: what schedules are read with. */
  readonly now: () => number;
  /** Milliseconds that only grow: what tells of silence. */
  readonly clock: () => number;
  readonly metrics: MetricsRegistry;
  readonly log: Log;
  readonly workers: Workers;
  readonly snapshots: Pick<VolumeSnapshots, 'whyIncomplete'>;
  /** Milliseconds between looks; 1000. */
  readonly lookMs?: number;
}

/** A job of the registry with all that is known of it. */
interface Job extends JobChoice {
  readonly name: JobName;
  readonly key: string;
  readonly runs: JobRuns;
  readonly schedule: Schedule;
  /** The time whose run is wanted now, if any. */
  readonly dueMs: number | undefined;
  /** The volumes that a run of it backs up together. */
  readonly group?: VolumeGroup<VolumeRecord>;
}

interface Lease {
  readonly claim: JobClaim;
  heardMs: number;
  progress?: RunProgress;
}

/** Runs on every peer; acts only where the system shard is led. What is to last is in the registry. */
export class BackupJobs {
  readonly #options: BackupJobsOptions;
  readonly #rounds: Rounds;
  /** By key of the job. A leader that is new to it takes every claim as just heard of. */
  readonly #leases = new Map<string, Lease>();
  /** Claims whose end is counted: it may be told again while the first try is still in the log. */
  readonly #counted = new WeakSet<JobClaim>();
  /** Jobs whose volumes were incomplete when they were last looked at, by key. */
  readonly #waits = new Map<string, { readonly why: string; readonly atMs: number }>();
  /** For the status: by which job each volume of a group is backed up now. */
  readonly #carriers = new Map<VolumeNumber, JobName>();
  readonly #metrics: BackupJobMetrics;
  readonly #quiet: QuietSpell;
  /** Two workers that ask at once are served one after the other. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(options: BackupJobsOptions) {
    this.#options = options;
    this.#rounds = options.workers.add(
      'backup-jobs',
      options.lookMs ?? LOOK_MS,
      this.#round.bind(this),
      'registry',
    );
    this.#quiet = new QuietSpell(options.workers.activity('registry'));
    this.#metrics = new BackupJobMetrics(options.metrics, {
      volumes: oncePerScrape(() => this.#shownVolumes()),
      repositories: () => this.repositories(),
    });
  }

  start(): void {
    this.#rounds.start();
  }

  /** Resolves when what is under way has ended. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /**
   * Hands a run out that is due; undefined when there is none for this host. A worker that has one of which it
   * does not know (it is not among `running`, keys of jobs) is told of that one again: an answer was lost.
   */
  async take(
    worker: string,
    host: string,
    running: readonly string[],
  ): Promise<JobOrder | undefined> {
    const mine = this.#turn.then(() => this.#take(worker, host, running));
    this.#turn = mine.catch(() => {});
    return mine;
  }

  async #take(
    worker: string,
    host: string,
    running: readonly string[],
  ): Promise<JobOrder | undefined> {
    const { registry, now, clock, log } = this.#options;
    const isAnyDue = (atMs: number): boolean =>
      this.#jobs(registry.applied(), atMs).some((job) => job.isTaken || job.dueMs !== undefined);
    // No quorum has to confirm that there is nothing to do: the worker asks again.
    if (registry.isLeader && this.#quiet.holds(now(), isAnyDue)) return undefined;
    const state = await registry.read();
    const jobs = inGroups(state, this.#jobs(state, now()));
    const lost = jobs.find(
      ({ runs, key }) => runs.claim?.worker === worker && !running.includes(key),
    );
    if (lost?.runs.claim !== undefined) return this.#order(state, lost, lost.runs.claim.due);
    const job = await this.#choose(state, jobs, host);
    if (job?.dueMs === undefined) return undefined;
    const due = new Date(job.dueMs).toISOString();
    await registry.execute({ op: 'begin-job', job: job.name, due, worker, host });
    const claim = { due, worker, host, since: new Date(now()).toISOString() };
    this.#leases.set(job.key, { claim, heardMs: clock() });
    log.info({ event: 'backup.job.begun', job: job.key, due, host });
    return this.#order(registry.applied(), job, due);
  }

  /** A backup takes the whole group along, so that each of its backups can be restored together with the others. */
  async #order(state: RegistryState, job: Job, due: string): Promise<JobOrder> {
    const order = orderOf(state, job, due);
    if (job.group === undefined) return order;
    const { name, volumes } = job.group;
    const memberOf = async (volume: VolumeRecord): Promise<GroupOrder['members']> => {
      if (volume.number === order.volume?.number) return [{ volume, due }];
      const key = jobKey({ kind: 'backup', volume: volume.number });
      // A copy is incomplete only during a round, and the run waits for the end of that.
      if (volume.isStandby !== true && (await this.#whyWaits(key, volume)) !== undefined) return [];
      this.#carriers.set(volume.number, job.name);
      const { policy, backupRuns: runs } = volume;
      const schedule = this.#parse(policy.backupSchedule ?? '');
      // The pause after a failure would only leave it out of its group.
      const progress = runs && { ...jobProgress(runs), failures: 0 };
      const dueMs = schedule && progress && dueJob(schedule, progress, this.#options.now());
      return [{ volume, ...(dueMs !== undefined && { due: new Date(dueMs).toISOString() }) }];
    };
    const found = await Promise.all(volumes.map(memberOf));
    const incomplete = volumes.filter((_, at) => found[at]?.length === 0).map((one) => one.name);
    return { ...order, group: { name, members: found.flat(), incomplete } };
  }

  /** The next job for a host; backups of volumes that are incomplete wait, and nothing waits for them. */
  async #choose(
    state: RegistryState,
    jobs: readonly Job[],
    host: string,
  ): Promise<Job | undefined> {
    // A witness is a small machine. It works only on repositories that name it.
    const isWitness = state.map?.peers.find(({ name }) => name === host)?.isWitness === true;
    for (let left = jobs.filter(({ hosts }) => !isWitness || hosts.includes(host)); ;) {
      const job = chooseJob(left, host);
      const volume = job?.name.kind === 'backup' ? state.volume(job.name.volume) : undefined;
      if (job === undefined || volume === undefined) return job;
      const why = await this.#whyWaits(job.key, volume);
      if (why === undefined) return job;
      left = left.filter((one) => one !== job);
    }
  }

  async #whyWaits(key: string, volume: VolumeRecord): Promise<string | undefined> {
    const { clock, snapshots, log } = this.#options;
    const known = this.#waits.get(key);
    if (known !== undefined && clock() - known.atMs < WAIT_MS) return known.why;
    const look = withDeadline(`volume '${volume.name}'`, INCOMPLETE_LOOK_MS, () =>
      snapshots.whyIncomplete(volume),
    );
    // Where nobody can tell, the backup will.
    const why = await look.catch(() => undefined);
    if (why === undefined) this.#waits.delete(key);
    else {
      if (known === undefined) log.info({ event: 'backup.job.waits', job: key, reason: why });
      this.#waits.set(key, { why, atMs: clock() });
    }
    return why;
  }

  /** A worker lives, and says how far it is. Answers the keys of jobs that are its no more. */
  async renew(worker: string, reports: readonly RunReport[]): Promise<readonly string[]> {
    const { registry, clock } = this.#options;
    const state = await registry.read();
    const claims = new Map(this.#jobs(state, 0).map(({ key, runs }) => [key, runs.claim] as const));
    return reports.flatMap(({ job, due, progress }) => {
      const key = jobKey(job);
      const claim = claims.get(key);
      if (claim?.worker !== worker || claim.due !== due) return [key];
      this.#leases.set(key, { claim, heardMs: clock(), ...(progress && { progress }) });
      return [];
    });
  }

  /**
   * A run is done or, with a reason, is not, or `waits` for a volume that is incomplete. CONFLICT when it is
   * the worker's no more.
   */
  async end(
    worker: string,
    { job, due }: RunReport,
    { failure, waits = false, others, request }: RunEnd = {},
  ): Promise<void> {
    const { registry, log } = this.#options;
    const why = { ...(failure !== undefined && { failure }), ...(waits && { waits }) };
    const before = new Map(this.#jobs(await registry.read(), 0).map((one) => [one.key, one]));
    const known = before.get(jobKey(job));
    const claim = known?.runs.claim;
    const isOver = known !== undefined && (claim?.worker !== worker || claim.due !== due);
    const id = request === undefined ? undefined : `job-end-${request}`;
    await registry.execute(
      { op: 'end-job', job, due, worker, ...why, ...(others && { others }) },
      id,
    );
    if (isOver || (claim && this.#counted.has(claim))) return; // told before, and counted then
    if (claim) this.#counted.add(claim);
    this.#leases.delete(jobKey(job));
    for (const [volume, carrier] of this.#carriers)
      if (jobKey(carrier) === jobKey(job)) this.#carriers.delete(volume);
    log.info({ event: 'backup.job.ended', job: jobKey(job), due, ...why });
    if (waits) this.#waits.delete(jobKey(job));
    else this.#count(known ?? { name: job }, failure, claim);
    for (const other of others ?? []) {
      const name = { kind: 'backup', volume: other.volume } as const;
      this.#count(before.get(jobKey(name)) ?? { name }, other.failure, claim);
    }
  }

  /** `runs`: as they were before this one. */
  #count(
    { name: job, runs }: { readonly name: JobName; readonly runs?: JobRuns },
    failure: string | undefined,
    claim: JobClaim | undefined,
  ): void {
    const { registry, log } = this.#options;
    this.#metrics[failure === undefined ? 'runs' : 'failures'].inc({ kind: job.kind });
    if (failure === undefined) return;
    log.warn({
      event: runs?.failures ? 'backup.failed-again' : 'backup.failed',
      ...(job.kind === 'backup' ? { volume: registry.applied().volume(job.volume)?.name } : job),
      host: claim?.host,
      reason: failure,
    });
  }

  /** The schedule of a volume's backups, where it is run. */
  ofVolume({ policy, backupRuns, number }: VolumeRecord): JobStatus | undefined {
    const job = { kind: 'backup', volume: number } as const;
    const carrier = this.#carriers.get(number);
    const claim =
      carrier?.kind === 'backup'
        ? this.#options.registry.applied().volume(carrier.volume)?.backupRuns?.claim
        : undefined;
    const runs = backupRuns && { ...(claim && { claim }), ...backupRuns };
    const status = this.#statusOf(job, policy.backupSchedule, runs);
    const waits = this.#waits.get(jobKey(job))?.why;
    return status === undefined || waits === undefined ? status : { ...status, waits };
  }

  /** The repositories known by name, where the system shard is led. */
  repositories(): readonly RepositoryStatus[] {
    const { registry } = this.#options;
    if (!registry.isLeader) return [];
    return registry.applied().repositories.map((known) => {
      const { name, place, lastVerification: verification } = known;
      const prune = this.#statusOf(
        { kind: 'prune', repository: name },
        known.pruneSchedule,
        known.pruneRuns,
      );
      const verify = this.#statusOf(
        { kind: 'verify', repository: name },
        known.verifySchedule,
        known.verifyRuns,
      );
      return {
        name,
        place,
        ...(prune !== undefined && { prune }),
        ...(verify !== undefined && { verify }),
        ...(verification !== undefined && { verification }),
        ...this.#lockOf(known),
      };
    });
  }

  #lockOf(known: RepositoryRecord): Pick<RepositoryStatus, 'lock'> {
    const { name, lockDays: days, lockedUntil: until, renewRuns } = known;
    if (days === undefined) return {};
    const isLate = isRenewalLate(known, this.#options.now());
    const renewal = this.#statusOf(
      { kind: 'renew', repository: name },
      RENEWAL_SCHEDULE,
      renewRuns,
    );
    return {
      lock: { days, isLate, ...(until && { until }), ...(renewal && { renewal }) },
    };
  }

  #shownVolumes(): readonly { readonly volume: string; readonly status: JobStatus }[] {
    const { registry } = this.#options;
    if (!registry.isLeader) return [];
    return [...registry.applied().volumes].flatMap(({ record }) => {
      const status = record.state === 'trashed' ? undefined : this.ofVolume(record);
      return status === undefined ? [] : [{ volume: record.name, status }];
    });
  }

  #statusOf(
    job: JobName,
    text: string | undefined,
    runs: JobRuns | undefined,
  ): JobStatus | undefined {
    const schedule = text === undefined ? undefined : this.#parse(text);
    if (schedule === undefined || runs === undefined) return undefined;
    const { claim, doneAt, failures, failedAt, failure } = runs;
    const nowMs = this.#options.now();
    const waiting = dueJob(schedule, { ...jobProgress(runs), failures: 0 }, nowMs);
    const nextMs = claim === undefined && waiting !== undefined ? waiting : schedule.next(nowMs);
    const progress = claim === undefined ? undefined : this.#progress(job, claim);
    const retryMs = failedAt === undefined ? 0 : Date.parse(failedAt) + retryPauseMs(failures);
    const isRetried = failedAt !== undefined && claim === undefined && failures > 0;
    return {
      schedule: schedule.text,
      ...(nextMs !== undefined && { nextAt: new Date(nextMs).toISOString() }),
      ...(doneAt !== undefined && { doneAt }),
      ...(claim !== undefined && {
        running: { host: claim.host, since: claim.since, ...(progress && { progress }) },
      }),
      failures,
      ...(failedAt !== undefined && { failedAt }),
      ...(failure !== undefined && { failure }),
      ...(isRetried && { retryAt: new Date(retryMs).toISOString() }),
    };
  }

  #progress(job: JobName, { worker, due }: JobClaim): RunProgress | undefined {
    const lease = this.#leases.get(jobKey(job));
    return lease?.claim.worker === worker && lease.claim.due === due ? lease.progress : undefined;
  }

  async #round(signal: AbortSignal): Promise<number> {
    try {
      if (this.#options.registry.isLeader) await this.#revokeSilent(signal);
      else {
        this.#leases.clear();
        this.#waits.clear();
        this.#carriers.clear();
      }
    } catch (error) {
      // This peer may lead again by then, and another may have heard the workers in between.
      this.#leases.clear();
      throw error;
    }
    return this.#options.lookMs ?? LOOK_MS;
  }

  /** Takes jobs from workers that were not heard of, so that others may have them. */
  async #revokeSilent(signal: AbortSignal): Promise<void> {
    const { registry, clock, log } = this.#options;
    const claimed = this.#jobs(registry.applied(), 0).filter(({ isTaken }) => isTaken);
    if (claimed.length > 0) this.#rounds.keepPace();
    const keys = new Set(claimed.map(({ key }) => key));
    for (const key of this.#leases.keys()) if (!keys.has(key)) this.#leases.delete(key);
    for (const [key, { atMs }] of this.#waits)
      if (clock() - atMs > FORGET_WAITS_MS) this.#waits.delete(key);
    for (const { name, key, runs } of claimed) {
      const { claim } = runs;
      if (claim === undefined || signal.aborted || !registry.isLeader) continue;
      const lease = this.#leases.get(key);
      if (lease?.claim.worker !== claim.worker || lease.claim.due !== claim.due) {
        this.#leases.set(key, { claim, heardMs: clock() });
        continue;
      }
      if (clock() - lease.heardMs <= JOB_TIMES.claimMs) continue;
      const { due, worker, host } = claim;
      // If this peer stood still, the worker may have been heard by another leader all that time.
      await registry.executeAsLeader({ op: 'revoke-claim', job: name, due, worker });
      this.#metrics.silenced.inc();
      log.warn({ event: 'backup.job.silent', job: key, due, host });
    }
  }

  /** All jobs that have a schedule. `nowMs`: 0 when it does not matter which are due. */
  #jobs(state: RegistryState, nowMs: number): readonly Job[] {
    const known = new Map(state.repositories.map((one) => [one.name, one] as const));
    const backups = [...state.volumes].flatMap(({ record, removal }) => {
      const { policy, backupRuns, number, state: at } = record;
      const { backupSchedule, backupRepository = '' } = policy;
      const repository = known.get(backupRepository);
      if (at !== 'ready' || removal !== undefined || repository === undefined) return [];
      const name = { kind: 'backup', volume: number } as const;
      return this.#jobOf({ name, repository, text: backupSchedule, runs: backupRuns }, nowMs);
    });
    const upkeep = [...known.values()].flatMap((repository) => {
      const { name, pruneSchedule, pruneRuns, verifySchedule, verifyRuns, renewRuns } = repository;
      const prune = { kind: 'prune', repository: name } as const;
      const verify = { kind: 'verify', repository: name } as const;
      const renew = { kind: 'renew', repository: name } as const;
      return [
        ...this.#jobOf({ name: renew, repository, text: RENEWAL_SCHEDULE, runs: renewRuns }, nowMs),
        ...this.#jobOf({ name: prune, repository, text: pruneSchedule, runs: pruneRuns }, nowMs),
        ...this.#jobOf({ name: verify, repository, text: verifySchedule, runs: verifyRuns }, nowMs),
      ];
    });
    return [...backups, ...upkeep];
  }

  #jobOf(
    of: {
      readonly name: JobName;
      readonly repository: RepositoryRecord;
      readonly text: string | undefined;
      readonly runs: JobRuns | undefined;
    },
    nowMs: number,
  ): readonly Job[] {
    const { name, repository, text, runs } = of;
    const schedule = text === undefined ? undefined : this.#parse(text);
    if (schedule === undefined || runs === undefined) return [];
    const dueMs = nowMs === 0 ? undefined : dueJob(schedule, jobProgress(runs), nowMs);
    return [
      {
        name,
        key: jobKey(name),
        runs,
        schedule,
        repository: repository.name,
        hosts: repository.hosts,
        isAlone: name.kind === 'prune',
        isTaken: runs.claim !== undefined,
        ...(runs.doneAt !== undefined && { succeededMs: Date.parse(runs.doneAt) }),
        ...(runs.failedAt !== undefined && { failedMs: Date.parse(runs.failedAt) }),
        dueMs,
        dueSinceMs: dueMs === undefined ? undefined : dueSince(schedule, jobProgress(runs)),
      },
    ];
  }

  #parse(text: string): Schedule | undefined {
    try {
      return Schedule.parse(text);
    } catch (error) {
      // Written by a newer version: whoever understands it runs it.
      this.#options.log.warn({ event: 'schedule.unreadable', schedule: text, error });
      return undefined;
    }
  }
}

/** The jobs with their groups. While a worker has one job of a group, it has them all. */
function inGroups(state: RegistryState, jobs: readonly Job[]): readonly Job[] {
  const isWanted = jobs.some(({ dueMs, isTaken }) => dueMs !== undefined || isTaken);
  if (!isWanted || levelOf(state.cluster) < 4) return jobs;
  const volumes = jobs.flatMap(({ name }) =>
    name.kind === 'backup' ? (state.volume(name.volume) ?? []) : [],
  );
  const ofVolume = new Map(
    backupGroups(volumes).flatMap((group) => {
      const isTaken = group.volumes.some(({ backupRuns }) => backupRuns?.claim !== undefined);
      return group.volumes.map(({ number }) => [number, { group, isTaken }] as const);
    }),
  );
  return jobs.map((job) => ({
    ...job,
    ...(job.name.kind === 'backup' && ofVolume.get(job.name.volume)),
  }));
}

/** All that a worker needs for a run. NOT_FOUND when what it is about went meanwhile. */
function orderOf(state: RegistryState, { name, repository }: Job, due: string): JobOrder {
  const access = state.repositoryAccess(repository);
  const all = [...state.volumes].map(({ record }) => record);
  const volume = name.kind === 'backup' ? state.volume(name.volume) : undefined;
  if (access === undefined || (name.kind === 'backup' && volume === undefined))
    throw new HoldfastError('NOT_FOUND', `the volume or repository of job ${jobKey(name)} is gone`);
  // Backups of what is in the trash stay as they are.
  const isThere = ({ policy, state: at }: VolumeRecord): boolean =>
    policy.backupRepository === repository && at !== 'trashed';
  const volumes = name.kind === 'prune' ? all.filter(isThere) : [];
  return { job: name, due, ...access, ...(volume !== undefined && { volume }), volumes };
}
