import type { InodeNumber } from '@holdfast/protocol';
import { beforeEach, expect, it, vi } from 'vitest';
import { PeekPauses } from './peek-pauses.ts';

const DIRECTORY = 2 as InodeNumber;
let pauses: PeekPauses;

beforeEach(() => {
  vi.useFakeTimers();
  pauses = new PeekPauses();
  return () => void vi.useRealTimers();
});

async function isPausedAfter(ms: number): Promise<boolean> {
  await vi.advanceTimersByTimeAsync(ms);
  return pauses.endOf(DIRECTORY) !== undefined;
}

it('pauses one directory until shortly after its last peek', async () => {
  const sent = Promise.withResolvers<void>();
  void pauses.during(DIRECTORY, sent.promise);
  await pauses.during(DIRECTORY, undefined);
  expect(await isPausedAfter(100)).toBe(true);
  expect(pauses.endOf(3 as InodeNumber)).toBeUndefined();
  sent.resolve();
  expect([await isPausedAfter(20), await isPausedAfter(20)]).toEqual([true, false]);
});

it('leaves the task half of the time when peeks never stop', async () => {
  let paused = 0;
  for (let peek = 0; peek < 120; peek++) {
    await pauses.during(DIRECTORY, undefined);
    if (await isPausedAfter(0)) paused += 1;
    await vi.advanceTimersByTimeAsync(10);
  }
  expect(paused).toBe(60);
});

it('tells of a batch that failed, with a pause and without one', async () => {
  const fail = () => pauses.during(DIRECTORY, Promise.reject(new Error('outage')));
  await expect(fail()).rejects.toThrow('outage');
  expect(await isPausedAfter(30)).toBe(false);
  await expect(fail()).rejects.toThrow('outage');
});
