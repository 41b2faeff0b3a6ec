import { describe, expect, it } from 'vitest';
import { OldFiles, QUIET_MS_MAX, QUIET_MS_MIN, WORTH_IT_MS } from './old-files.ts';

describe('the old files of an uncached directory', () => {
  it('are cached when only newer ones were changed for a while, and these later', () => {
    const files = new OldFiles(10, 0);
    files.changed({ ino: 9, isCached: false }, 1);
    files.changed({ ino: 10, isCached: false }, 2);
    expect(files.takeQuiet(20, QUIET_MS_MIN)).toBeUndefined();
    expect(files.takeQuiet(20, QUIET_MS_MIN + 1)).toBe(10);
    expect(files.takeQuiet(30, 2 * QUIET_MS_MIN)).toBeUndefined();
    expect(files.takeQuiet(30, 2 * QUIET_MS_MIN + 1)).toBe(20);
  });

  it('wait twice as long after each time that this was not worth its recall', () => {
    const files = new OldFiles(10, 0);
    let nowMs = 0;
    const waitThenChangeAfter = (cachedMs: number): number => {
      const fromMs = nowMs;
      while (files.takeQuiet(10, nowMs) === undefined) nowMs += 1_000;
      const waitedMs = nowMs - fromMs;
      nowMs += cachedMs;
      for (const ino of [8, 9]) files.changed({ ino, isCached: true }, nowMs);
      return waitedMs;
    };
    const waits = [0, 0, WORTH_IT_MS, 0].map(waitThenChangeAfter);
    expect(waits).toEqual([1, 2, 4, 1].map((times) => times * QUIET_MS_MIN));
    expect(Array.from({ length: 20 }, () => waitThenChangeAfter(0)).at(-1)).toBe(QUIET_MS_MAX);
  });
});
