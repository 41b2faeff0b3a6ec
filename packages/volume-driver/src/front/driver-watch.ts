/** Finds a volume driver that takes connections and does not answer. */
import { setTimeout as delay } from 'node:timers/promises';
import { type Rounds, Workers } from '@holdfast/runtime';

/** Milliseconds of a tick. Ticks are counted, since the whole host may have stood still. */
const TICK_MS = 100;
/** Ticks between two probes while Docker asks nothing. */
const REST_TICKS = 50;
/** Ticks without an answer after which it is stuck: when it has done nothing at all in each of them, and whatever it does. */
const IDLE_TICKS = 4;
const SILENT_TICKS = 50;

/** The process of the driver. */
export interface WatchedDriver {
  /** Whether it computes, or waits for a processor or a disk: on a busy host that takes its time. */
  isBusy(): boolean;
  /** Ends it, and starts the next. */
  replace(): void;
  /** TICK_MS, but for tests. */
  readonly tickMs?: number;
}

/** Resolves when the driver has answered, when nobody listens, or when the signal gives it up. */
type Probe = (signal: AbortSignal) => Promise<unknown>;

/** Probes one driver after the other. */
export class DriverWatch {
  readonly #driver: WatchedDriver;
  readonly #probe: Probe;
  readonly #rounds: Rounds;

  constructor(driver: WatchedDriver, probe: Probe) {
    this.#driver = driver;
    this.#probe = probe;
    const restMs = REST_TICKS * (driver.tickMs ?? TICK_MS);
    this.#rounds = new Workers().add('driver-watch', restMs, (closed) =>
      this.#look(closed).then(() => restMs),
    );
  }

  /** Resolves some time after `closed`. */
  run(closed: AbortSignal): Promise<void> {
    return this.#rounds.runUntil(closed);
  }

  async #look(closed: AbortSignal): Promise<void> {
    const over = new AbortController();
    const answered = this.#probe(over.signal).then(() => over.abort());
    if ((await this.#isStuck(over.signal)) && !closed.aborted) this.#driver.replace();
    over.abort();
    await answered;
  }

  /** Somebody waits for the driver. */
  lookNow(): void {
    this.#rounds.wake();
  }

  async #isStuck(answered: AbortSignal): Promise<boolean> {
    for (let silent = 0, idle = 0; silent < SILENT_TICKS && idle < IDLE_TICKS; silent++) {
      await this.#tick(answered);
      if (answered.aborted) return false;
      idle = this.#driver.isBusy() ? 0 : idle + 1;
    }
    return true;
  }

  async #tick(signal: AbortSignal): Promise<void> {
    const { tickMs = TICK_MS } = this.#driver;
    await delay(tickMs, undefined, { signal, ref: false }).catch(() => {}); // cut short
  }
}
