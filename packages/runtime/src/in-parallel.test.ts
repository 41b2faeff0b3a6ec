import { describe, expect, it } from 'vitest';
import { forEachOf, mapInParallel } from './in-parallel.ts';

describe('forEachOf', () => {
  it('works on a few at a time, and ends early when it is over', async () => {
    let running = 0;
    let most = 0;
    const done: number[] = [];
    const action = async (item: number): Promise<void> => {
      most = Math.max(most, ++running);
      await Promise.resolve();
      running--;
      done.push(item);
    };
    await forEachOf([1, 2, 3, 4, 5], 2, action, () => done.length >= 3);
    expect(most).toBe(2);
    expect(done.length).toBeLessThan(5);
    await forEachOf([], 2, action, () => false);
  });

  it('rejects with the first failure after all have ended', async () => {
    const ended: number[] = [];
    const action = async (item: number): Promise<void> => {
      if (item === 1) throw new RangeError('first');
      await Promise.resolve();
      ended.push(item);
    };
    await expect(forEachOf([1, 2, 3], 2, action, () => false)).rejects.toThrow('first');
    expect(ended).toEqual([2]);
  });
});

it('mapInParallel keeps the order of the items, whichever ends first', async () => {
  const second = Promise.withResolvers<void>();
  const task = async (item: string): Promise<string> => {
    if (item === 'a') await second.promise;
    if (item === 'c') second.resolve();
    return item.toUpperCase();
  };
  expect(await mapInParallel(['a', 'b', 'c'], 2, task)).toEqual(['A', 'B', 'C']);
});
