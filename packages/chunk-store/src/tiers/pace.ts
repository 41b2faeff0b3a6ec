import { BulkGate, pause } from '@holdfast/runtime';
import { TIER_LIMITS } from './limits.ts';

/** Keeps moves to a rate, so that others get the disks too. */
export class Pace {
  /** Ends all work after the moves under way. */
  readonly signal: AbortSignal;
  readonly #bytesPerSecond: number;
  readonly #bulk: BulkGate;

  constructor(bytesPerSecond: number, signal: AbortSignal, bulk = new BulkGate()) {
    this.#bulk = bulk;
    this.#bytesPerSecond = bytesPerSecond;
    this.signal = signal;
  }

  /** `work` resolves to the bytes that it has moved. Throws the first failure, when the moves beside it have ended. */
  async each<T>(items: readonly T[], work: (item: T) => Promise<number>): Promise<void> {
    const { chunksInFlight } = TIER_LIMITS;
    for (let at = 0; at < items.length && !this.signal.aborted; at += chunksInFlight) {
      const beganMs = performance.now();
      const moves = items
        .slice(at, at + chunksInFlight)
        .map((item) => this.#bulk.run(() => work(item)));
      await Promise.allSettled(moves);
      const bytes = (await Promise.all(moves)).reduce((sum, one) => sum + one, 0);
      await pause(
        (bytes / this.#bytesPerSecond) * 1000 - (performance.now() - beganMs),
        this.signal,
      );
    }
  }
}
