import { expect, it } from 'vitest';
import { RoundsTime } from './rounds-time.ts';

it.each([
  [10, 5],
  [30, 3],
  [500, 1],
])('of five rounds of %i ms each, %i are done in 100 ms', (ms, expected) => {
  const time = new RoundsTime(100);
  let done = 0;
  for (; done < 5 && time.allows('tar'); done++) time.spent('tar', ms);
  expect(done).toBe(expected);
  expect(time.allows('git')).toBe(true);
});
