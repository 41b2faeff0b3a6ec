import type { InodeNumber, SessionId, VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { PeekBudget } from './peek-budget.ts';

/** Tries peeks that take 10 ms each, and tells how many were allowed. */
function newTries() {
  let nowMs = 0;
  const budget = new PeekBudget(() => nowMs);
  return async (
    count: number,
    { gapMs = 0, directories = 1, session = 'a', isRefused = false } = {},
  ) => {
    const looker = { session: session as SessionId, volume: 1 as VolumeNumber };
    let allowed = 0;
    for (let index = 0; index < count; index++) {
      nowMs += gapMs;
      await budget.spend(looker, (index % directories) as InodeNumber, async () => {
        nowMs += 10;
        allowed += 1;
        return isRefused ? undefined : {};
      });
    }
    return allowed;
  };
}

it('lets a host that polls go on for ever', async () => {
  expect(await newTries()(1_000, { gapMs: 50 })).toBe(1_000);
});

it('stops a host that goes through a directory for 10 s, and no other', async () => {
  const tries = newTries();
  expect(await tries(100)).toBe(24);
  expect(await tries(1, { session: 'b' })).toBe(1);
  expect(await tries(10, { gapMs: 1_000 })).toBe(1);
});

it('stops a host whose peek the holder has refused', async () => {
  expect(await newTries()(5, { gapMs: 1_000, isRefused: true })).toBe(1);
});

it('stops a host that goes through many directories after 1.5 s', async () => {
  expect(await newTries()(1_000, { directories: 100 })).toBe(151);
});
