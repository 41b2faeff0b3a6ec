import { expect, it } from 'vitest';
import { TrimTrigger } from './trim.ts';

const MIB = 2 ** 20;

function looks(trigger: TrimTrigger, ...wastes: readonly number[]): boolean[] {
  return wastes.map((mib) => trigger.looked(mib * MIB));
}

it('trims what two looks in a row have found, and not what stays anyway', () => {
  const trigger = new TrimTrigger();
  expect(looks(trigger, 1, 100, 1, 100, 100)).toEqual([false, false, false, false, true]);
  trigger.trimmed(30 * MIB);
  expect(looks(trigger, 30, 30, 32, 32)).not.toContain(true);
});

it('trims again for files that were deleted just before a trim', () => {
  const trigger = new TrimTrigger();
  expect(looks(trigger, 50, 150)).toEqual([false, true]);
  trigger.trimmed(100 * MIB);
  expect(looks(trigger, 100)).toEqual([true]);
});

it('trims again for files that were deleted during a trim', () => {
  const trigger = new TrimTrigger();
  looks(trigger, 10, 10);
  trigger.trimmed(500 * MIB);
  expect(looks(trigger, 500)).toEqual([true]);
});

it('is not misled by space that files have reserved and never written', () => {
  const trigger = new TrimTrigger();
  expect(looks(trigger, -900, -900, -800, -800)).toEqual([false, false, false, true]);
});
