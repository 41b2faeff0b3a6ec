/** Makes scheduled snapshots and removes old ones, on the leader of the system shard. */

import { randomUUID } from 'node:crypto';
import {
  codeOf,
  HoldfastError,
  isIncompleteError,
  levelOf,
  type ShardId,
  type Snapshot,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { RegistryState, StoredVolume } from '@holdfast/registry';
import type { Log } from '@holdfast/runtime';
import { forEachOf, type Rounds, type Workers } from '@holdfast/runtime';
import {
  type AskForHooks,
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
import { QuietSpell } from './quiet-spell.ts';
import { ScheduleMetrics, type ScheduleStatus } from './schedule-metrics.ts';
import {
  type DueGroup,
  type GroupScheduleParts,
  keptInstants,
  takeTogether,
} from './scheduled-group-snapshots.ts';
import { scheduledGroups } from './scheduled-groups.ts';

/** Milliseconds between looks at what is due. */
const LOOK_MS = 1_000;
/** Milliseconds after which a run that failed is tried again. */
const RETRY_MS = 30_000;
/** Groups that are worked on at once, and volumes of each. */
const RUNS_MAX = 8;

/** What {@link SnapshotSchedules} works with. */
export interface SnapshotSchedulesOptions {
  readonly registry: Pick<Registry, 'isLeader' | 'applied' | 'read' | 'execute'>;
  readonly snapshots: Pick<VolumeSnapshots, 'list' | 'createScheduled' | 'remove' | 'isHeld'>;
  readonly groups: GroupScheduleParts['groups'];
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
  /** When the pause before the next try began. */
  readonly atMs?: number;
  /** Nothing is wrong with it: it is not time yet. */
  readonly isWait?: boolean;
}

/** A volume's schedule, read. */
interface Scheduled {
  readonly record: VolumeRecord;
  readonly progress: ScheduleProgress;
}

/** Runs that begin together: that of a volume, or those of a group that are due at the same time. */
interface Batch {
  readonly runs: readonly Scheduled[];
  readonly together?: DueGroup;
}

/** What a run has of the round that began it. */
interface Turn {
  /** Shards that did not answer in this round, and what was said; nobody waits for them again. */
  readonly out: Map<ShardId, string>;
  readonly signal: AbortSignal;
  /** Lets the round go on without this run. */
  readonly leave: () => void;
  /** See {@link keptInstants}. It is asked once for all volumes of a group. */
  readonly keptByGroup?: () => Promise<ReadonlySet<bigint>>;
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
  readonly #quiet: QuietSpell;

  constructor(options: SnapshotSchedulesOptions) {
    this.#options = options;
    this.#rounds = options.workers.add(
      'snapshot-schedules',
      options.lookMs ?? LOOK_MS,
      this.#round.bind(this),
    );
    this.#quiet = new QuietSpell(options.workers.activity('registry'));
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
    const isAnyDue = (atMs: number): boolean =>
      this.#scheduled(registry.applied().volumes).some(
        ({ progress }) => dueRun(progress, atMs) !== undefined,
      );
    if (this.#quiet.holds(this.#options.now(), isAnyDue)) return;
    if (this.#due(registry.applied()).length === 0) return;
    // Who was led away long ago and does not know it yet must not act on what it last saw.
    const due = this.#due(await registry.read());
    const out = new Map<ShardId, string>();
    const isOver = (): boolean => signal.aborted || !registry.isLeader;
    await forEachOf(due, RUNS_MAX, (one) => this.#begin(one, { out, signal }), isOver);
  }

  /** Resolves when the runs have ended, or have left the round. */
  #begin(batch: Batch, round: Pick<Turn, 'out' | 'signal'>): Promise<void> {
    const numbers = batch.runs.map(({ record }) => record.number);
    const { promise: left, resolve: leave } = Promise.withResolvers<void>();
    const run = this.#runAll(batch, { ...round, leave }).finally(() => {
      for (const number of numbers) this.#running.delete(number);
    });
    for (const number of numbers) this.#running.set(number, run);
    return Promise.race([run, left]);
  }

  async #runAll({ runs, together }: Batch, turn: Turn): Promise<void> {
    const { registry, log } = this.#options;
    const isOver = (): boolean => turn.signal.aborted || !registry.isLeader;
    if (together === undefined) return forEachOf(runs, 1, (one) => this.#run(one, turn), isOver);
    const { group, due, dueMs } = together;
    const around = (take: () => Promise<unknown>) => this.#withHooks(due, turn, take);
    const message = await takeTogether(this.#options, together, around).catch((error: unknown) =>
      log.warn({ event: 'schedule.unnoted', group: group.name, error }),
    );
    if (typeof message === 'string') {
      // Without a time it is tried at each look, so as not to miss the end of the round.
      for (const { number } of due) this.#failures.set(number, { message, isWait: true });
      return;
    }
    if (due.some((volume) => isUnsettled(registry.applied(), volume, dueMs))) return;
    let kept: Promise<ReadonlySet<bigint>> | undefined;
    const keptByGroup = () => {
      kept ??= keptInstants(this.#options, group.volumes);
      return kept;
    };
    await forEachOf(runs, RUNS_MAX, (one) => this.#run(one, { ...turn, keptByGroup }), isOver);
  }

  #due(state: RegistryState): readonly Batch[] {
    const nowMs = this.#options.now();
    const scheduled = this.#scheduled(state.volumes);
    const due = scheduled.flatMap((one) => {
      const dueMs = dueRun(one.progress, nowMs);
      return dueMs === undefined ? [] : { ...one, dueMs };
    });
    if (due.length === 0) return [];
    const records = levelOf(state.cluster) < 4 ? [] : scheduled.map(({ record }) => record);
    const groups = new Map(
      scheduledGroups('snapshot', records).flatMap((group) =>
        group.volumes.map((volume) => [volume, group] as const),
      ),
    );
    const isPausing = ({ record }: Scheduled): boolean => {
      const failedMs = this.#failures.get(record.number)?.atMs;
      // A clock that was put back must not hold a volume up.
      return failedMs !== undefined && Math.abs(nowMs - failedMs) < RETRY_MS;
    };
    const isBusy = ({ record, dueMs }: (typeof due)[number]): boolean =>
      this.#running.has(record.number) || isUnsettled(state, record, dueMs);
    const batches = Map.groupBy(due, ({ record, dueMs }) =>
      groups.has(record) ? `${groups.get(record)?.volumes[0]?.number} ${dueMs}` : record,
    );
    return [...batches.values()].flatMap((runs) => {
      const [first] = runs;
      if (first === undefined || runs.some(isBusy) || runs.every(isPausing)) return [];
      const [group, { dueMs }] = [groups.get(first.record), first];
      return {
        runs,
        ...(group && { together: { group, dueMs, due: runs.map((one) => one.record) } }),
      };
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
      if (plan !== undefined) await this.#removeAll(record, plan, { ...turn, listed });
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
        await this.#removeAll(record, { ...plan, remove, held: [] }, { ...turn, listed });
      }
      throw error;
    });
    if (!isMade) return undefined; // the schedule has changed, so no old snapshot is removed
    if (plan.create !== undefined || turn.keptByGroup !== undefined) this.#metrics.made.inc();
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
    const take = (): Promise<boolean> => this.#options.snapshots.createScheduled(record, dueMs);
    return create === undefined ? take() : this.#withHooks([record], turn, take);
  }

  #withHooks<T>(volumes: readonly VolumeRecord[], turn: Turn, take: () => Promise<T>): Promise<T> {
    const asks = volumes.map(({ number }): AskForHooks => {
      const request = { id: randomUUID(), volume: number };
      return async (step) => {
        if (step === 'begin') turn.signal.throwIfAborted();
        const progress = await this.#options.hooks.ask({ ...request, step });
        if (progress.state !== 'none') turn.leave();
        return progress;
      };
    });
    return withHooks(asks, take);
  }

  #hasSameRule({ number, policy }: VolumeRecord): boolean {
    const now = this.#options.registry.applied().volume(number)?.policy;
    return now?.snapshotSchedule !== undefined && now.snapshotKeep === policy.snapshotKeep;
  }

  /** What cannot be removed now goes with a later run: the snapshot of this one is made. */
  async #removeAll(
    volume: VolumeRecord,
    { remove, held }: RunPlan,
    { listed, keptByGroup }: Pick<Turn, 'keptByGroup'> & { readonly listed: readonly Snapshot[] },
  ): Promise<void> {
    const { snapshots, log } = this.#options;
    this.#metrics.held.inc(held.length);
    const names = new Set(remove);
    for (const snapshot of listed) {
      const { name } = snapshot;
      if (!names.has(name)) continue;
      try {
        if ((await keptByGroup?.())?.has(snapshot.timeNs)) continue;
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

/** Whether a volume's snapshot of that time may still be removed, because not all of its group have theirs. */
function isUnsettled({ cluster }: RegistryState, { number }: VolumeRecord, dueMs: number): boolean {
  return (cluster?.unsettledGroups ?? []).some(
    ({ name, volumes }) => name === scheduledName(dueMs) && volumes.includes(number),
  );
}
