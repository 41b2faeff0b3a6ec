import { expect, it, onTestFinished, vi } from 'vitest';
import { Countdown } from './countdown.ts';

/** What is said at each look: [seconds, what is left]. */
function said(...looks: readonly (readonly [number, number])[]): string[] {
  const now = vi.spyOn(performance, 'now');
  onTestFinished(() => now.mockRestore());
  const countdown = new Countdown();
  return looks.map(([seconds, left]) => {
    now.mockReturnValue(seconds * 1000);
    return countdown.text(left);
  });
}

it('tells the time from the pace so far', () => {
  expect(said([0, 100], [10, 75], [40, 0])).toEqual(['', ', some 30 s more', '']);
});

it('does not count upward while nothing moves, and says so after a minute', () => {
  expect(said([0, 100], [10, 50], [30, 50], [70, 50], [900, 50]).slice(1)).toEqual([
    ', some 10 s more',
    ', some 10 s more',
    ', no progress at present',
    ', no progress at present',
  ]);
});

it('takes neither a long standstill nor work that was added for the pace', () => {
  expect(said([0, 100], [900, 100], [902, 25]).at(-1)).toBe(', some 20 s more');
  expect(said([0, 0], [2, 100], [12, 50]).at(-1)).toBe(', some 10 s more');
});
