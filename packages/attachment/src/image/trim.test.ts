import { expect, it } from 'vitest';
import { TrimTrigger } from './trim.ts';

const MIB = 2 ** 20;

function looks(trigger: TrimTrigger, ...wastes: readonly number[]): boolean[] {
  return wastes.map((mib) => trigger.looked(mib * MIB));
}

it('trims what two looks in a row have found, and not what stays anyway', () => {
  const trigger = new TrimTrigger();
  expect(looks(trigger, 1, 100, 1, 100, 100)).toEqual([false, false, false, false, true]);
  trigger.trimmed(30 * MIB, 70 * MIB);
  expect(looks(trigger, 30)).toEqual([true]);
  trigger.trimmed(30 * MIB, 0);
  expect(looks(trigger, 30, 30, 32, 32)).not.toContain(true);
});

it('trims again for files that were deleted just before a trim', () => {
  const trigger = new TrimTrigger();
  expect(looks(trigger, 50, 150)).toEqual([false, true]);
  trigger.trimmed(100 * MIB, 0);
  expect(looks(trigger, 100)).toEqual([true]);
});

it.each([
  { before: 10, gained: 0, left: 500 },
  { before: 24, gained: 24, left: 24 },
  { before: 500, gained: 500, left: 10 },
])(
  'trims again for $left MiB that were deleted during a trim of $gained',
  ({ before, gained, left }) => {
    const trigger = new TrimTrigger();
    looks(trigger, before, before);
    trigger.trimmed(left * MIB, gained * MIB);
    expect(looks(trigger, left)).toEqual([true]);
  },
);

it('is not misled by space that files have reserved and never written', () => {
  const trigger = new TrimTrigger();
  expect(looks(trigger, -900, -900, -800, -800)).toEqual([false, false, false, true]);
});
