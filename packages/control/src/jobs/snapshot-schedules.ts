/** Makes scheduled snapshots and removes old ones, on the leader of the system shard. */

import { randomUUID } from 'node:crypto';
import {
  codeOf,
  HoldfastError,
  isIncompleteError,
  type ShardId,
  type Snapshot,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { StoredVolume } from '@holdfast/registry';
import type { Log } from '@holdfast/runtime';
import { forEachOf, type Rounds, type Workers } from '@holdfast/runtime';
import {
  dueRun,
  isLate,
  parseKeep,
  planRun,
  type RunPlan,
  Schedule,
  type ScheduleProgress,
  scheduledName,
  unkeptAmong,
  withHooks,
} from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';
import type { Registry as MetricsRegistry } from 'prom-client';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';
import type { HookRequests } from './hook-requests.ts';
import { ScheduleMetrics, type ScheduleStatus } from './schedule-metrics.ts';

/** Milliseconds between looks at what is due. */
const LOOK_MS = 1_000;
/** Milliseconds after which a run that failed is tried again. */
const RETRY_MS = 30_000;
/** Volumes worked on at once. */
const RUNS_MAX = 8;

/** What {@link SnapshotSchedules} works with. */
export interface SnapshotSchedulesOptions {
  readonly registry: Pick<Registry, 'isLeader' | 'applied' | 'read' | 'execute'>;
  readonly snapshots: Pick<VolumeSnapshots, 'list' | 'createScheduled' | 'remove' | 'isHeld'>;
  readonly hooks: Pick<HookRequests, 'ask'>;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Where metrics are registered. */
  readonly metrics: MetricsRegistry;
  readonly log: Log;
  readonly workers: Workers;
  /** Milliseconds between looks at what is due; 1000. */
  readonly lookMs?: number;
}

interface Failure {
  readonly message: string;
  readonly atMs: number;
  /** Nothing is wrong with it: it is not time yet. */
  readonly isWait?: boolean;
}

/** A volume's schedule, read. */
interface Scheduled {
  readonly record: VolumeRecord;
  readonly progress: ScheduleProgress;
}

/** What a run has of the round that began it. */
interface Turn {
  /** Shards that did not answer in this round, and what was said; nobody waits for them again. */
  readonly out: Map<ShardId, string>;
  readonly signal: AbortSignal;
  /** Lets the round go on without this run. */
  readonly leave: () => void;
}

/**
 * Runs on every peer; acts only where the system shard is led. A run is done when the registry has
 * noted it: until then whoever leads does it again, to the same effect.
 */
export class SnapshotSchedules {
  readonly #options: SnapshotSchedulesOptions;
  readonly #rounds: Rounds;
  /** By volume number. */
  readonly #failures = new Map<VolumeNumber, Failure>();
  /** The runs under way. One that waits for hooks outlasts its round. */
  readonly #running = new Map<VolumeNumber, Promise<void>>();
  readonly #metrics: ScheduleMetrics;

  constructor(options: SnapshotSchedulesOptions) {
    this.#options = options;
    this.#rounds = options.workers.add(
      'snapshot-schedules',
      options.lookMs ?? LOOK_MS,
      this.#round.bind(this),
    );
    this.#metrics = new ScheduleMetrics(options.metrics, () => this.status());
  }

  start(): void {
    this.#rounds.start();
  }

  /** Resolves when what is under way has ended. */
  async close(): Promise<void> {
    await this.#rounds.stop();
    await Promise.all(this.#running.values());
  }

  /** All schedules where they are run, late ones first; none elsewhere. */
  status(): readonly ScheduleStatus[] {
    const { registry, now } = this.#options;
    if (!registry.isLeader) return [];
    const nowMs = now();
    const all = this.#scheduled(registry.applied().volumes).map((one) => this.#shown(one, nowMs));
    return all.sort((a, b) => Number(b.isLate) - Number(a.isLate));
  }

  #shown({ record, progress }: Scheduled, nowMs: number): ScheduleStatus {
    const { policy, snapshotRuns, name, number } = record;
    const { made, madeAt } = snapshotRuns ?? {};
    const nextMs = progress.schedule.next(nowMs);
    const { message: failure, isWait = false } = this.#failures.get(number) ?? {};
    return {
      volume: name,
      schedule: progress.schedule.text,
      keep: policy.snapshotKeep ?? '',
      ...(nextMs !== undefined && { nextAt: new Date(nextMs).toISOString() }),
      ...(made !== undefined && { made }),
      ...(madeAt !== undefined && { madeAt }),
      isLate: isLate(progress, nowMs),
      ...(failure !== undefined && (isWait ? { waits: failure } : { failure })),
    };
  }

  async #round(signal: AbortSignal): Promise<number> {
    if (this.#options.registry.isLeader) await this.#runDue(signal);
    else this.#failures.clear();
    return this.#options.lookMs ?? LOOK_MS;
  }

  async #runDue(signal: AbortSignal): Promise<void> {
    const { registry } = this.#options;
    for (const number of this.#failures.keys())
      if (registry.applied().volume(number) === undefined) this.#failures.delete(number);
    if (this.#due(registry.applied().volumes).length === 0) return;
    // Who was led away long ago and does not know it yet must not act on what it last saw.
    const due = this.#due((await registry.read()).volumes);
    const out = new Map<ShardId, string>();
    const isOver = (): boolean => signal.aborted || !registry.isLeader;
    await forEachOf(due, RUNS_MAX, (one) => this.#begin(one, { out, signal }), isOver);
  }

  /** Resolves when the run has ended, or has left the round. */
  #begin(one: Scheduled, round: Omit<Turn, 'leave'>): Promise<void> {
    const { number } = one.record;
    const { promise: left, resolve: leave } = Promise.withResolvers<void>();
    const run = this.#run(one, { ...round, leave }).finally(() => this.#running.delete(number));
    this.#running.set(number, run);
    return Promise.race([run, left]);
  }

  #due(volumes: Iterable<StoredVolume>): readonly Scheduled[] {
    const nowMs = this.#options.now();
    return this.#scheduled(volumes).filter(({ record, progress }) => {
      const failedMs = this.#failures.get(record.number)?.atMs;
      // A clock that was put back must not hold a volume up.
      const isWaiting = failedMs !== undefined && Math.abs(nowMs - failedMs) < RETRY_MS;
      return (
        !isWaiting && !this.#running.has(record.number) && dueRun(progress, nowMs) !== undefined
      );
    });
  }

  #scheduled(volumes: Iterable<StoredVolume>): readonly Scheduled[] {
    return [...volumes].flatMap(({ record, removal }) => {
      const isComplete = record.restore === undefined || record.restore.state === 'done';
      const isThere = record.state === 'ready' && removal === undefined && isComplete;
      const progress = isThere ? this.#progressOf(record) : undefined;
      return progress === undefined ? [] : [{ record, progress }];
    });
  }

  #progressOf({ policy, snapshotRuns, name }: VolumeRecord): ScheduleProgress | undefined {
    const { snapshotSchedule: text } = policy;
    if (text === undefined || snapshotRuns === undefined) return undefined;
    try {
      const schedule = Schedule.parse(text);
      const { since, due } = snapshotRuns;
      const doneMs = due === undefined ? {} : { doneMs: Date.parse(due) };
      return { schedule, sinceMs: Date.parse(since), ...doneMs };
    } catch (error) {
      // Written by a newer version: whoever understands it runs it.
      this.#options.log.warn({ event: 'schedule.unreadable', volume: name, error });
      return undefined;
    }
  }

  async #run({ record, progress }: Scheduled, turn: Turn): Promise<void> {
    const { out, signal } = turn;
    const { registry, now, log } = this.#options;
    const { name, number, shard } = record;
    const known = out.get(shard);
    if (known !== undefined) {
      this.#failures.set(number, { message: known, atMs: now() });
      return;
    }
    try {
      const listed = await this.#options.snapshots.list(record);
      const plan = await this.#make({ record, progress }, listed, turn);
      this.#failures.delete(number);
      if (plan !== undefined) await this.#removeAll(record, plan, listed);
    } catch (error) {
      // Another leads: it does the run, and tells of it.
      if (!registry.isLeader || signal.aborted) return;
      if (isIncompleteError(error)) {
        const { message } = error as HoldfastError;
        this.#failures.set(number, { message, atMs: now(), isWait: true });
        log.info({ event: 'schedule.waits', volume: name, reason: message });
        return;
      }
      this.#metrics.failures.inc();
      const message =
        error instanceof HoldfastError ? error.message : 'an internal error; see the log';
      this.#failures.set(number, { message, atMs: now() });
      if (error instanceof HoldfastError && error.kind === 'outage') out.set(shard, message);
      log.warn({ event: 'schedule.failed', volume: name, error });
    }
  }

  /** Makes the snapshot that is due and notes it. */
  async #make(
    { record, progress }: Scheduled,
    listed: readonly Snapshot[],
    turn: Turn,
  ): Promise<RunPlan | undefined> {
    const { registry, now, log } = this.#options;
    const present = listed.map(({ name, clones }) => ({
      name,
      isHeld: clones > 0,
    }));
    const keep = parseKeep(record.policy.snapshotKeep ?? 'last=all').policy;
    const plan = planRun({ ...progress, keep }, now(), present);
    if (plan === undefined) return undefined;
    // Also one that a leader made who died before it had seen that it is whole.
    const isMade = await this.#take(record, plan, turn).catch(async (error: unknown) => {
      // Space for the next try. What only the new snapshot would replace stays.
      if (codeOf(error) === 'ENOSPC') {
        const remove = unkeptAmong(present, keep).flatMap(({ name, isHeld }) =>
          isHeld ? [] : name,
        );
        await this.#removeAll(record, { ...plan, remove, held: [] }, listed);
      }
      throw error;
    });
    if (!isMade) return undefined; // the schedule has changed, so no old snapshot is removed
    if (plan.create !== undefined) this.#metrics.made.inc();
    const snapshot = scheduledName(plan.dueMs);
    await registry.execute({
      op: 'note-snapshot-run',
      volume: record.number,
      schedule: progress.schedule.text,
      due: new Date(plan.dueMs).toISOString(),
      snapshot,
    });
    log.info({ event: 'schedule.run', volume: record.name, snapshot });
    return plan;
  }

  /** A snapshot that is there already needs no hooks. */
  #take(record: VolumeRecord, { create, dueMs }: RunPlan, turn: Turn): Promise<boolean> {
    const { snapshots, hooks } = this.#options;
    const take = (): Promise<boolean> => snapshots.createScheduled(record, dueMs);
    if (create === undefined) return take();
    const request = { id: randomUUID(), volume: record.number };
    return withHooks(async (step) => {
      if (step === 'begin') turn.signal.throwIfAborted();
      const progress = await hooks.ask({ ...request, step });
      if (progress.state !== 'none') turn.leave();
      return progress;
    }, take);
  }

  #hasSameRule({ number, policy }: VolumeRecord): boolean {
    const now = this.#options.registry.applied().volume(number)?.policy;
    return now?.snapshotSchedule !== undefined && now.snapshotKeep === policy.snapshotKeep;
  }

  /** What cannot be removed now goes with a later run: the snapshot of this one is made. */
  async #removeAll(
    volume: VolumeRecord,
    { remove, held }: RunPlan,
    listed: readonly Snapshot[],
  ): Promise<void> {
    const { snapshots, log } = this.#options;
    this.#metrics.held.inc(held.length);
    const names = new Set(remove);
    for (const snapshot of listed) {
      const { name } = snapshot;
      if (!names.has(name)) continue;
      try {
        if (await snapshots.isHeld(volume, snapshot)) {
          this.#metrics.held.inc();
          continue;
        }
        // A run can take minutes: its rule may have been corrected since it began.
        if (!this.#hasSameRule(volume)) return;
        await snapshots.remove(volume, snapshot);
        this.#metrics.removed.inc();
      } catch (error) {
        const isGone = error instanceof HoldfastError && error.code === 'NOT_FOUND';
        if (!isGone)
          log.warn({ event: 'schedule.unremoved', volume: volume.name, snapshot: name, error });
        // Each of the others would wait as long, and the schedules of all shards behind them.
        if (error instanceof HoldfastError && error.kind === 'outage') return;
      }
    }
  }
}
