import { expect, it } from 'vitest';
import { CostlyResult } from './costly-result.ts';

it('keeps a result for twenty times as long as it took', async () => {
  let [nowMs, runs] = [0, 0];
  const result = new CostlyResult<number>(() => nowMs);
  const get = () =>
    result.get(60_000, async () => {
      nowMs += 10;
      return ++runs;
    });
  expect(await Promise.all([get(), get()])).toEqual([1, 1]);
  nowMs += 199;
  expect(await get()).toBe(1);
  nowMs += 1;
  expect(await get()).toBe(2);
});

it('answers the last result while a new one takes too long, and lets that work go on', async () => {
  const result = new CostlyResult<string>(() => 0);
  const slow = Promise.withResolvers<string>();
  await result.get(60_000, async () => 'old');
  expect(await result.get(1, () => slow.promise)).toBe('old');
  slow.resolve('new');
  expect(await result.get(60_000, async () => 'a second run')).toBe('new');
});
