/** Random codes that work once and for a short time: those of links, and the tickets of downloads. */
import { randomBytes } from 'node:crypto';
import { HoldfastError } from '@holdfast/protocol';

/** Codes that may wait at a time. */
const WAITING_MAX = 1_000;

/** The codes that wait. They are in memory only, so a restart ends them. */
export class OneTimeCodes<T> {
  readonly #lifeMs: number;
  readonly #waiting = new Map<string, { readonly value: T; readonly untilMs: number }>();

  constructor(lifeMs: number) {
    this.#lifeMs = lifeMs;
  }

  /** A new code of 128 bits for a value. Throws EBUSY while too many wait. */
  issue(value: T, nowMs: number): string {
    for (const [code, { untilMs }] of this.#waiting)
      if (untilMs <= nowMs) this.#waiting.delete(code);
    if (this.#waiting.size >= WAITING_MAX)
      throw new HoldfastError('EBUSY', 'too many links are unused; try again in a few minutes');
    const code = randomBytes(16).toString('base64url');
    this.#waiting.set(code, { value, untilMs: nowMs + this.#lifeMs });
    return code;
  }

  /** The values of the codes that still work, oldest first. */
  waiting(nowMs: number): T[] {
    return [...this.#waiting.values()]
      .filter(({ untilMs }) => nowMs < untilMs)
      .map(({ value }) => value);
  }

  /** The value of a code, which goes on working. Undefined when it is unknown, used or too old. */
  peek(code: string, nowMs: number): T | undefined {
    const found = this.#waiting.get(code);
    return found !== undefined && nowMs < found.untilMs ? found.value : undefined;
  }

  /** As {@link peek}, and uses the code up. */
  redeem(code: string, nowMs: number): T | undefined {
    const value = this.peek(code, nowMs);
    this.#waiting.delete(code);
    return value;
  }
}
