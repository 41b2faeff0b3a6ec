/** Estimates how long work still takes, from how much is left. */
import { durationText } from '@holdfast/protocol';

/** Measures from the first call on. */
export class Countdown {
  #first: { readonly left: number; readonly atMs: number } | undefined;

  /** Such as ', some 3 min more'; '' as long as nothing is done, and when all is. `left` counts anything, in any unit. */
  text(left: number): string {
    const nowMs = performance.now();
    this.#first ??= { left, atMs: nowMs };
    const done = this.#first.left - left;
    if (done <= 0 || left === 0) return '';
    return `, some ${durationText((left * (nowMs - this.#first.atMs)) / done)} more`;
  }
}
