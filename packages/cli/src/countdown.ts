/** Estimates how long work still takes, from how much is left. */
import { durationText } from '@holdfast/protocol';

/** Milliseconds without a step after which the work stalls. No more of a wait counts for the pace. */
const STILL_MS = 60_000;

/** Measures from the first call on. The estimate changes only when what is left does. */
export class Countdown {
  #last: { readonly left: number; readonly sinceMs: number } | undefined;
  #done = 0;
  #tookMs = 0;

  /**
   * Such as ', some 3 min more', or that nothing moves; '' at first, and when all is done. `left` counts anything, in any
   * unit.
   */
  text(left: number): string {
    const nowMs = performance.now();
    const last = this.#last ?? { left, sinceMs: nowMs };
    if (left < last.left) {
      this.#done += last.left - left;
      this.#tookMs += Math.min(nowMs - last.sinceMs, STILL_MS);
    }
    this.#last = left === last.left ? last : { left, sinceMs: nowMs };
    if (left === 0) return '';
    if (nowMs - this.#last.sinceMs >= STILL_MS) return ', no progress at present';
    return this.#done === 0
      ? ''
      : `, some ${durationText((left * this.#tookMs) / this.#done)} more`;
  }
}
