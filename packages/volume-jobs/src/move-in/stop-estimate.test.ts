import { expect, it } from 'vitest';
import { stopSeconds } from './stop-estimate.ts';

const GIB = 2 ** 30;
const NOTHING = { entries: 0, bytes: 0 };
const QUIET = {
  openMs: 1_000,
  compareMs: 5_000,
  copyMs: 0,
  copied: NOTHING,
  waiting: NOTHING,
  rootNames: 0,
};

it('counts the start and two comparisons when nothing waits', () => {
  expect(stopSeconds(QUIET)).toBe(11);
});

it('adds what waits, at the speed of the pass', () => {
  const pass = { copyMs: 100_000, copied: { entries: 0, bytes: 8 * GIB } };
  expect(stopSeconds({ ...QUIET, ...pass, waiting: { entries: 0, bytes: 2 * GIB } })).toBe(36);
});

it('does not go by the speed of a pass that had next to nothing to do', () => {
  const waiting = { entries: 1, bytes: GIB };
  const tiny = { copyMs: 3_000, copied: { entries: 1, bytes: 10 } };
  expect(stopSeconds({ ...QUIET, ...tiny, waiting })).toBe(stopSeconds({ ...QUIET, waiting }));
});
