import { expect, it } from 'vitest';
import { QuietSpell } from './quiet-spell.ts';

it('looks ahead twice a minute, and never holds when something is due', () => {
  let change = (): void => {};
  const onChange = (listener: () => void) => {
    change = listener;
    return () => {};
  };
  const spell = new QuietSpell({ onChange, isWatched: () => true });
  let [dueMs, looks] = [600_000, 0];
  const holds = (nowMs: number): boolean =>
    spell.holds(nowMs, (atMs) => {
      looks += 1;
      return atMs >= dueMs;
    });
  const seconds = Array.from({ length: 610 }, (_, second) => holds(second * 1000));
  expect(seconds.slice(0, 570)).not.toContain(false);
  expect(seconds.slice(600)).not.toContain(true);
  expect(looks).toBe(20);
  // The clock is put back, and then a schedule is set.
  expect(holds(100_000)).toBe(true);
  dueMs = 101_000;
  change();
  expect(holds(101_000)).toBe(false);
});
