import { setImmediate } from 'node:timers/promises';
import type { NodeReference } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { FailedWrites } from './failed-writes.ts';

it('holds one thread however many writes fail, and then drops the pages of all', async () => {
  const locked = Promise.withResolvers<void>();
  const drops: number[][] = [];
  const failed = new FailedWrites(({ ino }, { start, end }) => {
    drops.push([ino, start, end]);
    return locked.promise;
  });
  const fail = (ino: number, start: number): Promise<void> =>
    failed.drop({ volume: 1, ino } as NodeReference, { start, end: start + 10 });
  const first = fail(2, 0);
  await setImmediate();
  const later = [fail(2, 9_000), fail(3, 0), fail(2, 0)];
  await setImmediate();
  expect(drops).toEqual([[2, 0, 10]]);

  locked.resolve();
  await Promise.all([first, ...later]);
  expect(drops.slice(1)).toEqual([
    [2, 0, 9_010],
    [3, 0, 10],
  ]);
});
