/** Runs the background work of a process, and knows which of it keeps failing. */
import { codeOf, describeFailure, HoldfastError } from '@holdfast/protocol';
import type { Log } from './log.ts';
import { type Activity, Rounds } from './rounds.ts';

/**
 * One round of a worker. Resolves to the milliseconds until the next. It may reject; or it passes
 * the error of one item to `failed`, and goes on with the others at its own pace.
 */
export type WorkerRound = (signal: AbortSignal, failed: OnFailure) => Promise<number>;
export type OnFailure = (error: unknown) => void;

/** What the workers of a peer can wait for: a change of the registry, of a shard here, or of any shard. */
type Topic = 'registry' | 'local-shards' | 'all-shards';

/** A worker whose rounds keep failing. */
export interface FailingWorker {
  readonly name: string;
  /** Rounds since the last good one. */
  readonly failures: number;
  /** The message of the last error. */
  readonly failure: string;
}

/** A worker is failing after so many rounds in a row, if they have taken so many milliseconds. */
const FAILING = { rounds: 3, ms: 60_000 };
/** The pause after a rejected round doubles up to this factor. */
const BACKOFF_MAX = 8;

/** The failed rounds of a worker since its last good one. */
interface Streak extends FailingWorker {
  readonly sinceMs: number;
  readonly isFailing: boolean;
  /** Aborted when the worker is stopped. */
  readonly signal: AbortSignal;
}

/** An outage and a full or broken disk have reasons of their own in the status, and work must go on as soon as they end. */
function isOutsideCause(error: unknown): boolean {
  const isOutage = error instanceof HoldfastError && error.kind === 'outage';
  return isOutage || codeOf(error) === 'ENOSPC' || codeOf(error) === 'DISK_FAILED';
}

/** The workers of one process. Several may have one name, such as one for each shard. */
export class Workers {
  readonly #log: Pick<Log, 'debug' | 'info' | 'warn'> | undefined;
  readonly #nowMs: () => number;
  readonly #failures = new Map<string, number>();
  #topics: Readonly<Record<Topic, Activity>> | undefined;
  readonly #streaks = new Map<Rounds, Streak>();

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(log?: Pick<Log, 'debug' | 'info' | 'warn'>, nowMs = (): number => performance.now()) {
    this.#log = log;
    this.#nowMs = nowMs;
  }

  /** Says where changes are told. Call it before any worker that waits for them is made. */
  follow(topics: Readonly<Record<Topic, Activity>>): void {
    this.#topics = topics;
  }

  /** Without {@link follow} it is never watched, so nobody rests. */
  activity(topic: Topic): Activity {
    return this.#topics?.[topic] ?? { onChange: () => () => {}, isWatched: () => false };
  }

  /**
   * Makes a worker, which the caller starts and stops. `retryMs`: the first pause after a round that rejects.
   * With `needs`, it rests while nothing changes there: see `Rounds.restUnless`.
   */
  add(name: string, retryMs: number, round: WorkerRound, needs?: Topic | Activity): Rounds {
    this.#failures.getOrInsert(name, 0);
    const worker: Rounds = new Rounds(async (signal) => {
      const errors: unknown[] = [];
      const failed = (error: unknown): undefined => {
        if (errors.every(isOutsideCause)) errors[0] = error;
      };
      const pauseMs = await round(signal, failed).catch(failed);
      if (signal.aborted) return 0;
      if (this.#streaks.get(worker)?.signal !== signal) this.#streaks.delete(worker);
      if (errors.length === 0) this.#succeeded(worker);
      else worker.keepPace();
      const factor = errors.length === 0 ? 1 : this.#failed(worker, name, errors[0], signal);
      return pauseMs ?? retryMs * factor;
    });
    if (needs === undefined) return worker;
    return worker.restUnless(typeof needs === 'string' ? this.activity(needs) : needs);
  }

  /** Failed rounds since the process began, for whatever cause, by the name of their worker. */
  get failures(): ReadonlyMap<string, number> {
    return this.#failures;
  }

  /** One for each name. */
  failing(): FailingWorker[] {
    const byName = new Map<string, FailingWorker>();
    for (const { name, failures, failure, isFailing, signal } of this.#streaks.values())
      if (isFailing && !signal.aborted) byName.set(name, { name, failures, failure });
    return [...byName.values()];
  }

  #succeeded(worker: Rounds): void {
    const streak = this.#streaks.get(worker);
    if (streak?.isFailing) this.#log?.info({ event: 'worker.recovered', worker: streak.name });
    this.#streaks.delete(worker);
  }

  /** Returns the factor of the backoff. */
  #failed(worker: Rounds, name: string, error: unknown, signal: AbortSignal): number {
    this.#failures.set(name, (this.#failures.get(name) ?? 0) + 1);
    const fields = { worker: name, reason: describeFailure(error), error };
    this.#log?.debug({ event: 'worker.failed', ...fields });
    if (isOutsideCause(error)) return 1;
    for (const [other, streak] of this.#streaks)
      if (streak.signal.aborted) this.#streaks.delete(other);
    const before = this.#streaks.get(worker);
    const [failures, sinceMs] = [(before?.failures ?? 0) + 1, before?.sinceMs ?? this.#nowMs()];
    const isFailing = failures >= FAILING.rounds && this.#nowMs() - sinceMs >= FAILING.ms;
    if (isFailing && !before?.isFailing) this.#log?.warn({ event: 'worker.failing', ...fields });
    this.#streaks.set(worker, {
      name,
      failures,
      failure: fields.reason,
      sinceMs,
      isFailing,
      signal,
    });
    return Math.min(2 ** (failures - 1), BACKOFF_MAX);
  }
}
