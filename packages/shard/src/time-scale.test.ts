import { expect, it } from 'vitest';
import { timeScaleOf } from './time-scale.ts';

it('leaves times as they are unless a test says otherwise', () => {
  expect([timeScaleOf(undefined), timeScaleOf('0.1')]).toEqual([1, 0.1]);
});

it.each(['', '0', '-1', '2', 'fast'])('refuses the time scale %j', (text) => {
  expect(() => timeScaleOf(text)).toThrow(/HOLDFAST_TEST_TIME_SCALE must be/);
});
