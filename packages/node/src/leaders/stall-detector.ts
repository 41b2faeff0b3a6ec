/** Notices that this process keeps being stopped, as on a host that swaps or is throttled. Each stop holds up what it leads. */

/** Milliseconds between two ticks, beside the process's own work, that count as a stop. */
const STOP_MS = 400;
/** Stops are added up over so many milliseconds. */
const WINDOW_MS = 10_000;
/** Milliseconds of stops in that time that make a peer unsteady, and for how many. */
const UNSTEADY_FROM_MS = 2_000;
const UNSTEADY_MS = 60_000;
/** Stops in that time that show a habit: a single one may be over for good. */
const HABIT_STOPS = 3;

/** Both in milliseconds, and neither goes back. */
interface Times {
  readonly nowMs: number;
  readonly processorMs: number;
}

function timesOfProcess(): Times {
  const { user, system } = process.cpuUsage();
  return { nowMs: performance.now(), processorMs: (user + system) / 1000 };
}

/** Of this process. Its own work does not count: that would move with the shard. */
export class StallDetector {
  readonly #times: () => Times;
  #last: Times | undefined;
  #stops: { readonly endMs: number; readonly ms: number }[] = [];
  #unsteadyUntilMs = 0;

  constructor(times = timesOfProcess) {
    this.#times = times;
  }

  /** To be called ten times a second. `sleptMs`: by how much the caller has put this call off on purpose. */
  tick(sleptMs = 0): void {
    const times = this.#times();
    const last = this.#last ?? times;
    this.#last = times;
    const ms = times.nowMs - last.nowMs - sleptMs - (times.processorMs - last.processorMs);
    this.#stops = this.#stops.filter(({ endMs }) => times.nowMs - endMs < WINDOW_MS);
    if (ms < STOP_MS) return;
    this.#stops.push({ endMs: times.nowMs, ms });
    if (this.#stoppedMs >= UNSTEADY_FROM_MS) this.#unsteadyUntilMs = times.nowMs + UNSTEADY_MS;
  }

  /** Whether it has lately stood still for seconds. */
  get isUnsteady(): boolean {
    return this.#times().nowMs < this.#unsteadyUntilMs;
  }

  /** Whether it stops again and again, for half of the time or more. */
  get keepsStopping(): boolean {
    return this.#stops.length >= HABIT_STOPS && this.#stoppedMs >= WINDOW_MS / 2;
  }

  get #stoppedMs(): number {
    return this.#stops.reduce((sum, { ms }) => sum + ms, 0);
  }
}
