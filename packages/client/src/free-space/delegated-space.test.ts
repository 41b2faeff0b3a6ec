import { beforeEach, expect, it } from 'vitest';
import { DelegatedSpace } from './delegated-space.ts';

const BASIS = Symbol();
const QUOTAS = { quotaBytes: 1000, quotaInodes: 0 };
let nowMs: number;
let questions: number;
let space: DelegatedSpace;

/** The shard counts 100 bytes in 5 inodes. */
const look = (use?: { usedBytes: number; usedInodes: number; basis?: symbol }) =>
  space.of(use && { use: { basis: BASIS, ...use } }, async () => {
    questions += 1;
    return { usedBytes: 100, usedInodes: 5, ...QUOTAS };
  });

beforeEach(async () => {
  nowMs = 0;
  questions = 0;
  space = new DelegatedSpace(() => nowMs);
  // This host has not seen that 200 bytes were freed.
  await look({ usedBytes: 300, usedInodes: 5 });
});

it('adds what was done here to what the shard said, without asking again', async () => {
  const found = await look({ usedBytes: 340, usedInodes: 4 });
  expect(found).toEqual({ usedBytes: 140, usedInodes: 4, ...QUOTAS });
  expect(questions).toBe(1);
});

it('asks again after a second', async () => {
  nowMs = 1_000;
  expect(await look({ usedBytes: 340, usedInodes: 4 })).toMatchObject({ usedBytes: 100 });
});

it('asks again when the count here has begun anew', async () => {
  const found = await look({ usedBytes: 90, usedInodes: 5, basis: Symbol() });
  expect(found).toMatchObject({ usedBytes: 100 });
});

it('asks each time when the volume is not delegated', async () => {
  await look();
  await look();
  expect(questions).toBe(3);
});
