/** Repeats background work until it is stopped. */
import { coalescedMs } from './coalesced.ts';
import { pause } from './pause.ts';

/** Does a round; answers after how many milliseconds the next is due. Does not reject. */
export type Round = (signal: AbortSignal) => Promise<number>;

/** Calls a listener at each event from now on. The answer ends that. */
export type WakeSource = (listener: () => void) => () => void;

/** The changes that can give a worker something to do. */
export interface Activity {
  readonly onChange: WakeSource;
  /** False while changes may go untold. */
  readonly isWatched: () => boolean;
}

/**
 * A worker rests for this share of the time since the last change, and for so many milliseconds at most. So what comes due some
 * time after a change is hardly late, and a change that nobody tells of delays work but does not lose it.
 * A pause below `fromMs` shows that work is under way.
 */
const REST = { share: 1 / 4, msMax: 60_000, fromMs: 1_000 };

const DAY_MS = 86_400_000;

/** Rounds of background work, one after the other, while started. `Workers.add` makes them. */
export class Rounds {
  readonly #round: Round;
  readonly #listeners: (() => () => void)[] = [];
  #activity: Activity | undefined;
  #stopper: AbortController | undefined;
  #done: Promise<void> = Promise.resolve();
  /** The longest pause that the wake-ups since the beginning of the last round allow. */
  #gapMs = Number.POSITIVE_INFINITY;
  /** Whether something has changed since then, and when the last round began of which that was so. */
  #hasChanged = true;
  #changedAtMs = 0;
  /** When the pause under way began. */
  #pausedAtMs: number | undefined;
  /** Shortens the pause under way to what those allow. */
  #hurry: () => void = () => {};

  constructor(round: Round) {
    this.#round = round;
  }

  /** Has each event of `source` call {@link wake}, from the next start to its stop. */
  wakeOn(source: WakeSource, gapMs = 0): this {
    this.#listeners.push(() => source(() => this.wake(gapMs)));
    return this;
  }

  /** Lets the pauses grow while nothing changes. The first change ends that, and rounds follow each other as they ask. */
  restUnless(activity: Activity): this {
    this.#activity = activity;
    this.#listeners.push(() => activity.onChange(() => this.keepPace()));
    return this;
  }

  /**
   * A time of performance.now since which nothing has changed, as far as {@link restUnless} tells. A round that only reads
   * what changes need not repeat work that it began later.
   */
  get unchangedSinceMs(): number {
    return this.#hasChanged ? Number.POSITIVE_INFINITY : this.#changedAtMs;
  }

  /** Begins, after what a stop before has left under way, and then `delayMs` milliseconds. */
  start(delayMs = 0): void {
    this.#stopper?.abort();
    const stopper = new AbortController();
    this.#stopper = stopper;
    for (const listen of this.#listeners) stopper.signal.addEventListener('abort', listen());
    this.wake();
    this.#done = this.#done.then(() => this.#loop(stopper.signal, delayMs));
  }

  /** The signal of the round under way is aborted at once; resolves when it has ended. */
  async stop(): Promise<void> {
    this.#stopper?.abort();
    this.#stopper = undefined;
    this.wake();
    await this.#done;
  }

  /** Starts, and resolves when the signal has aborted and the last round has ended. Unlike {@link start}, it keeps the process alive. */
  async runUntil(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    this.start();
    const stop = (): void => void this.stop();
    signal.addEventListener('abort', stop, { once: true });
    while (!signal.aborted) await pause(DAY_MS, signal);
    await this.#done;
  }

  /**
   * The next round begins at most `gapMs` milliseconds after the end of the last one, or of the one under way. With a gap,
   * a stream of events costs no more than a timer would, and a call costs next to nothing.
   */
  wake(gapMs = 0): void {
    if (gapMs >= this.#gapMs) return;
    this.#gapMs = gapMs;
    this.#hasChanged = true;
    this.#hurry();
  }

  /** The next round begins at most `ms` milliseconds from now, or from the end of the one under way. */
  wakeIn(ms: number): void {
    const pausedMs = this.#pausedAtMs === undefined ? 0 : performance.now() - this.#pausedAtMs;
    this.wake(pausedMs + ms);
  }

  /** Counts as a change: see {@link restUnless}. For a round that waits for something of which no event tells. */
  keepPace(): void {
    if (this.#hasChanged) return;
    this.#hasChanged = true;
    this.#hurry();
  }

  async #loop(signal: AbortSignal, delayMs: number): Promise<void> {
    this.#gapMs = Number.POSITIVE_INFINITY;
    if (delayMs > 0 && !signal.aborted) await this.#pause(delayMs, delayMs);
    while (!signal.aborted) {
      if (this.#hasChanged) this.#changedAtMs = performance.now();
      this.#gapMs = Number.POSITIVE_INFINITY;
      this.#hasChanged = false;
      const ms = await this.#round(signal);
      this.#hasChanged ||= ms < REST.fromMs || this.#activity?.isWatched() !== true;
      const restMs = Math.min(REST.msMax, REST.share * (performance.now() - this.#changedAtMs));
      if (!signal.aborted && this.#gapMs > 0) await this.#pause(ms, Math.max(ms, restMs));
    }
  }

  /** Waits for `restMs`, but only for `ms` once something has changed. */
  async #pause(ms: number, restMs: number): Promise<void> {
    const allowedMs = (): number => Math.min(this.#gapMs, this.#hasChanged ? ms : restMs);
    const { promise, resolve } = Promise.withResolvers<void>();
    const beganMs = performance.now();
    this.#pausedAtMs = beganMs;
    let plannedMs = allowedMs();
    let timer = setTimeout(resolve, coalescedMs(plannedMs)).unref();
    this.#hurry = () => {
      if (allowedMs() >= plannedMs && this.#gapMs > 0) return;
      plannedMs = allowedMs();
      clearTimeout(timer);
      const leftMs = beganMs + plannedMs - performance.now();
      if (leftMs <= 0 && this.#gapMs === 0) resolve();
      // Not in this turn: whoever tells of a change may be in the middle of it, and has callers that wait.
      else timer = setTimeout(resolve, Math.max(0, leftMs)).unref();
    };
    await promise;
    this.#pausedAtMs = undefined;
    this.#hurry = () => {};
  }
}
